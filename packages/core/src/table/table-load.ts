/**
 * An upper bound on the size of a table's columns. Every version of a table must fit into one batch, so the
 * bound is maintained for each. Most rows are plain, and add to one number.
 */
import type { RecordBatch, Schema } from "apache-arrow";
import { type KeptRow, keptRowsOf } from "../row-codec/kept-rows.ts";
import { addLoads, type Load, loadOf, loadOfPlain, roomBeside } from "./capacity.ts";
import type { ChangedRow } from "./changed-row.ts";

export class TableLoad {
  readonly load: Load;
  /** The remaining capacity of each column given `load`. */
  readonly room: number;
  /** The amount that plain rows have added to any column since `load` was measured. */
  readonly plain: number;

  constructor(load: Load, room: number, plain: number) {
    this.load = load;
    this.room = room;
    this.plain = plain;
  }
}

export function tableLoad(schema: Schema, load: Load): TableLoad {
  return new TableLoad(load, roomBeside(schema, load), 0);
}

/** Whether the rows fit into one batch. If not, the bound may be too high. */
export function isWithinLimits({ plain, room }: TableLoad): boolean {
  return plain <= room;
}

/** The load with the rows of a batch. @param rows the same rows in plain form, if available */
export function withBatch(
  before: TableLoad,
  schema: Schema,
  batch: RecordBatch,
  rows = keptRowsOf(batch),
): TableLoad {
  if (before.load.length === 0) return before;
  if (rows === undefined) return withLoad(before, schema, loadOf(batch));
  return withPlain(
    before,
    rows.reduce((sum, row) => sum + loadOfPlain(schema, row), 0),
  );
}

/** The load with a row of a batch. A plain row counts only once it is known not to be written in place. */
export function withBatchRow(before: TableLoad, schema: Schema, { source, row }: ChangedRow): TableLoad {
  return row < 0 ? before : withLoad(before, schema, loadOf(source as RecordBatch, undefined, row));
}

export function withPlainRow(before: TableLoad, schema: Schema, { source, row }: ChangedRow): TableLoad {
  return row < 0 ? withPlain(before, loadOfPlain(schema, source as KeptRow)) : before;
}

function withPlain(before: TableLoad, amount: number): TableLoad {
  if (amount === 0) return before;
  return new TableLoad(before.load, before.room, before.plain + amount);
}

function withLoad({ load, plain }: TableLoad, schema: Schema, added: Load): TableLoad {
  const sum = addLoads(load, added);
  return new TableLoad(sum, roomBeside(schema, sum), plain);
}
