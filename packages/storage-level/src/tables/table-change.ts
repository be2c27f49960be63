/** Decides which changes of a table go to its log, and for which the chunks are written at once. */
import type { RowsMutation } from "@khonsu/core";
import { type RowChange, type TableMutation, TableView } from "@khonsu/core/internal";
import type { ChangedRowIds, RowTable } from "@khonsu/core/values";
import type { LogEntry } from "./log-record.ts";

/** The changes of a group of commits in one table. */
export interface TableChange {
  /** In commit order. Undefined if the whole table is new. */
  readonly mutations: RowsMutation[] | undefined;
  /** The table after the group. */
  table: RowTable;
}

export interface WritePlan {
  readonly entries: readonly LogEntry[];
  /** The numbers of the chunks with changes that are not among the entries. */
  readonly chunks: ReadonlySet<number>;
}

/** Writing chunks costs less than logging a commit that changes one in this many of their rows. */
const DENSE_SHARE = 8;
/** Fewer changes are always logged. */
const DENSE_CHANGES_MIN = 64;

export function planWrite(mutations: readonly RowsMutation[], chunkRows: number): WritePlan {
  const entries: LogEntry[] = [];
  const chunks = new Set<number>();
  for (const mutation of mutations) {
    const { table } = mutation;
    const rowIds = mutation.changes!;
    const changes = isDense(rowIds, table, chunkRows)
      ? undefined
      : ((mutation as Partial<TableMutation>).rowChanges?.() ?? changesIn(table, rowIds));
    if (changes === undefined) for (const number of chunksOf(rowIds, table, chunkRows)) chunks.add(number);
    else if (changes.length > 0) entries.push({ addedFrom: rowIds.addedFrom, changes });
  }
  return { entries, chunks };
}

function isDense(rowIds: ChangedRowIds, table: RowTable, chunkRows: number): boolean {
  const count = rowIds.changed.length + table.places - rowIds.addedFrom;
  if (count < DENSE_CHANGES_MIN) return false;
  return count * DENSE_SHARE >= chunksOf(rowIds, table, chunkRows).size * chunkRows;
}

function chunksOf(
  { changed, addedFrom }: ChangedRowIds,
  { places: end }: RowTable,
  size: number,
): Set<number> {
  const numbers = new Set<number>();
  for (const rowId of changed) numbers.add(Math.floor(rowId / size));
  for (let rowId = addedFrom; rowId < end; rowId += size - (rowId % size))
    numbers.add(Math.floor(rowId / size));
  return numbers;
}

/** The changes of a commit that has no record, as whole rows. Undefined if they cannot be logged. */
function changesIn(table: RowTable, { changed, addedFrom }: ChangedRowIds): RowChange[] | undefined {
  if (!(table instanceof TableView)) return undefined;
  const rows = table.rows();
  const changes = changed.map((rowId): RowChange => {
    return { rowId, cells: rows.has(rowId) ? rows.row(rowId) : undefined, key: undefined };
  });
  for (let rowId = addedFrom; rowId < table.places; rowId++) {
    // The inserts of an entry have consecutive ids.
    if (!rows.has(rowId)) return undefined;
    changes.push({ rowId: -1, cells: rows.row(rowId), key: undefined });
  }
  return changes;
}
