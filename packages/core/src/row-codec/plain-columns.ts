/**
 * The columns of plain rows, and the keys of plain rows. The codecs of a schema are created once and shared.
 */
import { type Data, DataType, type Schema, TimeUnit } from "apache-arrow";
import { bytesKey, integerKey, type KeyValue, keyReader } from "../arrow/key-value.ts";
import { memoize } from "../arrow/memoize.ts";
import { utf8 } from "./bytes-codec.ts";
import { columnCodec } from "./column-codec.ts";
import type { StoredRow } from "./stored-rows.ts";
import type { ColumnCodec } from "./value-codec.ts";

export const codecsOf: (schema: Schema) => readonly ColumnCodec[] = memoize(({ fields }) =>
  fields.map((field) => columnCodec(field)),
);

/** New columns that hold the rows. */
export function columnsOf(schema: Schema, rows: readonly StoredRow[]): Data[] {
  return codecsOf(schema).map((codec, i) => {
    const { name } = schema.fields[i]!;
    return codec.write(rows.map((row) => row[name]));
  });
}

/** The key of a plain value: the one that `keyReader` reads once the value is stored in its column. */
export type PlainKeyReader = (value: unknown) => KeyValue | null;

const keyReadersOf = memoize((_: Schema): PlainKeyReader[] => []);

/** @param column the position of the key column */
export function plainKeyReader(schema: Schema, column: number): PlainKeyReader {
  const readers = keyReadersOf(schema);
  readers[column] ??= makeKeyReader(schema, column);
  return readers[column];
}

function makeKeyReader(schema: Schema, column: number): PlainKeyReader {
  const { type } = schema.fields[column]!;
  const codec = codecsOf(schema)[column]!;
  const byColumn = (value: unknown) => keyReader(codec.write([value]))(0);
  const read = quickKeyReader(type) ?? byColumn;
  return (value) => (value === null || value === undefined ? null : read(value));
}

function quickKeyReader(type: DataType): ((value: unknown) => KeyValue) | undefined {
  if (DataType.isInt(type) && type.bitWidth === 64) return (value) => integerKey(value as bigint);
  if (DataType.isInt(type) || DataType.isFloat(type) || DataType.isBool(type)) {
    return (value) => value as KeyValue;
  }
  if (DataType.isTimestamp(type) && type.unit === TimeUnit.MILLISECOND) {
    return (value) => (Number.isSafeInteger(value) ? (value as number) : BigInt(value as number));
  }
  if (DataType.isUtf8(type) || DataType.isLargeUtf8(type)) return (value) => textKey(value as string);
  return undefined;
}

/** An ASCII string is its own key. */
function textKey(text: string): string {
  for (let i = 0; i < text.length; i++) {
    if (text.charCodeAt(i) > 127) {
      const bytes = utf8(text);
      return bytesKey(bytes, 0, bytes.length);
    }
  }
  return text;
}
