/**
 * Writes the JavaScript values of one column to new buffers, and reads them back. It goes by way of cells,
 * except for the common flat types, which `flat-loops.ts` copies directly.
 */
import { type Data, DataType, type Dictionary, type Field } from "apache-arrow";
import { BN } from "apache-arrow/util/bn";
import { isNullAt } from "../arrow/bitmap.ts";
import { bitsOf, dictionaryColumn, isPresent } from "../arrow/build-column.ts";
import { checkType } from "../arrow/checks/check-type.ts";
import { indexTypeFor, withDictionaryTypes } from "../arrow/dictionaries/index-types.ts";
import { gatherColumn } from "../arrow/gather.ts";
import { bufferLayoutOf, someType } from "../arrow/layout.ts";
import { makeColumn } from "../arrow/make-batch.ts";
import { wholeRanges } from "../arrow/ranges.ts";
import type { Cell } from "../cells/cell.ts";
import { cellTypeOf } from "../cells/cell-types.ts";
import { type CellValues, cellValuesOf } from "../cells/cell-values.ts";
import { type FlatLoops, flatLoopsOf } from "./flat-loops.ts";

export interface ColumnCodec {
  /** Whether the size of its values differs from row to row. */
  readonly isVariable: boolean;
  /**
   * The value that `read` would return after writing.
   *
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if the column cannot hold the value
   */
  keep(value: unknown): unknown;
  /** The column that holds `values`; null or undefined is null. */
  write(values: readonly unknown[]): Data;
  /** The value of a row, or null. */
  read(column: Data, row: number): unknown;
  /** Whether writing a value that was read reproduces the same bits. */
  isExact(value: unknown): boolean;
}

const EMPTY = new Uint8Array(0);

/** @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` for a type that Arrow does not have */
export function columnCodec(field: Field): ColumnCodec {
  checkType(field.type);
  const values = cellValuesOf(field, { borrows: true });
  const loops = flatLoopsOf(field.type, values.present);
  const layout = bufferLayoutOf(field.type);
  return {
    isVariable: layout !== "fixed" && layout !== "bits",
    isExact: values.isExact,
    ...(loops === undefined ? byCells(field, values) : byLoops(field, values, loops)),
  };
}

type Transfers = Pick<ColumnCodec, "keep" | "write" | "read">;

function byCells(field: Field, { toCell, toValue: toPlain }: CellValues): Transfers {
  const { type } = field;
  // A decimal gets the methods that it has in apache-arrow's vectors, such as `toString`.
  const toDecimal = (cell: Cell): unknown =>
    cell === null ? null : BN.decimal(toPlain(cell) as Uint32Array);
  const toValue = DataType.isDecimal(type) ? toDecimal : toPlain;
  const cells = cellTypeOf(type);
  const cellAt = cells.borrow ?? cells.read;
  const isFlatDictionary = cells.storage === "dictionary" && !DataType.isDictionary(type.dictionary);
  const hasDictionary = someType(type, DataType.isDictionary);
  return {
    keep: (value) => toValue(toCell(value)),
    write: (values) => {
      // `map` would keep the holes of a sparse array, which are null rows.
      const all = Array.from(values, (value) => toCell(value));
      if (isFlatDictionary) return withDistinctEntries(field, all);
      const column = cells.build(all);
      return hasDictionary ? gatherColumn(type, [column], wholeRanges([column]), "only-used") : column;
    },
    read: (column, row) => toValue(cellAt(column, row)),
  };
}

/** A dictionary column in its final form, for a fraction of what `gatherColumn` costs with few rows. */
function withDistinctEntries(field: Field<Dictionary>, cells: readonly Cell[]): Data {
  const known = new Map<Cell, number>();
  const positions = cells.map((cell) => {
    if (cell === null) return null;
    if (!known.has(cell)) known.set(cell, known.size);
    return known.get(cell)!;
  });
  const entries = cellTypeOf(field.type.dictionary).build([...known.keys()]);
  const { type } = withDictionaryTypes(field, indexTypeFor(field.type.indices, known.size), entries.type);
  return dictionaryColumn(type, positions, entries);
}

function byLoops({ type, nullable }: Field, { refusal }: CellValues, loops: FlatLoops): Transfers {
  return {
    keep: (value) => {
      const kept = isPresent(value) ? loops.keep(value) : nullable ? null : undefined;
      if (kept === undefined) throw refusal(value);
      return kept;
    },
    write: (given) => {
      let nulls = 0;
      for (const value of given) {
        const isNull = !isPresent(value);
        if (isNull ? !nullable : !loops.accepts(value)) throw refusal(value);
        if (isNull) nulls++;
      }
      const [offsets, values] = loops.fill(nulls === 0 ? given : given.map((value) => value ?? undefined));
      const bitmap = nulls === 0 ? EMPTY : bitsOf(given, isPresent);
      return makeColumn(type, given.length, nulls, [offsets, values, bitmap]);
    },
    read: (column, row) => (isNullAt(column, row) ? null : loops.read(column, row)),
  };
}

/** The codec of a binary column returns views of the column, which a caller must not be able to change. */
export function owned(value: unknown): unknown {
  // `Buffer.prototype.slice` does not copy.
  return ArrayBuffer.isView(value) ? Uint8Array.prototype.slice.call(value) : value;
}
