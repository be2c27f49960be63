/** The code for one value of a field: its type, and how it is read and written. */
import { type DescEnum, type DescField, ScalarType } from "@bufbuild/protobuf";
import { type FieldOptions, messageOf } from "./schema.ts";

export interface ValueCode {
  readonly type: string;
  /** The value of an absent field. Undefined: the field has to be present, unless it is optional. */
  readonly zero?: string;
  readonly read: string;
  /** A statement that writes the value, even if it is zero. */
  write(value: string): string;
  /** A condition that is true unless the value is zero. */
  isSet?(value: string): string;
}

export function valueCodeOf(field: DescField, { as, large }: FieldOptions): ValueCode {
  const { number } = field;
  const writing = (method: string) => (value: string) => `writer.${method}(${number}, ${value});`;
  const calling = (name: string) => (value: string) => `wire.${name}(writer, ${number}, ${value});`;
  const numeric = { type: "number", zero: "0", isSet: (value: string) => `${value} !== 0` };
  const text = { type: "string", zero: '""', isSet: (value: string) => `${value} !== ""` };
  const bytes = {
    type: "Uint8Array",
    zero: "wire.NO_BYTES",
    write: writing("presentBytes"),
    isSet: (value: string) => `${value}.length > 0`,
  };
  if (field.message !== undefined) {
    if (messageOf(field) === undefined) return { ...bytes, read: "reader.bytes()" };
    const { name } = field.message;
    const write = calling(large ? "writeWithRows" : "writeNested");
    return { type: name, read: `reader.nested(${name}.read)`, write: (value) => write(`${name}, ${value}`) };
  }
  if (field.enum !== undefined) {
    const values = enumConstantOf(field.enum);
    return {
      type: `(typeof ${values})[number]`,
      read: `wire.readEnum(reader, ${values})`,
      write: (value) => calling("writeEnum")(`${values}, ${value}`),
    };
  }
  switch (as) {
    case "TEXT":
      return { ...text, read: "reader.string()", write: calling("writeText") };
    case "KEY":
      return { type: "string", read: "wire.checkKey(reader.string())", write: calling("writeText") };
    case "BOUND":
      return { ...text, read: "wire.readBound(reader)", write: calling("writeBound") };
    case "COPY":
      return { ...bytes, read: "reader.ownBytes()" };
    case "TIMESTAMP": {
      const type = "wire.CommitTimestamp";
      const read = `reader.uint() as ${type}`;
      return { ...numeric, type, zero: `0 as ${type}`, read, write: writing("presentUint") };
    }
  }
  switch (field.scalar) {
    case ScalarType.UINT64:
      return { ...numeric, read: "reader.uint()", write: writing("presentUint") };
    case ScalarType.UINT32:
      return { ...numeric, read: "reader.uint32()", write: writing("presentUint") };
    case ScalarType.DOUBLE:
      return { ...numeric, read: "reader.double()", write: writing("presentDouble") };
    case ScalarType.FIXED32:
    case ScalarType.FIXED64: {
      // `writer.fixed32` and `writer.fixed64` leave out a zero.
      if (field.proto.proto3Optional || field.oneof !== undefined) break;
      const method = field.scalar === ScalarType.FIXED32 ? "fixed32" : "fixed64";
      return { ...numeric, read: `reader.${method}()`, write: writing(method) };
    }
    case ScalarType.STRING:
      return { ...text, read: "reader.string()", write: writing("presentString") };
    case ScalarType.BOOL: {
      const write = (value: string) => writing("presentUint")(`${value} ? 1 : 0`);
      return { type: "boolean", zero: "false", read: "reader.bool()", write, isSet: (value) => value };
    }
    case ScalarType.BYTES:
      return { ...bytes, read: "reader.bytes()" };
  }
  throw new Error(`The codec generator does not support the type of ${field}`);
}

function enumConstantOf({ name }: DescEnum): string {
  return `${name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, "_").toUpperCase()}_VALUES`;
}

/**
 * The list of the values from 1 on. `ISOLATION_READ_COMMITTED` becomes "read-committed", and with the prefix
 * "KHONSU_", `REFUSAL_CODE_NOT_LEADER` becomes "KHONSU_NOT_LEADER".
 */
export function enumDeclarationOf(descriptor: DescEnum, prefix: string): string {
  if (descriptor.values.some(({ number }, i) => number !== i))
    throw new Error(`The values of ${descriptor} must be numbered without gaps`);
  const names = descriptor.values.map(({ localName }) =>
    JSON.stringify(prefix === "" ? localName.toLowerCase().replaceAll("_", "-") : prefix + localName),
  );
  return `const ${enumConstantOf(descriptor)} = [${names.slice(1).join(", ")}] as const;`;
}
