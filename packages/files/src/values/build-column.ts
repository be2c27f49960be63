/**
 * Converts plain values for the column builders of core, for every type that the text of a schema can name. A
 * value that does not fit its type is rejected with its row number. The underlying typed arrays would
 * truncate it without an error.
 */

import {
  type Data,
  type DataType,
  type Dictionary,
  type Field,
  type FixedSizeList,
  Type,
} from "@khonsu/core/apache-arrow";
import {
  type BufferArray,
  bytesColumn,
  dictionaryColumn,
  fixedColumn,
  listColumn,
  nullColumn,
  structColumn,
} from "@khonsu/core/internal";
import { indexCapacity } from "@khonsu/core/values";
import type { CellFormat } from "./cell-format.ts";
import { bytesOf, fixedValues, ValueError } from "./fixed-value.ts";
import { type Plain, toJson } from "./plain.ts";

/** A value that does not fit its column. `row` counts from 0. */
export class CellError extends Error {
  readonly row: number;

  constructor(row: number, message: string) {
    super(message);
    this.row = row;
  }
}

/** The values of a column, each with its row in the batch. */
interface Values {
  readonly values: readonly Plain[];
  readonly rowOf: (i: number) => number;
  readonly format: CellFormat;
}

/** @throws CellError for the first value that does not match the column's type */
export function buildColumn(
  { name, type, nullable }: Field,
  values: readonly Plain[],
  format: CellFormat = {},
): Data {
  return build(type, nullable, { values, rowOf: (i) => i, format }, `column ${JSON.stringify(name)}`);
}

function build(type: DataType, nullable: boolean, input: Values, path: string): Data {
  const { values, rowOf } = input;
  if (!nullable && type.typeId !== Type.Null && values.includes(null)) {
    throw new CellError(rowOf(values.indexOf(null)), `${path} may not be null`);
  }
  const at = (i: number, why: string) => new CellError(rowOf(i), `${path}: ${shown(values[i]!)} ${why}`);
  switch (type.typeId) {
    case Type.Null: {
      const other = values.findIndex((value) => value !== null);
      if (other >= 0) throw at(other, "is not null");
      return nullColumn(type, values.length);
    }
    case Type.Utf8:
    case Type.LargeUtf8:
    case Type.Utf8View:
      return bytesColumn(type, values.map(textBytes));
    case Type.Binary:
    case Type.LargeBinary:
    case Type.BinaryView:
      return bytesColumn(type, binaryPieces(values, at));
    case Type.List:
    case Type.LargeList:
    case Type.Map:
      return buildLists(type, input, at, path);
    case Type.FixedSizeList:
      return buildFixedLists(type as FixedSizeList, input, at, path);
    case Type.Struct:
      return buildStructs(type, input, at, path);
    case Type.Dictionary:
      return buildDictionary(type as Dictionary, input, path);
    case Type.Union:
      throw new CellError(0, `${path} is a union, which accepts only rows of the same type`);
    default:
      return fixedColumn(type, values, fixedBuffer(type, input, at));
  }
}

type Complain = (i: number, why: string) => CellError;
type Lists = readonly (readonly Plain[] | null)[];

function fixedBuffer(type: DataType, { values, format }: Values, at: Complain): BufferArray {
  const converted = fixedValues(type, values.length, format);
  for (const [i, value] of values.entries()) {
    if (value === null) continue;
    rethrow(() => converted.set(i, value), i, at);
  }
  const { buffer, byteOffset, byteLength } = converted.finish(values.length);
  return new type.ArrayType(buffer, byteOffset, byteLength / type.ArrayType.BYTES_PER_ELEMENT);
}

function rethrow<T>(convert: () => T, i: number, at: Complain): T {
  try {
    return convert();
  } catch (error) {
    if (error instanceof ValueError || error instanceof RangeError) throw at(i, error.message);
    throw error;
  }
}

function textBytes(value: Plain): Uint8Array | null {
  return value === null ? null : Buffer.from(typeof value === "object" ? toJson(value) : String(value));
}

function binaryPieces(values: readonly Plain[], at: Complain): readonly (Uint8Array | null)[] {
  return values.map((value, i) => {
    if (value === null) return null;
    if (typeof value === "object") throw at(i, "is not bytes in base64");
    return rethrow(() => bytesOf(value), i, at);
  });
}

export function isTextType({ typeId }: DataType): boolean {
  return typeId === Type.Utf8 || typeId === Type.LargeUtf8 || typeId === Type.Utf8View;
}

function buildLists(type: DataType, { values, rowOf, format }: Values, at: Complain, path: string): Data {
  const lists = values.map((value, i) => {
    if (value === null) return [];
    if (!Array.isArray(value)) throw at(i, "is not a list");
    return value as readonly Plain[];
  });
  const items = lists.flat(1);
  const owner = lists.flatMap((list, i) => list.map(() => rowOf(i)));
  const field = type.children[0]!;
  const isMap = type.typeId === Type.Map;
  const content = isMap ? items.map((item, i) => pairOf(field, item, owner[i]!, path)) : items;
  const child = build(
    field.type,
    field.nullable,
    { values: content, rowOf: (i) => owner[i]!, format },
    `an item of ${path}`,
  );
  return listColumn(type, values as Lists, child);
}

/** A map's entries are pairs in plain values and structs in Arrow. */
function pairOf({ type }: Field, item: Plain, row: number, path: string): Plain {
  if (!Array.isArray(item) || item.length !== 2)
    throw new CellError(row, `${path}: an entry is not a pair: ${shown(item)}`);
  const [key, value] = type.children as readonly Field[];
  return { [key!.name]: item[0], [value!.name]: item[1] };
}

function buildFixedLists(type: FixedSizeList, input: Values, at: Complain, path: string): Data {
  const { listSize } = type;
  const nulls = Array.from({ length: listSize }, () => null);
  const items = input.values.flatMap((value, i) => {
    if (value === null) return nulls;
    if (!Array.isArray(value) || value.length !== listSize)
      throw at(i, `is not a list of ${listSize} ${listSize === 1 ? "item" : "items"}`);
    return value as readonly Plain[];
  });
  const rowOf = (i: number) => input.rowOf(Math.floor(i / listSize));
  const child = build(
    type.valueType,
    true,
    { values: items, rowOf, format: input.format },
    `an item of ${path}`,
  );
  return listColumn(type, input.values as Lists, child);
}

function buildStructs(type: DataType, input: Values, at: Complain, path: string): Data {
  const fields = type.children as readonly Field[];
  const names = new Set(fields.map(({ name }) => name));
  for (const [i, value] of input.values.entries()) {
    if (value === null) continue;
    if (typeof value !== "object" || Array.isArray(value)) throw at(i, "is not an object");
    const unknown = Object.keys(value).find((name) => !names.has(name));
    if (unknown !== undefined)
      throw at(i, `has a field ${JSON.stringify(unknown)} that the type does not have`);
  }
  const children = fields.map(({ name, type, nullable }) => {
    const values = input.values.map((value) => fieldOf(value, name));
    // A field of a null struct has no value, even if the field itself is not nullable.
    const missing = values.findIndex((value, i) => value === null && input.values[i] !== null);
    if (!nullable && missing >= 0) throw at(missing, `lacks ${JSON.stringify(name)}, which may not be null`);
    return build(type, true, { values, rowOf: input.rowOf, format: input.format }, `${path}.${name}`);
  });
  return structColumn(type, input.values, children);
}

function fieldOf(value: Plain, name: string): Plain {
  if (value === null || typeof value !== "object" || Array.isArray(value)) return null;
  return Object.hasOwn(value, name) ? ((value as { readonly [name: string]: Plain })[name] ?? null) : null;
}

function buildDictionary(type: Dictionary, { values, rowOf, format }: Values, path: string): Data {
  const entryOf = new Map<string, { readonly index: number; readonly first: number }>();
  const entries: Plain[] = [];
  const indices = values.map((value, i) => {
    if (value === null) return null;
    const name = `${typeof value} ${toJson(value)}`;
    const known = entryOf.get(name);
    if (known !== undefined) return known.index;
    entryOf.set(name, { index: entries.length, first: i });
    return entries.push(value) - 1;
  });
  const firsts = [...entryOf.values()].map(({ first }) => rowOf(first));
  const content = build(type.dictionary, false, { values: entries, rowOf: (i) => firsts[i]!, format }, path);
  const beyond = firsts[indexCapacity(type.indices)];
  if (beyond !== undefined) {
    const { bitWidth } = type.indices;
    throw new CellError(beyond, `${path} has more values than its dictionary of ${bitWidth} bits can hold`);
  }
  return dictionaryColumn(type, indices, content);
}

export function shown(value: Plain): string {
  const text = toJson(value);
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}
