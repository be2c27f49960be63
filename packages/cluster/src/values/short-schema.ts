/**
 * A short form of the schemas with common types and without metadata. Arrow's message takes about 60 bytes
 * for each column, which is most of a log entry that changes a few rows.
 */
import {
  Binary,
  Bool,
  type DataType,
  DateDay,
  DateMillisecond,
  Field,
  Float32,
  Float64,
  Int8,
  Int16,
  Int32,
  Int64,
  Schema,
  TimestampMicrosecond,
  TimestampMillisecond,
  Uint8,
  Uint16,
  Uint32,
  Uint64,
  Utf8,
} from "@khonsu/core/apache-arrow";
import {
  ByteReader,
  ByteWriter,
  beginsWith,
  doesTypeFit,
  type FlatSchema,
  flatSchemaOf,
} from "@khonsu/core/internal";

/** Their positions are stored. Another type needs a feature version, or replicas would disagree. */
const TYPES: readonly DataType[] = [
  new Bool(),
  ...[new Int8(), new Int16(), new Int32(), new Int64()],
  ...[new Uint8(), new Uint16(), new Uint32(), new Uint64()],
  ...[new Float32(), new Float64(), new Utf8(), new Binary(), new DateDay(), new DateMillisecond()],
  ...[new TimestampMillisecond(), new TimestampMillisecond("UTC")],
  ...[new TimestampMicrosecond(), new TimestampMicrosecond("UTC")],
];
const COLUMNS_MAX = 1024;

/** Undefined unless the result expands to exactly the message of the schema. */
export function shortenSchema({ schema, message }: FlatSchema): Uint8Array | undefined {
  if (schema.fields.length > COLUMNS_MAX) return undefined;
  const writer = new ByteWriter();
  for (const { name, nullable, type } of schema.fields) {
    const position = TYPES.findIndex((each) => doesTypeFit(each, type));
    if (position < 0) return undefined;
    writer.byte(2 * position + Number(nullable));
    writer.blob(new TextEncoder().encode(name));
  }
  const short = writer.bytes.slice(0, writer.length);
  // A message begins with its length.
  return beginsWith(expandSchema(short), message) ? short : undefined;
}

/** The Arrow message that the bytes stand for. @throws Error if they are malformed */
export function expandSchema(short: Uint8Array): Uint8Array {
  const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  const reader = new ByteReader(short);
  const fields: Field[] = [];
  do {
    const code = reader.byte();
    const type = TYPES[code >> 1];
    if (type === undefined) throw new RangeError(`a column has the unknown type ${code >> 1}`);
    if (fields.length === COLUMNS_MAX) throw new RangeError("there are too many columns");
    fields.push(new Field(decoder.decode(reader.blob()), type, code % 2 === 1));
  } while (!reader.isAtEnd);
  return flatSchemaOf(new Schema(fields))!.message;
}
