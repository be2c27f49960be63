/**
 * The cells that a change record of a shard may have (TX-52). A table that stores them must read the same
 * ones, also after a checkpoint, because its indexes and its measured size rely on that.
 */
import { Data, DataType, type Field, type Schema } from "@khonsu/core/apache-arrow";
import {
  type Cell,
  type CellType,
  childFields,
  isNumeric,
  newArray,
  readNaN,
  writeNaN,
} from "@khonsu/core/internal";
import { cellTypeOf } from "@khonsu/core/tables";
import { bufferLayoutOf } from "@khonsu/core/values";

/** Whether a decoded value other than null is a cell that a column without children stores unchanged. */
export function isStoredAsIs(type: CellType, cell: Cell): boolean {
  if (!type.accepts(cell)) return false;
  return type.storage === "float" ? isExact(cell, type.type) : !Object.is(cell, -0);
}

const [float32, float64] = [new Float32Array(1), new Float64Array(1)];

function isExact(cell: Cell, { ArrayType }: DataType): boolean {
  const probe = ArrayType === Float32Array ? float32 : float64;
  if (typeof cell === "bigint") writeNaN(probe, 0, cell);
  else probe[0] = cell as number;
  return (Number.isNaN(probe[0]) ? readNaN(probe, 0) : probe[0]) === cell;
}

/**
 * The number of Arrow elements that the nulls in a cell take, or `UNFIT` if the column would not store it
 * unchanged. A missing cell counts as a null.
 */
export type Padding = (cell: Cell | undefined) => number;

const UNFIT = Number.POSITIVE_INFINITY;

interface Shape {
  /** The elements of one null, with those of its children. */
  readonly width: number;
  /** The cell is not null. */
  paddingOf(cell: Cell): number;
}

/** For each column of a nested record. Undefined if one has a type that suits no record. */
export function paddingsOf({ fields }: Schema): readonly Padding[] | undefined {
  const dictionaryIds = new Set<number>();
  const shapes = fields.map(({ type }) => shapeOf(type, dictionaryIds));
  return shapes.includes(undefined) ? undefined : fields.map((field, i) => withNulls(field, shapes[i]!));
}

function withNulls({ nullable }: Field, { paddingOf, width }: Shape): Padding {
  return (cell) => (cell === undefined ? width : cell !== null ? paddingOf(cell) : nullable ? width : UNFIT);
}

function shapeOf(type: DataType, dictionaryIds: Set<number>): Shape | undefined {
  // Cells lack the order of a dictionary and its unused values, and a null of a union has no cell of its own.
  if (DataType.isUnion(type) || (DataType.isDictionary(type) && type.isOrdered)) return undefined;
  if (DataType.isDictionary(type)) {
    if (dictionaryIds.has(type.id) || childFields(type.dictionary).length > 0) return undefined;
    dictionaryIds.add(type.id);
    return shapeOf(type.dictionary, dictionaryIds);
  }
  const fields = childFields(type);
  const shapes = fields.map((field) => shapeOf(field.type, dictionaryIds));
  if (shapes.includes(undefined)) return undefined;
  const paddings = fields.map((field, i) => withNulls(field, shapes[i]!));
  const width = shapes.reduce((sum, shape) => sum + shape!.width, 0);
  switch (bufferLayoutOf(type)) {
    case "struct":
      return structShape(paddings, width);
    case "list":
    case "fixed-size-list":
      return fields.length === 1 ? listShape(type, paddings[0]!, width) : undefined;
    default: {
      const cells = cellTypeOf(type);
      const paddingOf = (cell: Cell) => (isStoredAsIs(cells, cell) ? 0 : UNFIT);
      return {
        width: bufferLayoutOf(type) === "fixed" ? Math.max(1, new Data(type, 0, 0, 0).stride) : 1,
        paddingOf,
      };
    }
  }
}

function structShape(fields: readonly Padding[], width: number): Shape {
  const paddingOf = (cell: Cell) => {
    if (!Array.isArray(cell) || cell.length !== fields.length) return UNFIT;
    let padding = 0;
    for (let i = 0; i < fields.length; i++) padding += fields[i]!(cell[i]);
    return padding;
  };
  return { width: 1 + width, paddingOf };
}

function listShape(type: DataType, item: Padding, itemWidth: number): Shape {
  const size = DataType.isFixedSizeList(type) ? type.listSize : undefined;
  const itemType = childFields(type)[0]!.type;
  const hasNumbers = !DataType.isBool(itemType) && isNumeric(cellTypeOf(itemType));
  const itemBytes = hasNumbers ? newArray(itemType, 0).BYTES_PER_ELEMENT : 0;
  const paddingOf = (cell: Cell) => {
    if (cell instanceof Uint8Array) {
      const length = cell.length / itemBytes;
      return Number.isInteger(length) && length > 0 && length === (size ?? length) ? 0 : UNFIT;
    }
    if (!Array.isArray(cell) || cell.length !== (size ?? cell.length)) return UNFIT;
    // A column returns such numbers as bytes.
    if (hasNumbers && cell.length > 0 && !cell.includes(null)) return UNFIT;
    let padding = 0;
    for (let i = 0; i < cell.length; i++) padding += item(cell[i]);
    return padding;
  };
  return { width: size ? 1 + size * itemWidth : 1, paddingOf };
}
