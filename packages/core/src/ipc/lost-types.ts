/**
 * Finds the columns of a schema message whose types have lost their parameters, such as the width of a
 * number. For a type from another copy of itself, apache-arrow writes an offset that points to nothing. Its
 * reader then assumes defaults, so that a double silently reads as a half-precision float.
 */
import { Type } from "apache-arrow";
import { FlatBuffer, FlatBufferError, type FlatTable } from "./flatbuffer.ts";
import { prefixBytesAt } from "./message-prefix.ts";

const WITHOUT_PARAMETERS: readonly Type[] = [
  Type.Null,
  Type.Bool,
  Type.Binary,
  Type.LargeBinary,
  Type.Utf8,
  Type.LargeUtf8,
];

/** Field numbers in Message.fbs and Schema.fbs. */
const MESSAGE_HEADER = 2;
const SCHEMA_FIELDS = 1;
const FIELD_TYPE_ID = 2;
const FIELD_TYPE = 3;

/** The positions of those columns. @throws FlatBufferError if it is not a schema message @internal */
export function columnsWithLostTypes(message: Uint8Array): number[] {
  const buffer = new FlatBuffer(message.subarray(prefixBytesAt(message)));
  const schema = buffer.child(buffer.root(), MESSAGE_HEADER)!;
  return buffer
    .children(schema, SCHEMA_FIELDS)
    .flatMap((field, position) => (hasLostType(buffer, field) ? [position] : []));
}

function hasLostType(buffer: FlatBuffer, field: FlatTable): boolean {
  if (WITHOUT_PARAMETERS.includes(buffer.uint8(field, FIELD_TYPE_ID))) return false;
  try {
    return buffer.child(field, FIELD_TYPE) === undefined;
  } catch (error) {
    if (error instanceof FlatBufferError) return true;
    throw error;
  }
}
