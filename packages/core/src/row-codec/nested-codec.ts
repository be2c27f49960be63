/**
 * Writes and reads the plain values of columns that are not flat. A list is an array, a struct an object and
 * a map a `Map`. A dictionary, a view and a union return the value that they hold.
 */

import {
  Binary,
  type Data,
  DataType,
  type Dictionary,
  Field,
  type FixedSizeList,
  Precision,
  type Union,
  Utf8,
} from "apache-arrow";
import { isNullAt } from "../arrow/bitmap.ts";
import {
  dictionaryColumn,
  listColumn,
  structColumn,
  unionColumn,
  viewColumn,
} from "../arrow/build-column.ts";
import { indexTypeFor, withDictionaryTypes } from "../arrow/dictionaries/index-types.ts";
import { layoutOf } from "../arrow/layout.ts";
import { makeColumn } from "../arrow/make-batch.ts";
import { nullColumn } from "../arrow/null-column.ts";
import { bytesAt, entryAt, itemsAt, memberAt } from "../arrow/read-column.ts";
import { isMap } from "../value-kinds.ts";
import { type ColumnCodec, owned, unfitValue } from "./value-codec.ts";

type CodecOf = (field: Field) => ColumnCodec;

/** The part of a codec that depends on the layout. Nulls arrive as null or undefined. */
interface Layout {
  write(values: readonly unknown[]): Data;
  /** The row is not null. */
  read(column: Data, row: number): unknown;
  isExact(value: unknown): boolean;
}

const isNull = (value: unknown): boolean => value === null || value === undefined;

/** @param codecOf makes the codec of a child */
export function nestedCodec(field: Field, codecOf: CodecOf): ColumnCodec {
  const layout = layoutFor(field, codecOf);
  const hasValidity = !DataType.isUnion(field.type) && !DataType.isNull(field.type);
  const write = (values: readonly unknown[]): Data => {
    if (!field.nullable && values.some(isNull)) throw unfitValue(field.name, "it is not nullable");
    return layout.write(values);
  };
  const read = (column: Data, row: number) =>
    hasValidity && isNullAt(column, row) ? null : layout.read(column, row);
  return {
    isVariable: true,
    keep: (value) => read(write([value]), 0),
    write,
    read,
    // A null in a union belongs to one of its members.
    isExact: (value) => (value === null ? !DataType.isUnion(field.type) : layout.isExact(value)),
  };
}

function layoutFor(field: Field, codecOf: CodecOf): Layout {
  // The children of a null row are null too, so each layout checks the nulls of its children itself.
  const inner = (child: Field) => codecOf(new Field(`${field.name}.${child.name}`, child.type, true));
  const children: Field[] = field.type.children ?? [];
  switch (layoutOf(field.type)) {
    case "null":
      return nulls(field);
    case "view":
      return views(
        field,
        codecOf(new Field(field.name, DataType.isUtf8View(field.type) ? new Utf8() : new Binary(), true)),
      );
    case "dictionary":
      return dictionaries(field, codecOf(new Field(field.name, (field.type as Dictionary).dictionary, true)));
    case "struct":
      return structs(field, children.map(inner));
    case "list":
    case "fixed-size-list":
      return DataType.isMap(field.type)
        ? maps(field, inner(children[0]!))
        : withFloatRuns(field, lists(field, inner(children[0]!)));
    default:
      return unions(field, children.map(inner));
  }
}

function nulls(field: Field): Layout {
  return {
    write: (values) => {
      if (!values.every(isNull)) throw unfitValue(field.name, "it holds only null");
      return nullColumn(field.type, values.length);
    },
    read: () => null,
    isExact: () => true,
  };
}

/** @param bytes the codec of the same values with offsets */
function views(field: Field, bytes: ColumnCodec): Layout {
  const decoder = DataType.isUtf8View(field.type) ? new TextDecoder("utf-8", { ignoreBOM: true }) : undefined;
  return {
    write: (values) => {
      const { valueOffsets, values: content } = bytes.write(values);
      return viewColumn(field.type, values, valueOffsets, content);
    },
    read: (column, row) => decoder?.decode(bytesAt(column, row)) ?? new Uint8Array(bytesAt(column, row)),
    isExact: bytes.isExact,
  };
}

function dictionaries(field: Field, entries: ColumnCodec): Layout {
  return {
    write: (values) => {
      const distinct: unknown[] = [];
      const known = new Map<unknown, number>();
      const positions = values.map((value) => {
        if (isNull(value)) return null;
        // A `Map` treats -0 as 0.
        const identity = Object.is(value, -0) ? known : value;
        if (!known.has(identity)) known.set(identity, distinct.push(value) - 1);
        return known.get(identity)!;
      });
      const dictionary = entries.write(distinct);
      const indices = indexTypeFor((field.type as Dictionary).indices, distinct.length);
      const { type } = withDictionaryTypes(field, indices, dictionary.type);
      return dictionaryColumn(type, positions, dictionary);
    },
    read: (column, row) => owned(entryAt(column, row, entries.read)),
    isExact: entries.isExact,
  };
}

function structs(field: Field, codecs: readonly ColumnCodec[]): Layout {
  const children: Field[] = field.type.children;
  const names = children.map(({ name }) => name);
  const check = (value: unknown) => {
    if (typeof value !== "object" || Array.isArray(value)) throw unfitValue(field.name, "it holds objects");
    const unknown = Object.keys(value!).find((name) => !names.includes(name));
    if (unknown !== undefined) throw unfitValue(field.name, `it has no field ${JSON.stringify(unknown)}`);
    const absent = children.find(({ name, nullable }) => !nullable && isNull(at(value, name)));
    if (absent !== undefined)
      throw unfitValue(field.name, `its field ${JSON.stringify(absent.name)} is not nullable`);
  };
  const at = (value: unknown, name: string) =>
    isNull(value) ? null : (value as Record<string, unknown>)[name];
  return {
    write: (values) => {
      for (const value of values) if (!isNull(value)) check(value);
      const columns = codecs.map((codec, i) => codec.write(values.map((value) => at(value, names[i]!))));
      return structColumn(field.type, values, columns);
    },
    read: (column, row) =>
      Object.fromEntries(codecs.map((codec, i) => [names[i], owned(codec.read(column.children[i]!, row))])),
    isExact: (value) => codecs.every((codec, i) => codec.isExact(at(value, names[i]!))),
  };
}

function lists(field: Field, items: ColumnCodec): Layout {
  const size = DataType.isFixedSizeList(field.type) ? (field.type as FixedSizeList).listSize : undefined;
  const areItemsNullable: boolean = field.type.children[0].nullable;
  const itemsOf = (value: unknown): readonly unknown[] => {
    if (isNull(value)) return new Array(size ?? 0).fill(null);
    const isList = Array.isArray(value) || (ArrayBuffer.isView(value) && !(value instanceof DataView));
    if (!isList) throw unfitValue(field.name, "it holds arrays");
    const list = Array.from(value as ArrayLike<unknown>);
    if (list.length !== (size ?? list.length))
      throw unfitValue(field.name, `it holds ${size} items, not ${list.length}`);
    if (!areItemsNullable && list.some(isNull)) throw unfitValue(field.name, "its items are not nullable");
    return list;
  };
  const readItem = (column: Data, row: number) => owned(items.read(column, row));
  return {
    write: (values) => {
      const all: unknown[] = [];
      for (const value of values) for (const item of itemsOf(value)) all.push(item);
      return listColumn(field.type, values as readonly unknown[][], items.write(all));
    },
    read: (column, row) => itemsAt(column, row, readItem),
    isExact: (value) => (value as unknown[]).every(items.isExact),
  };
}

/**
 * Copies fixed-size lists of floats, such as embeddings, in one loop. Anything else, and every invalid value,
 * goes to the general layout, which calls the codec of the items for each one.
 */
function withFloatRuns(field: Field, general: Layout): Layout {
  const item: DataType = field.type.children[0].type;
  const FloatArray: Float32ArrayConstructor = item.ArrayType;
  const isFloat = DataType.isFloat(item) && item.precision !== Precision.HALF;
  if (!isFloat || !DataType.isFixedSizeList(field.type)) return general;
  const size = field.type.listSize;
  const isRun = (value: unknown) =>
    value instanceof FloatArray ? value.length === size : isListOfNumbers(value, size);
  return {
    write: (values) => {
      if (!values.every(isRun)) return general.write(values);
      const all = new FloatArray(values.length * size);
      for (let row = 0; row < values.length; row++) all.set(values[row] as ArrayLike<number>, row * size);
      const items = makeColumn(item, all.length, 0, [undefined, all, new Uint8Array(0)]);
      return listColumn(field.type, values as readonly unknown[][], items);
    },
    read: (column, row) => {
      const { nullCount, values } = column.children[0]!;
      if (nullCount !== 0) return general.read(column, row);
      const list = new Array<number>(size);
      for (let i = 0; i < size; i++) list[i] = values[row * size + i];
      return list;
    },
    isExact: (value) => !(value as unknown[]).includes(Number.NaN),
  };
}

function isListOfNumbers(value: unknown, length: number): boolean {
  if (!Array.isArray(value) || value.length !== length) return false;
  for (let i = 0; i < length; i++) if (typeof value[i] !== "number") return false;
  return true;
}

function maps(field: Field, entries: ColumnCodec): Layout {
  const [key, value] = (field.type.children[0].type.children as Field[]).map(({ name }) => name) as [
    string,
    string,
  ];
  const list = lists(field, entries);
  const toEntries = (map: unknown) => {
    if (isNull(map)) return null;
    if (!isMap(map)) throw unfitValue(field.name, "it holds instances of Map");
    return Array.from(map, (entry) => ({ [key]: entry[0], [value]: entry[1] }));
  };
  return {
    write: (values) => list.write(values.map(toEntries)),
    read: (column, row) =>
      new Map(
        (list.read(column, row) as Record<string, unknown>[]).map((entry) => [entry[key], entry[value]]),
      ),
    // A `Map` cannot hold a key twice.
    isExact: () => false,
  };
}

/** A value goes into the first child that can hold it. */
function unions(field: Field, codecs: readonly ColumnCodec[]): Layout {
  const childFor = (value: unknown): number => {
    const child = codecs.findIndex((codec) => accepts(codec, value));
    if (child < 0) throw unfitValue(field.name, "no member of its union can hold the value");
    return child;
  };
  return {
    write: (values) => {
      const rows = Array.from(values, (value) => [childFor(value), value] as const);
      return unionColumn(field.type as Union, rows, (child, parts) => codecs[child]!.write(parts));
    },
    read: (column, row) =>
      owned(memberAt(column, row, (member, at, child) => codecs[child]!.read(member, at))),
    // The value does not reveal which child held it.
    isExact: () => false,
  };
}

function accepts(codec: ColumnCodec, value: unknown): boolean {
  try {
    codec.keep(value);
    return true;
  } catch {
    return false;
  }
}
