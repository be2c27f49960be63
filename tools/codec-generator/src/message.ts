/** The type and the codec of one message, as lines of code. */
import type { DescMessage } from "@bufbuild/protobuf";
import { isClientProtocol } from "./areas.ts";
import { type MemberCode, memberCodeOf } from "./members.ts";
import type { Schema } from "./schema.ts";

/** The reader has one bit for each property that it has seen. */
const MEMBERS_MAX = 31;

export function messageCodeOf(schema: Schema, message: DescMessage): string[] {
  const { name } = message;
  const hook = schema.hookOf(message);
  if (hook === "MANUAL") {
    return [
      `export type ${name} = ReturnType<typeof hooks.read${name}>;`,
      `export const ${name}: wire.Codec<${name}> = { write: hooks.write${name}, read: hooks.read${name} };`,
    ];
  }
  if (message.members.length > MEMBERS_MAX) throw new Error(`${message} has too many fields`);
  const members = message.members.map((member) => memberCodeOf(schema, member));
  const isUnion = schema.unionOf(message) !== undefined;
  const kind = isUnion ? undefined : schema.ownKindOf(message);
  const plain = hook === undefined ? name : `${name}Message`;
  const finish = hook && `hooks.${hook === "MAPPED" ? "to" : "check"}${name}`;
  const writes = members
    .flatMap(({ name, fields }) =>
      fields.map((field) => ({ field, of: isUnion ? "value" : `value.${name}` })),
    )
    .sort((a, b) => a.field.number - b.field.number)
    .map(({ field, of }) => field.write(of));
  if (hook === "MAPPED") writes.unshift(`const value: ${plain} = hooks.from${name}(given);`);
  if (hook === "CHECKED") writes.unshift(`const value: ${plain} = given;`);
  const parameters = hook !== undefined ? "writer, given" : writes.length === 0 ? "" : "writer, value";
  return [
    ...typeOf(`${hook === undefined ? "export " : ""}type ${plain}`, members, isUnion, kind),
    ...(finish === undefined ? [] : [`export type ${name} = ReturnType<typeof ${finish}>;`]),
    `export const ${name}: wire.Codec<${name}> = {`,
    ...block(`write(${parameters}) {`, writes, "},").map(indented),
    ...block(
      "read(reader) {",
      [
        ...loopOf(message, members, (member) => (isUnion ? plain : `${plain}["${member}"]`)),
        ...(isUnion ? [`const value = $${members[0]!.name};`] : objectOf(plain, members, kind)),
        finish === undefined ? "return value;" : `return ${finish}(value);`,
      ],
      "},",
    ).map(indented),
    "};",
  ];
}

function typeOf(start: string, members: readonly MemberCode[], isUnion: boolean, kind?: string): string[] {
  if (isUnion) return [`${start} = ${members[0]!.type};`];
  const properties = members.map(({ name, presence, type }) => {
    if (presence === "always" || presence === "required") return `readonly ${name}: ${type};`;
    return `readonly ${name}${presence === "nullable" ? "" : "?"}: ${type} | undefined;`;
  });
  if (kind !== undefined) properties.unshift(`readonly kind: "${kind}";`);
  return block(`${start} = {`, properties, "};");
}

/**
 * Reading is strict: a field that occurs twice and a missing field are errors, and so is an unknown field
 * outside the client protocol (WIRE-11).
 */
function loopOf(
  { file, name: message }: DescMessage,
  members: readonly MemberCode[],
  typeOf: (name: string) => string,
): string[] {
  const variables = members.map(({ name, initial }) =>
    initial === undefined
      ? `let $${name}: ${typeOf(name)} | undefined;`
      : `let $${name}: ${typeOf(name)} = ${initial};`,
  );
  const cases = members.flatMap(({ name, isList, fields }, i) => {
    const once = isList ? "" : `seen = wire.once(reader, seen, ${1 << i}, "${message}.${name}"); `;
    return fields.map(({ number, read }) => `case ${number}: ${once}$${name} = ${read}; break;`);
  });
  const unknown = isClientProtocol(file)
    ? "default: reader.skip();"
    : `default: throw reader.unsupported(\`${message} has field \${field}\`);`;
  const missing = members
    .filter(({ presence }) => presence === "required")
    .map(({ name }) => `if ($${name} === undefined) throw reader.malformed("${message} has no ${name}");`);
  return [
    ...variables,
    ...(members.every(({ isList }) => isList) ? [] : ["let seen = 0;"]),
    ...block(
      "for (let field = reader.field(); field !== 0; field = reader.field()) {",
      block("switch (field) {", [...cases, unknown], "}"),
      "}",
    ),
    ...missing,
    ...members.flatMap(({ checks }) => checks),
  ];
}

function objectOf(type: string, members: readonly MemberCode[], kind: string | undefined): string[] {
  const omitted = members.filter(({ presence }) => presence === "omitted");
  const properties = members.filter((each) => !omitted.includes(each)).map(({ name }) => `${name}: $${name}`);
  if (kind !== undefined) properties.unshift(`kind: "${kind}"`);
  return [
    `const value: wire.Mutable<${type}> = { ${properties.join(", ")} };`,
    ...omitted.map(({ name }) => `if ($${name} !== undefined) value.${name} = $${name};`),
  ];
}

function block(start: string, lines: readonly string[], end: string): string[] {
  return [start, ...lines.map(indented), end];
}

function indented(line: string): string {
  return `  ${line}`;
}
