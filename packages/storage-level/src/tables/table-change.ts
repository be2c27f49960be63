/** Decides which changes of a table are logged as cells, and for which the log gets whole chunks. */
import type { RowsMutation } from "@khonsu/core";
import {
  CHUNK_BITS,
  CHUNK_ROWS,
  type RowChange,
  rowsOfTable,
  Table,
  type TableMutation,
  TableView,
} from "@khonsu/core/internal";
import type { ChangedRowIds } from "@khonsu/core/values";
import type { TableState } from "../images/stored-image.ts";
import type { LogEntry } from "./log-record.ts";

/** The changes of a group of commits in one table. */
export interface TableChange {
  /** In commit order. Undefined if the whole table is new. */
  readonly mutations: RowsMutation[] | undefined;
  /** The last one, whose table is that after the group. */
  last: RowsMutation;
}

export interface WritePlan {
  readonly entries: readonly LogEntry[];
  /** The numbers of the chunks with changes that are not among the entries. */
  readonly chunks: ReadonlySet<number>;
  /** The number of those changes. */
  readonly changedRows: number;
}

/** Writing chunks costs less than logging a commit that changes one in this many of their rows. */
const DENSE_SHARE = 8;
/** Fewer changes are always logged. */
const DENSE_CHANGES_MIN = 64;

export function planWrite(mutations: readonly RowsMutation[]): WritePlan {
  const entries: LogEntry[] = [];
  const chunks = new Set<number>();
  let changedRows = 0;
  for (const mutation of mutations) {
    const { places } = mutation.table;
    const rowIds = mutation.changes!;
    const count = rowIds.changed.length + places - rowIds.addedFrom;
    const isDense =
      count >= DENSE_CHANGES_MIN && count * DENSE_SHARE >= idsIn(chunksOf(rowIds, places), places);
    const changes = isDense
      ? undefined
      : ((mutation as Partial<TableMutation>).rowChanges?.() ?? changesIn(viewOf(mutation), rowIds));
    if (changes === undefined) {
      for (const number of chunksOf(rowIds, places)) chunks.add(number);
      changedRows += count;
    } else if (changes.length > 0) entries.push({ addedFrom: rowIds.addedFrom, changes });
  }
  return { entries, chunks, changedRows };
}

/** @param end the next row id */
function chunksOf({ changed, addedFrom }: ChangedRowIds, end: number): Set<number> {
  const numbers = new Set<number>();
  for (const rowId of changed) numbers.add(rowId >>> CHUNK_BITS);
  for (let rowId = addedFrom; rowId < end; rowId += CHUNK_ROWS - (rowId % CHUNK_ROWS))
    numbers.add(rowId >>> CHUNK_BITS);
  return numbers;
}

function idsIn(chunks: ReadonlySet<number>, end: number): number {
  return chunks.values().reduce((sum, number) => sum + Math.min(CHUNK_ROWS, end - number * CHUNK_ROWS), 0);
}

/** The changes of a commit that has no record, as whole rows. Undefined if they cannot be logged. */
function changesIn(
  view: TableView | undefined,
  { changed, addedFrom }: ChangedRowIds,
): RowChange[] | undefined {
  if (view === undefined) return undefined;
  const rows = view.rows();
  const changes = changed.map((rowId): RowChange => {
    return { rowId, cells: rows.has(rowId) ? rows.row(rowId) : undefined, key: undefined };
  });
  for (let rowId = addedFrom; rowId < view.places; rowId++) {
    // The inserts of an entry have consecutive ids.
    if (!rows.has(rowId)) return undefined;
    changes.push({ rowId: -1, cells: rows.row(rowId), key: undefined });
  }
  return changes;
}

/** Undefined for a mutation from another copy of `@khonsu/core`, or from a program. */
function viewOf(mutation: RowsMutation): TableView | undefined {
  const view = (mutation as Partial<TableMutation>).view ?? mutation.table;
  return view instanceof TableView ? view : undefined;
}

/** The store's own table. Undefined as for `viewOf`. */
export function sourceOf(mutation: RowsMutation): Table | undefined {
  const { source } = mutation as Partial<TableMutation>;
  return source instanceof Table ? source : undefined;
}

/**
 * The table after a mutation, which the caller must read at once.
 *
 * @param timestamp that of its commit
 * @param chunks the only ones that the caller needs. Default: all.
 */
export function stateAfter(
  mutation: RowsMutation,
  timestamp: number,
  chunks?: ReadonlySet<number>,
): TableState {
  const table = sourceOf(mutation);
  // A storage in front of this one may have passed the commit on after later ones were made.
  if (table !== undefined && table.timestamp <= timestamp) return { rows: table.rows, table };
  return { rows: viewOf(mutation)?.rows() ?? rowsOfTable(mutation.table, chunks), table: undefined };
}
