/** Reads cells from Arrow columns without children, and builds such columns from cells. */
import { Data, DataType, Precision, Type } from "apache-arrow";
import { uint16ToFloat64 } from "apache-arrow/util/math";
import { isBitSet, isNullAt } from "../arrow/bitmap.ts";
import { bitsOf, columnWith, fixedColumn, offsetsOf } from "../arrow/build-column.ts";
import { asBytes, newArray } from "../arrow/build-data.ts";
import { integerKey, type KeyValue } from "../arrow/key-value.ts";
import { INLINE_BYTES, VIEW_BYTES } from "../arrow/layout.ts";
import { bytesAt, integerOfWords } from "../arrow/read-column.ts";
import { byteString, bytesOfCell, type Cell, copyByteString } from "./cell.ts";

/** How a chunk keeps the cells of a column that it has written. */
export type CellStorage = "integer" | "float" | "int64" | "bytes" | "dictionary" | "encoded";

/** The cells of one Arrow type. */
export interface CellType {
  readonly type: DataType;
  readonly storage: CellStorage;
  read(column: Data, row: number): Cell;
  /** Like `read`, for a cell that is used at once. It may share the bytes of the column. */
  readonly borrow?: CellType["read"] | undefined;
  /** For a list: the cells of the items of a cell, which may be given as their bytes. */
  readonly itemsOf?: ((cell: Cell) => readonly Cell[]) | undefined;
  /** Dictionaries get 32-bit indices and may repeat values. `gatherColumns` gives them their final form. */
  build(cells: readonly Cell[]): Data;
  /** Whether a decoded value other than null is a cell of this type. */
  accepts(cell: unknown): boolean;
  /** Converts a cell other than null to the form in which keys are compared. Default: the cell itself. */
  readonly toKey?: ((cell: Cell) => KeyValue) | undefined;
  /** Converts it to the form in which indexes are sorted. Default: as `toKey`. */
  readonly toSortValue?: ((cell: Cell) => KeyValue) | undefined;
}

export function booleanCells(type: DataType): CellType {
  return {
    type,
    storage: "integer",
    read: (column, row) =>
      isNullAt(column, row) ? null : Number(isBitSet(column.values, column.offset + row)),
    build: (cells) =>
      fixedColumn(
        type,
        cells,
        bitsOf(cells, (cell) => cell === 1),
      ),
    accepts: (cell) => cell === 0 || cell === 1,
    toKey: (cell) => cell === 1,
  };
}

export function fixedCells(type: DataType): CellType {
  const { stride } = new Data(type, 0, 0, 0);
  if (stride !== 1 || type.typeId === Type.FixedSizeBinary || type.typeId === Type.Decimal)
    return fixedBytesCells(type, stride);
  if (DataType.isFloat(type) && type.precision !== Precision.HALF) return floatCells(type);
  const probe = newArray(type, 1) as { [index: number]: number | bigint; BYTES_PER_ELEMENT: number };
  const isWide = probe.BYTES_PER_ELEMENT === 8;
  const element = (cell: Cell) => (isWide ? BigInt(cell as number) : (cell as number));
  return {
    type,
    storage: isWide ? "int64" : "integer",
    read: (column, row) => {
      if (isNullAt(column, row)) return null;
      return isWide ? (integerKey(column.values[row]) as number | bigint) : column.values[row];
    },
    build: (cells) => {
      const values = newArray(type, cells.length);
      for (let row = 0; row < cells.length; row++) values[row] = element(cells[row] ?? 0) as never;
      return fixedColumn(type, cells, values);
    },
    accepts: (cell) => {
      if (!Number.isSafeInteger(cell) && !(isWide && typeof cell === "bigint")) return false;
      probe[0] = element(cell as number);
      return (isWide ? integerKey(probe[0] as bigint) : probe[0]) === cell;
    },
    toKey: DataType.isFloat(type) ? (cell) => uint16ToFloat64(cell as number) : undefined,
  };
}

export type FloatArray = Float32Array | Float64Array;

/** JavaScript does not keep the payload of a NaN, so its cell holds the bits. */
export function readNaN(values: FloatArray, index: number): bigint {
  const view = new DataView(values.buffer, values.byteOffset);
  if (values.BYTES_PER_ELEMENT === 8) return view.getBigUint64(8 * index, true);
  return BigInt(view.getUint32(4 * index, true));
}

export function writeNaN(values: FloatArray, index: number, bits: bigint): void {
  const view = new DataView(values.buffer, values.byteOffset);
  if (values.BYTES_PER_ELEMENT === 8) view.setBigUint64(8 * index, bits, true);
  else view.setUint32(4 * index, Number(bits), true);
}

function floatCells(type: DataType): CellType {
  return {
    type,
    storage: "float",
    read: (column, row) => {
      if (isNullAt(column, row)) return null;
      const value: number = column.values[row];
      return Number.isNaN(value) ? readNaN(column.values, row) : value;
    },
    build: (cells) => {
      const values = newArray(type, cells.length) as FloatArray;
      for (let row = 0; row < cells.length; row++) {
        const cell = cells[row];
        if (typeof cell === "bigint") writeNaN(values, row, cell);
        else if (cell !== null) values[row] = cell as number;
      }
      return fixedColumn(type, cells, values);
    },
    accepts: (cell) => typeof cell === "number" || typeof cell === "bigint",
    toKey: (cell) => (typeof cell === "bigint" ? Number.NaN : (cell as number)),
  };
}

function fixedBytesCells(type: DataType, stride: number): CellType {
  const width = stride * newArray(type, 0).BYTES_PER_ELEMENT;
  const unscaled = (cell: Cell) =>
    integerKey(integerOfWords(new Uint32Array(bytesOfCell(cell as string).buffer)));
  return {
    type,
    storage: "bytes",
    read: (column, row) =>
      isNullAt(column, row) ? null : byteString(asBytes(column.values), row * width, (row + 1) * width),
    build: (cells) => {
      const values = newArray(type, cells.length * stride);
      const bytes = asBytes(values);
      for (let row = 0; row < cells.length; row++)
        copyByteString((cells[row] ?? "") as string, bytes, row * width);
      return fixedColumn(type, cells, values);
    },
    accepts: (cell) => typeof cell === "string" && cell.length === width,
    toSortValue: DataType.isDecimal(type) ? unscaled : undefined,
  };
}

export function bytesCells(type: DataType): CellType {
  return {
    type,
    storage: "bytes",
    read: (column, row) => {
      if (isNullAt(column, row)) return null;
      return byteString(
        column.values,
        Number(column.valueOffsets[row]),
        Number(column.valueOffsets[row + 1]),
      );
    },
    build: (cells) => {
      const texts = cells.map((cell) => (cell ?? "") as string);
      const offsets = offsetsOf(
        type,
        texts.map(({ length }) => length),
      );
      const values = new Uint8Array(Number(offsets[cells.length]));
      for (const [row, text] of texts.entries()) copyByteString(text, values, Number(offsets[row]));
      return columnWith(type, cells, { offsets, values });
    },
    accepts: (cell) => typeof cell === "string",
  };
}

export function viewCells(type: DataType): CellType {
  return {
    type,
    storage: "bytes",
    read: (column, row) => {
      if (isNullAt(column, row)) return null;
      const bytes = bytesAt(column, row);
      return byteString(bytes, 0, bytes.length);
    },
    build: (cells) => {
      const texts = cells.map((cell) => (cell ?? "") as string);
      const values = new Uint8Array(cells.length * VIEW_BYTES);
      const headers = new DataView(values.buffer);
      const viewed = new Uint8Array(
        texts.reduce((sum, { length }) => sum + (length > INLINE_BYTES ? length : 0), 0),
      );
      let used = 0;
      for (const [row, text] of texts.entries()) {
        const isInline = text.length <= INLINE_BYTES;
        headers.setInt32(row * VIEW_BYTES, text.length, true);
        copyByteString(isInline ? text : text.slice(0, 4), values, row * VIEW_BYTES + 4);
        if (isInline) continue;
        headers.setInt32(row * VIEW_BYTES + 12, used, true);
        copyByteString(text, viewed, used);
        used += text.length;
      }
      return columnWith(type, cells, { values }, { viewed: [viewed] });
    },
    accepts: (cell) => typeof cell === "string",
  };
}
