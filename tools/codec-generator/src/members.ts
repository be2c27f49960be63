/** The code for one property of a message: a single field, a list, or a `oneof`. */
import { type DescField, type DescOneof, ScalarType } from "@bufbuild/protobuf";
import { isClientProtocol } from "./areas.ts";
import type { FieldOptions, Schema } from "./schema.ts";
import { valueCodeOf } from "./values.ts";

/** While a message is read, each property is in the variable of its name with a leading `$`. */
export interface MemberCode {
  readonly name: string;
  /** The type, without `undefined`. */
  readonly type: string;
  /** The value before the field is read. Undefined: `undefined`. */
  readonly initial: string | undefined;
  readonly presence: "always" | "required" | "nullable" | "optional" | "omitted";
  readonly isList: boolean;
  readonly fields: readonly FieldCode[];
  /** Statements that run when the message is complete. */
  readonly checks: readonly string[];
}

interface FieldCode {
  readonly number: number;
  /** An expression for the property after this field. */
  readonly read: string;
  write(property: string): string;
}

export function memberCodeOf(schema: Schema, member: DescField | DescOneof): MemberCode {
  if (member.kind === "oneof") return oneofCodeOf(schema, member);
  const options = schema.optionsOf(member);
  const code = member.fieldKind === "list" ? listCodeOf(member, options) : singleCodeOf(member, options);
  return { ...code, name: member.localName, checks: checksOf(member, options) };
}

const PRESENCES = { UNDEFINED: "optional", OMITTED: "omitted" } as const;

type Shape = Omit<MemberCode, "name" | "checks">;

function singleCodeOf(field: DescField, options: FieldOptions): Shape {
  const { type, zero, read, write, isSet } = valueCodeOf(field, options);
  const shape = (presence: Shape["presence"], code: Omit<FieldCode, "number">, initial?: string): Shape => ({
    type,
    initial,
    presence,
    isList: false,
    fields: [{ number: field.number, ...code }],
  });
  const isOptional = field.proto.proto3Optional;
  const optional = options.absent === undefined ? "nullable" : PRESENCES[options.absent];
  if (isOptional ? options.required : zero === undefined) return shape("required", { read, write });
  if (isOptional) return shape(optional, { read, write: (v) => `if (${v} !== undefined) ${write(v)}` });
  if (options.absent === undefined)
    return shape("always", { read, write: (v) => `if (${isSet!(v)}) ${write(v)}` }, zero);
  return shape(optional, { read: `(${read}) || undefined`, write: (v) => `if (${v}) ${write(v)}` });
}

/** The functions for a packed list, by the type of its items. */
const PACKED: Partial<Record<ScalarType, { readonly read: string; readonly write: string }>> = {
  [ScalarType.UINT32]: { read: "readUint32s", write: "writePacked" },
  [ScalarType.UINT64]: { read: "readUints", write: "writePacked" },
  [ScalarType.FIXED64]: { read: "readFixed64s", write: "writeFixed64s" },
};

function listCodeOf(field: DescField & { fieldKind: "list" }, options: FieldOptions): Shape {
  const { number } = field;
  const item = valueCodeOf(field, options);
  const type = `readonly ${item.type}[]`;
  const orEmpty = (list: string) => (options.absent === undefined ? list : `${list} ?? wire.NO_ITEMS`);
  const before = orEmpty(`$${field.localName}`);
  const code: FieldCode = field.packed
    ? {
        number,
        read: `wire.${PACKED[field.scalar!]!.read}(reader, ${before})`,
        write: (list) => `wire.${PACKED[field.scalar!]!.write}(writer, ${number}, ${orEmpty(list)});`,
      }
    : {
        number,
        read: `wire.append(${before}, ${item.read})`,
        write: (list) => `for (const item of ${orEmpty(list)}) ${item.write("item")}`,
      };
  const shape = { type, isList: true, fields: [code] };
  if (options.absent === undefined) return { ...shape, presence: "always", initial: "wire.NO_ITEMS" };
  return { ...shape, presence: PRESENCES[options.absent], initial: undefined };
}

function checksOf(field: DescField, { ascending, ascendingBy, nonEmpty }: FieldOptions): string[] {
  const variable = `$${field.localName}`;
  const what = `${field.parent.name}.${field.name}`;
  const size = field.fieldKind === "list" ? `${variable}.length` : variable;
  const keyOf = ascendingBy === undefined ? "wire.itself" : `(item) => item.${ascendingBy}`;
  const checks: string[] = [];
  if (nonEmpty) checks.push(`if (${size} === 0) throw reader.malformed("${what} is empty");`);
  if (ascending || ascendingBy !== undefined) checks.push(`wire.rising(${variable}, ${keyOf}, "${what}");`);
  return checks;
}

function oneofCodeOf(schema: Schema, oneof: DescOneof): MemberCode {
  const cases = schema.fieldsOf(oneof).map((field) => caseCodeOf(schema, field));
  return {
    name: oneof.localName,
    type: cases.map(({ type }) => type).join(" | "),
    initial: undefined,
    presence: isClientProtocol(oneof.parent.file) ? "nullable" : "required",
    isList: false,
    fields: cases,
    checks: [],
  };
}

function caseCodeOf(schema: Schema, field: DescField): FieldCode & { readonly type: string } {
  const { number, message } = field;
  const value = valueCodeOf(field, schema.optionsOf(field));
  const kinds = schema.kindsOf(field);
  const property = schema.propertyOf(field);
  const write = (union: string) => {
    const kindOfValue = isClientProtocol(field.parent.file) ? `${union}?.kind` : `${union}.kind`;
    const isSelected = kinds.map((kind) => `${kindOfValue} === "${kind}"`).join(" || ");
    return `if (${isSelected}) ${value.write(property === undefined ? union : `${union}.${property}`)}`;
  };
  const kind = `kind: "${kinds[0]}"`;
  if (property !== undefined) {
    const type = `{ readonly ${kind}; readonly ${property}: ${value.type} }`;
    return { number, write, type, read: `{ ${kind}, ${property}: ${value.read} }` };
  }
  if (schema.unionOf(message!) !== undefined || schema.ownKindOf(message!) !== undefined)
    return { number, write, type: value.type, read: value.read };
  const type = `({ readonly ${kind} } & ${value.type})`;
  return { number, write, type, read: `{ ${kind}, ...${value.read} }` };
}
