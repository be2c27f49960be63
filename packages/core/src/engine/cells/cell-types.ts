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
  Vector,
} from "apache-arrow";
import { isNullAt } from "../../arrow/bitmap.ts";
import { offsetsOf } from "../../arrow/build-column.ts";
import { asBytes, build, newArray } from "../../arrow/build-data.ts";
import { childTypes, layoutOf } from "../../arrow/layout.ts";
import { nullColumn } from "../../arrow/null-column.ts";
import type { Cell } from "./cell.ts";
import { booleanCells, bytesCells, type CellType, fixedCells, validityOf, viewCells } from "./flat-cells.ts";

export type { CellType };

const cellTypes = new WeakMap<DataType, CellType>();

/** Whether the cells are numbers in a typed array. That includes booleans. */
export function isNumeric({ storage }: CellType): boolean {
  return storage === "integer" || storage === "float" || storage === "int64";
}

export function cellTypeOf(type: DataType): CellType {
  let cellType = cellTypes.get(type);
  if (cellType === undefined) {
    cellType = createCellType(type);
    cellTypes.set(type, cellType);
  }
  return cellType;
}

/** A row of a batch, by the types of a schema that the batch fits. */
export function cellsOfRow({ fields }: Schema, { data }: RecordBatch, row: number): Cell[] {
  return fields.map(({ type }, i) => cellTypeOf(type).read(data.children[i]!, row));
}

function createCellType(type: DataType): CellType {
  const children = childTypes(type).map(cellTypeOf);
  switch (layoutOf(type)) {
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

/** A column with 32-bit indices into `values`. */
export function buildDictionary(
  { dictionary, id, isOrdered }: Dictionary,
  indices: Int32Array,
  values: readonly Cell[],
  { nulls, bitmap }: ReturnType<typeof validityOf>,
): Data {
  const type = new Dictionary(dictionary, new Int32(), id, isOrdered);
  const parts = { dictionary: new Vector([cellTypeOf(dictionary).build(values)]) };
  return build(type, indices.length, nulls, { values: indices, bitmap }, parts);
}

function dictionaryCells(type: Dictionary): CellType {
  const values = cellTypeOf(type.dictionary);
  // A `Map` would take -0 for 0, and compare nested values by identity.
  const isHashed = values.storage !== "float" && values.storage !== "encoded";
  return {
    ...values,
    type,
    storage: isHashed ? "dictionary" : "encoded",
    read: (column, row) => {
      if (isNullAt(column, row)) return null;
      let index = Number(column.values[row]);
      for (const part of column.dictionary!.data) {
        if (index < part.length) return values.read(part, index);
        index -= part.length;
      }
      return null;
    },
    build: (cells) => {
      const present: Cell[] = [];
      const indices = Int32Array.from(cells, (cell) => (cell === null ? 0 : present.push(cell) - 1));
      return buildDictionary(type, indices, present, validityOf(cells));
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
  return {
    type,
    storage: "encoded",
    read: (column, row) => {
      if (isNullAt(column, row)) return null;
      const items = column.children[0]!;
      const from = size === undefined ? Number(column.valueOffsets[row]) : row * size;
      const to = size === undefined ? Number(column.valueOffsets[row + 1]) : from + size;
      if (!hasNumbers || from === to || hasNullIn(items, from, to)) return readRange(item, items, from, to);
      return asBytes(items.values).slice(from * width, to * width);
    },
    build: (cells) => {
      const areBytes = hasNumbers && cells.every((cell) => cell === null || cell instanceof Uint8Array);
      const items = areBytes ? numbersOf(cells as Uint8Array[]) : item.build(cells.flatMap(itemsOf));
      const { nulls, bitmap } = validityOf(cells);
      const buffers =
        size === undefined ? { bitmap, offsets: offsetsOf(type, cells.map(lengthOf)) } : { bitmap };
      return build(type, cells.length, nulls, buffers, { children: [items] });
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
      const { nulls, bitmap } = validityOf(cells);
      return build(type, cells.length, nulls, { bitmap }, { children });
    },
    accepts: (cell) =>
      Array.isArray(cell) &&
      cell.length === fields.length &&
      fields.every((field, i) => cell[i] === null || field.accepts(cell[i])),
  };
}

/** A union has no validity bitmap. A null becomes a null of its first member. */
function unionCells(type: Union, members: readonly CellType[]): CellType {
  const isDense = layoutOf(type) === "dense-union";
  return {
    type,
    storage: "encoded",
    read: (column, row) => {
      const member = type.typeIdToChildIndex[column.typeIds[row]]!;
      return [
        member,
        members[member]!.read(column.children[member]!, isDense ? column.valueOffsets[row] : row),
      ];
    },
    build: (cells) => {
      const parts = members.map(() => new Array<Cell>(isDense ? 0 : cells.length).fill(null));
      const typeIds = new Int8Array(cells.length);
      const offsets = new Int32Array(cells.length);
      for (const [row, cell] of cells.entries()) {
        const [member, value] = (cell ?? [0, null]) as [number, Cell];
        typeIds[row] = type.typeIds[member]!;
        offsets[row] = isDense ? parts[member]!.length : row;
        parts[member]![offsets[row]] = value;
      }
      const children = members.map((member, i) => member.build(parts[i]!));
      return build(type, cells.length, 0, isDense ? { typeIds, offsets } : { typeIds }, { children });
    },
    accepts: (cell) => {
      const member = Array.isArray(cell) && cell.length === 2 ? members[cell[0]] : undefined;
      return member !== undefined && ((cell as Cell[])[1] === null || member.accepts((cell as Cell[])[1]));
    },
  };
}
