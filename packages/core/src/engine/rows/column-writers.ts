/**
 * Writes the cells of one row to the columns of its chunk. A loop sees another kind of column in each
 * iteration, so V8 has to look up each method. Once a schema has had enough writes, the loops are compiled
 * with a statement for each column. Those only call the column, and leave anything unusual to the same steps.
 */
import type { Schema } from "apache-arrow";
import { memoize } from "../../arrow/memoize.ts";
import { sharedSchemaOf } from "../../arrow/schema.ts";
import type { Cell, Cells } from "../../cells/cell.ts";
import { type CellType, cellTypeOf, isNumeric } from "../../cells/cell-types.ts";
import { COMPILED_FROM_ROWS, compileForEach } from "../../row-codec/row-makers.ts";
import type { Chunk } from "./chunk.ts";
import type { OldCells } from "./column.ts";

/** The row that an update changes, and where its old cells go. */
export interface Update {
  readonly rows: { changed(position: number): void };
  readonly chunk: Chunk;
  readonly slot: number;
  readonly rowId: number;
  readonly history: OldCells & { readonly isFull: boolean };
  /** Gets the old cells that change, if an open snapshot needs them. */
  readonly before: (Cell | undefined)[] | undefined;
  /** Becomes true once the history has a cell of the row. */
  isSaved: boolean;
}

type Fill = (chunk: Chunk, slot: number, cells: Cells) => void;
type Replace = (update: Update, cells: Cells) => void;

export class ColumnWriters {
  /** Fills a new slot. Missing cells become null. */
  fill: Fill = (chunk, slot, cells) => {
    this.#count();
    for (let i = 0; i < chunk.columns.length; i++) chunk.set(i, slot, cells[i] ?? null);
  };

  /** Saves the old cells, and writes those that are given. */
  replace: Replace = (update, cells) => {
    this.#count();
    for (let i = 0; i < cells.length; i++) if (cells[i] !== undefined) replaceCell(update, i, cells[i]!);
  };

  readonly #types: readonly CellType[];
  #writesUntilCompiled = COMPILED_FROM_ROWS;

  constructor({ fields }: Schema) {
    this.#types = fields.map(({ type }) => cellTypeOf(type));
  }

  #count(): void {
    if (this.#writesUntilCompiled === 0 || --this.#writesUntilCompiled > 0) return;
    this.fill = compileFill(this.#types) ?? this.fill;
    this.replace = compileReplace(this.#types) ?? this.replace;
  }
}

const writersOfShared = memoize((schema: Schema) => new ColumnWriters(schema));

export const writersOf = (ofTable: Schema): ColumnWriters => writersOfShared(sharedSchemaOf(ofTable));

function replaceCell(update: Update, position: number, cell: Cell): void {
  const { chunk, slot, history, before } = update;
  const column = chunk.columns[position]!;
  // A shared column is copied only if the cell changes, and a large commit keeps only such cells.
  if (before === undefined && !column.isShared) {
    if (history.isFull && isComparable(cell) && isUnchanged(column.get(slot), cell)) return;
    column.replace(slot, cell, history, update.rowId, position);
    update.rows.changed(position);
    update.isSaved = true;
  } else if (saves(update, position, column.get(slot), cell)) chunk.set(position, slot, cell);
}

/** Returns false if the cell stays as it is. Otherwise the caller writes it. */
function saves(update: Update, position: number, old: Cell, cell: Cell): boolean {
  if (isUnchanged(old, cell)) return false;
  update.history.addCell(update.rowId, position, old);
  if (update.before !== undefined) update.before[position] = old;
  update.rows.changed(position);
  update.isSaved = true;
  return true;
}

/** Decoding a nested cell would cost more than keeping it. */
function isComparable(cell: Cell): boolean {
  return cell === null || typeof cell !== "object";
}

/** Zero may change its sign. */
function isUnchanged(old: Cell, cell: Cell): boolean {
  return old === cell && (old !== 0 || Object.is(old, cell));
}

function compileFill(types: readonly CellType[]): Fill | undefined {
  return compileForEach<Fill>(
    "chunk, slot, cells",
    "const { columns } = chunk; let column;",
    types.map(
      (_, i) =>
        `if ((column = columns[${i}]).isShared) chunk.set(${i}, slot, cells[${i}] ?? null);
        else column.set(slot, cells[${i}] ?? null);`,
    ),
  );
}

/** The old cell of a column with a heap is made only for a snapshot. The history takes its bytes. */
function compileReplace(types: readonly CellType[]): Replace | undefined {
  const needsOld = (type: CellType) => isNumeric(type) || type.storage === "dictionary";
  return compileForEach<Replace>(
    "update, cells",
    "const { slot, chunk: { columns } } = update; let cell, column;",
    types.map(
      (type, i) =>
        `if ((cell = cells[${i}]) !== undefined) {
          column = columns[${i}];
          if (column.isShared${needsOld(type) ? "" : " || update.before === undefined"}) replaceCell(update, ${i}, cell);
          else if (saves(update, ${i}, column.get(slot), cell)) column.set(slot, cell);
        }`,
    ),
    { replaceCell, saves },
  );
}
