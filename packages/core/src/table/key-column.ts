/** Finds the key column of a schema, and builds the errors for missing, unsuitable or duplicate keys. */

import { type Data, type DataType, type Decimal, type Dictionary, type Schema, Type } from "apache-arrow";
import { isKeyType, type KeyReader, type KeyValue, keyReader } from "../arrow/key-value.ts";
import { bufferLayoutOf } from "../arrow/layout.ts";
import { typeText } from "../arrow/type-text.ts";
import { KhonsuError } from "../errors.ts";
import {
  columnsOfKey,
  isInferredKey,
  joinKey,
  keyNameOf,
  plainKeyName,
  splitKey,
} from "../row-codec/composite-key.ts";

/** The position of the key column, or the positions of a composite key. Equal positions share one array. */
export type KeyColumns = number | readonly number[];

const knownPositions = new Map<string, readonly number[]>();

/**
 * The position of the key column, or the positions of a key of several columns.
 *
 * @param key the key of the value, for messages
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING` if the schema lacks the column
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if its type has no equality
 */
export function keyColumnIndex(schema: Schema, keyColumn: string, key: string): KeyColumns {
  const column = schema.fields.findIndex((field) => field.name === keyColumn);
  if (column >= 0 && isKeyType(schema.fields[column]!.type)) return column;
  if (isInferredKey(keyColumn)) return keyColumnIndex(schema, plainKeyName(keyColumn), key);
  const names = column < 0 ? columnsOfKey(keyColumn) : [];
  if (names.length > 1) return interned(names.map((name) => keyColumnIndex(schema, name, key) as number));
  const where = `key column ${JSON.stringify(keyColumn)} of ${JSON.stringify(key)}`;
  if (column < 0) throw new KhonsuError("KHONSU_KEY_COLUMN_MISSING", `Cannot find the ${where}`);
  const { type } = schema.fields[column]!;
  throw new KhonsuError(
    "KHONSU_UNSUPPORTED_TYPE",
    `Cannot compare the ${where}: ${typeText(type)} has no equality`,
  );
}

function interned(positions: readonly number[]): readonly number[] {
  const name = positions.join();
  if (!knownPositions.has(name)) knownPositions.set(name, positions);
  return knownPositions.get(name)!;
}

export function positionsOf(column: KeyColumns): readonly number[] {
  return typeof column === "number" ? [column] : column;
}

/** The inverse of `keyColumnIndex`. */
export function keyNameAt({ fields }: Schema, column: KeyColumns): string {
  return keyNameOf(positionsOf(column).map((position) => fields[position]!.name));
}

/** Reads the keys of the rows in `columns`. */
export function keysReader(columns: readonly Data[], column: KeyColumns): KeyReader {
  if (typeof column === "number") return keyReader(columns[column]!);
  const readers = column.map((position) => keyReader(columns[position]!));
  return (row) => joinKey(readers.map((read) => read(row)));
}

/** @param value the key that two rows have */
export function duplicateKey(schema: Schema, column: KeyColumns, value: KeyValue, key: string): KhonsuError {
  const names = positionsOf(column).map((position) => JSON.stringify(schema.fields[position]!.name));
  return new KhonsuError(
    "KHONSU_KEY_COLUMN_DUPLICATE",
    `Cannot merge rows of ${JSON.stringify(key)}: ${describeKey(schema, column, value)} appears twice in its key column ${names.join(", ")}`,
  );
}

/** Formats a key for messages. */
export function describeKey({ fields }: Schema, column: KeyColumns, value: KeyValue): string {
  if (typeof column === "number") return showKey(fields[column]!.type, value);
  const parts = splitKey(value as string).map((part, i) => {
    const { type } = fields[column[i]!]!;
    return hasBytesKey(type) ? showKey(type, part) : part;
  });
  return `[${parts.join(", ")}]`;
}

/** Whether `keyReader` returns the bytes of a value. */
function hasBytesKey(type: DataType): boolean {
  if (type.typeId === Type.Dictionary) return hasBytesKey((type as Dictionary).dictionary);
  const layout = bufferLayoutOf(type);
  return (
    layout === "bytes" ||
    layout === "view" ||
    type.typeId === Type.Decimal ||
    type.typeId === Type.FixedSizeBinary
  );
}

/**
 * Formats a key for messages: text is quoted, decimals have digits and an exponent, other bytes are
 * hexadecimal.
 */
export function showKey(type: DataType, value: KeyValue): string {
  if (type.typeId === Type.Dictionary) return showKey((type as Dictionary).dictionary, value);
  if (typeof value !== "string") return String(value);
  const bytes = Uint8Array.from(value, (character) => character.charCodeAt(0));
  if (TEXT_TYPES.has(type.typeId)) return JSON.stringify(new TextDecoder().decode(bytes));
  if (type.typeId !== Type.Decimal) return `0x${bytes.toHex()}`;
  const { scale, bitWidth } = type as Decimal;
  return `${BigInt.asIntN(bitWidth, BigInt(`0x${bytes.reverse().toHex()}`))}e${-scale}`;
}

const TEXT_TYPES: ReadonlySet<Type> = new Set([Type.Utf8, Type.LargeUtf8, Type.Utf8View]);
