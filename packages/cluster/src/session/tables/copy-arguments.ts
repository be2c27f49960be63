/** Copies the arguments of a row operation, which the caller may change while the operation waits. */
import type { SomeRowType } from "@khonsu/core/tables";

type Row = Record<string, unknown>;

/**
 * @param hasCustomValues whether an instance of a class may be the value of a `ColumnType`, and is kept.
 * Otherwise it is a row or a struct.
 */
export function copyOf(value: unknown, hasCustomValues: boolean): unknown {
  if (typeof value !== "object" || value === null) return value;
  const copy = (part: unknown) => copyOf(part, hasCustomValues);
  if (Array.isArray(value)) return value.map(copy);
  if (value instanceof Date) return structuredClone(value);
  if (value instanceof Map) return new Map(copy([...value]) as [unknown, unknown][]);
  // `Buffer.prototype.slice` does not copy.
  if (ArrayBuffer.isView(value)) return "length" in value ? Uint8Array.prototype.slice.call(value) : value;
  const prototype = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null)
    return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, copy(each)]));
  // The vectors, rows and maps of apache-arrow are views of their batch.
  return hasCustomValues || "toArray" in value ? value : copyOfInstance(value as Row, copy);
}

/** Getters may supply columns. They stay hidden from loops, so that one without a column is no error. */
function copyOfInstance(value: Row, copy: (part: unknown) => unknown): Row {
  const result: Row = {};
  for (const name of gettersOf(value)) {
    try {
      Object.defineProperty(result, name, { value: copy(value[name]), configurable: true });
    } catch (error) {
      const get = () => {
        throw error;
      };
      Object.defineProperty(result, name, { get, configurable: true });
    }
  }
  for (const name in value)
    Object.defineProperty(result, name, { value: copy(value[name]), enumerable: true });
  return result;
}

function gettersOf(value: object | null): string[] {
  if (value === null || value === Object.prototype) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(value)).filter(
    ([, { get }]) => get !== undefined,
  );
  return [...own.map(([name]) => name), ...gettersOf(Object.getPrototypeOf(value))];
}

/**
 * A row of `type.storedType`. Only its `ColumnType` can tell what a custom value holds.
 *
 * @param isWhole false for the changes of an update, which are only its enumerable properties
 */
export function storedRow(type: SomeRowType, row: object, isWhole: boolean): Row {
  const { names } = type.format;
  const stored: Row = {};
  for (const name in row) stored[name] = (row as Row)[name];
  for (const [i, name] of names.entries()) {
    const value = isWhole ? (row as Row)[name] : stored[name];
    if (value !== undefined) stored[name] = type.storedValue(i, value);
  }
  return stored;
}

/** As `storedRow`. A key of the wrong form stays as it is, and its operation reports that. */
export function storedKey(type: SomeRowType, key: unknown): unknown {
  const { format, isKeyArray, keyColumns } = type;
  const stored = (part: unknown, i: number) => type.storedValue(format.names.indexOf(keyColumns[i]!), part);
  if (!isKeyArray) return stored(key, 0);
  return Array.isArray(key) && key.length === keyColumns.length ? key.map(stored) : key;
}
