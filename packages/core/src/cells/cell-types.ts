/** The cells of every Arrow type. This file has the types with children, and `flat-cells.ts` the others. */
import {
  type Data,
  DataType,
  Dictionary,
  type FixedSizeList,
  Int32,
  type RecordBatch,
  type Schema,
  type Union,
} from "apache-arrow";
import { isNullAt } from "../arrow/bitmap.ts";
import { columnWith, dictionaryColumn, offsetsOf, structColumn, unionColumn } from "../arrow/build-column.ts";
import { asBytes, build, newArray } from "../arrow/build-data.ts";
import { bufferLayoutOf, childTypes } from "../arrow/layout.ts";
import { memoize } from "../arrow/memoize.ts";
import { nullColumn } from "../arrow/null-column.ts";
import { entryAt, memberAt } from "../arrow/read-column.ts";
import type { Cell } from "./cell.ts";
import { booleanCells, bytesCells, type CellType, fixedCells, viewCells } from "./flat-cells.ts";

export type { CellType };

/** Whether the cells are numbers in a typed array. That includes booleans. */
export function isNumeric({ storage }: CellType): boolean {
  return storage === "integer" || storage === "float" || storage === "int64";
}

export const cellTypeOf: (type: DataType) => CellType = memoize(createCellType);

/** A row of a batch, by the types of a schema that the batch fits. */
export function cellsOfRow({ fields }: Schema, { data }: RecordBatch, row: number): Cell[] {
  return fields.map(({ type }, i) => cellTypeOf(type).read(data.children[i]!, row));
}

function createCellType(type: DataType): CellType {
  const children = childTypes(type).map(cellTypeOf);
  switch (bufferLayoutOf(type)) {
    case "null": {
      const buildNulls = ({ length }: readonly Cell[]) => nullColumn(type, length);
      return { type, storage: "encoded", read: () => null, build: buildNulls, accepts: () => false };
    }
    case "bits":
      return booleanCells(type);
    case "fixed":
      return fixedCells(type);
    case "bytes":
      return bytesCells(type);
    case "view":
      return viewCells(type);
    case "dictionary":
      return dictionaryCells(type as Dictionary);
    case "list":
    case "fixed-size-list":
      return listCells(type, children[0]!);
    case "struct":
      return structCells(type, children);
    case "sparse-union":
    case "dense-union":
      return unionCells(type as Union, children);
  }
}

/** The type with 32-bit indices, and the column of its values. */
export function dictionaryOf(
  { dictionary, id, isOrdered }: Dictionary,
  values: readonly Cell[],
): [Dictionary, Data] {
  return [new Dictionary(dictionary, new Int32(), id, isOrdered), cellTypeOf(dictionary).build(values)];
}

function dictionaryCells(type: Dictionary): CellType {
  const values = cellTypeOf(type.dictionary);
  // A `Map` would take -0 for 0, and compare nested values by identity.
  const isHashed = values.storage !== "float" && values.storage !== "encoded";
  return {
    ...values,
    borrow: undefined,
    type,
    storage: isHashed ? "dictionary" : "encoded",
    read: (column, row) => (isNullAt(column, row) ? null : entryAt(column, row, values.read)),
    build: (cells) => {
      const present: Cell[] = [];
      const positions = cells.map((cell) => (cell === null ? null : present.push(cell) - 1));
      const [wide, entries] = dictionaryOf(type, present);
      return dictionaryColumn(wide, positions, entries);
    },
  };
}

function listCells(type: DataType, item: CellType): CellType {
  const size = DataType.isFixedSizeList(type) ? (type as FixedSizeList).listSize : undefined;
  // A cell may come from a list of the same values in another encoding (TB-3).
  let plain = item;
  while (DataType.isDictionary(plain.type)) plain = cellTypeOf(plain.type.dictionary);
  const takesBytes = !DataType.isBool(plain.type) && isNumeric(plain);
  const hasNumbers = takesBytes && plain === item;
  /** Numbers without a null, such as those of an embedding, are copied as bytes. */
  const width = takesBytes ? newArray(plain.type, 0).BYTES_PER_ELEMENT : 0;
  const lengthOf = (cell: Cell): number => {
    if (cell === null) return size ?? 0;
    return cell instanceof Uint8Array ? cell.length / width : (cell as readonly Cell[]).length;
  };
  const numbersOf = (cells: readonly (Uint8Array | null)[]): Data => {
    const values = newArray(
      plain.type,
      cells.reduce((sum, cell) => sum + lengthOf(cell), 0),
    );
    const bytes = asBytes(values);
    let at = 0;
    for (const cell of cells) {
      if (cell !== null) bytes.set(cell, at);
      at += lengthOf(cell) * width;
    }
    return build(plain.type, values.length, 0, { values });
  };
  const itemsOf = (cell: Cell): readonly Cell[] => {
    if (cell === null) return new Array<Cell>(size ?? 0).fill(null);
    return cell instanceof Uint8Array
      ? readRange(plain, numbersOf([cell]), 0, lengthOf(cell))
      : (cell as Cell[]);
  };
  const borrow = (column: Data, row: number): Cell => {
    if (isNullAt(column, row)) return null;
    const items = column.children[0]!;
    const from = size === undefined ? Number(column.valueOffsets[row]) : row * size;
    const to = size === undefined ? Number(column.valueOffsets[row + 1]) : from + size;
    if (!hasNumbers || from === to || hasNullIn(items, from, to)) return readRange(item, items, from, to);
    return asBytes(items.values).subarray(from * width, to * width);
  };
  return {
    type,
    storage: "encoded",
    read: (column, row) => {
      const cell = borrow(column, row);
      return cell instanceof Uint8Array ? cell.slice() : cell;
    },
    borrow,
    itemsOf,
    build: (cells) => {
      const areBytes = hasNumbers && cells.every((cell) => cell === null || cell instanceof Uint8Array);
      const items = areBytes ? numbersOf(cells as Uint8Array[]) : item.build(cells.flatMap(itemsOf));
      const buffers = size === undefined ? { offsets: offsetsOf(type, cells.map(lengthOf)) } : {};
      return columnWith(type, cells, buffers, { children: [items] });
    },
    accepts: (cell) => {
      const areItems =
        cell instanceof Uint8Array
          ? takesBytes && cell.length % width === 0
          : Array.isArray(cell) && cell.every((each) => each === null || item.accepts(each));
      return areItems && (size === undefined || lengthOf(cell as Cell) === size);
    },
  };
}

function readRange(type: CellType, column: Data, from: number, to: number): Cell[] {
  const cells: Cell[] = [];
  for (let row = from; row < to; row++) cells.push(type.read(column, row));
  return cells;
}

function hasNullIn(column: Data, from: number, to: number): boolean {
  if (column.nullCount === 0) return false;
  for (let row = from; row < to; row++) if (isNullAt(column, row)) return true;
  return false;
}

function structCells(type: DataType, fields: readonly CellType[]): CellType {
  return {
    type,
    storage: "encoded",
    read: (column, row) =>
      isNullAt(column, row) ? null : fields.map((field, i) => field.read(column.children[i]!, row)),
    build: (cells) => {
      const children = fields.map((field, i) =>
        field.build(cells.map((cell) => (cell === null ? null : (cell as Cell[])[i]!))),
      );
      return structColumn(type, cells, children);
    },
    accepts: (cell) =>
      Array.isArray(cell) &&
      cell.length === fields.length &&
      fields.every((field, i) => cell[i] === null || field.accepts(cell[i])),
  };
}

/** A union has no validity bitmap. A null becomes a null of its first member. */
function unionCells(type: Union, members: readonly CellType[]): CellType {
  return {
    type,
    storage: "encoded",
    read: (column, row) =>
      memberAt(column, row, (child, at, member) => [member, members[member]!.read(child, at)]),
    build: (cells) => {
      const rows = cells.map((cell) => (cell ?? [0, null]) as [number, Cell]);
      return unionColumn(type, rows, (member, values) => members[member]!.build(values));
    },
    accepts: (cell) => {
      const member = Array.isArray(cell) && cell.length === 2 ? members[cell[0]] : undefined;
      return member !== undefined && ((cell as Cell[])[1] === null || member.accepts((cell as Cell[])[1]));
    },
  };
}
