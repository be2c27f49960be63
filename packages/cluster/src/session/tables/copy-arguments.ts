/** Copies the arguments of a row operation, which the caller may change while the operation waits. */

import { DataType, type Field } from "@khonsu/core/apache-arrow";
import { isDate, isMap } from "@khonsu/core/internal";
import type { SomeRowType } from "@khonsu/core/tables";

type Row = Record<string, unknown>;

/** @param type tells which instances of a class are structs. Others may have private state, and are kept. */
export function copyOf(value: unknown, type?: DataType): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (DataType.isDictionary(type)) return copyOf(value, type.dictionary);
  const fields: readonly Field[] = type?.children ?? [];
  if (Array.isArray(value)) {
    // An array of a struct's type is an entry of a map.
    const isPair = DataType.isStruct(type);
    return value.map((each, i) => copyOf(each, fields[isPair ? i : 0]?.type));
  }
  if (isDate(value)) return structuredClone(value);
  if (isMap(value)) return new Map(copyOf([...value], type) as [unknown, unknown][]);
  // `Buffer.prototype.slice` does not copy.
  if (ArrayBuffer.isView(value)) return "length" in value ? Uint8Array.prototype.slice.call(value) : value;
  if (DataType.isStruct(type)) return copyOfFields(value, fields, true);
  const prototype = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, copyOf(each)]));
}

/**
 * A row of `type.storedType`. Only its `ColumnType` can tell what a custom value holds.
 *
 * @param isWhole false for the changes of an update, which are only its enumerable properties
 */
export function storedRow(type: SomeRowType | undefined, row: object, isWhole: boolean): Row {
  if (type === undefined) return withGetters(copyOfFields(row, [], false), isWhole ? row : null);
  return copyOfFields(row, type.schema.fields, isWhole, (value, i) => type.storedValue(i, value) ?? null);
}

/** As `storedRow`. A key of the wrong form stays so, and its operation reports that. */
export function storedKey(type: SomeRowType | undefined, key: unknown): unknown {
  if (type === undefined) return copyOf(key);
  const { format, isKeyArray, keyColumns } = type;
  const stored = (part: unknown, i: number) => type.storedValue(format.names.indexOf(keyColumns[i]!), part);
  if (!isKeyArray) return copyOf(stored(key, 0));
  return copyOf(Array.isArray(key) && key.length === keyColumns.length ? key.map(stored) : key);
}

function copyOfFields(
  row: object,
  fields: readonly Field[],
  isWhole: boolean,
  convert = (value: unknown, _position: number) => value,
): Row {
  const given = new Map<string, unknown>();
  for (const name in row) given.set(name, (row as Row)[name]);
  const copy = new Map<string, unknown>();
  for (const [i, { name, type }] of fields.entries()) {
    const value = given.has(name) || !isWhole ? given.get(name) : (row as Row)[name];
    if (value !== undefined) copy.set(name, copyOf(convert(value, i), type));
  }
  for (const [name, value] of given) if (!copy.has(name)) copy.set(name, copyOf(value));
  return Object.fromEntries(copy);
}

/** Getters may supply columns. They stay hidden from loops, so that one without a column is no error. */
function withGetters(copy: Row, row: object | null): Row {
  for (let owner = row; owner !== null && owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const name of Object.getOwnPropertyNames(owner)) {
      if (!Object.hasOwn(copy, name)) Object.defineProperty(copy, name, { get: readNow(row as Row, name) });
    }
  }
  return copy;
}

/** Returns a function that gives the property as it is now, or throws what it has thrown. */
function readNow(row: Row, name: string): () => unknown {
  try {
    const value = copyOf(row[name]);
    return () => value;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}
