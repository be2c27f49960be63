/**
 * Reads a range of an index as one transaction sees it. The indexes give the rows that are unchanged since
 * its snapshot. The undo log gives the old versions of the others, and its buffer its own changes (TB-9).
 */

import type { CellRow } from "../cells/cell.ts";
import type { RowKey } from "../row-codec/row-key.ts";
import { FIRST, type IndexQuery, type IndexRange, LAST, rangeRead } from "../table/index-range.ts";
import { comparePrefixes } from "../table/sort-value.ts";
import type { RowIndex } from "./indexes/row-index.ts";
import { OwnEntries } from "./own-entries.ts";
import type { RowBuffer } from "./row-buffer.ts";
import { entryOf, type Found, rowKeyOf, type TableReader } from "./table-reader.ts";
import type { UndoRecord } from "./undo/undo-record.ts";

/**
 * The rows of a query in order.
 *
 * @param index the number of its index
 * @param key the result of `RowIndex.exactKeyOf`
 */
export function selectRows(
  reader: TableReader,
  index: number,
  query: IndexQuery,
  key: RowKey | null,
): Found[] {
  const { table, snapshot, buffer } = reader;
  if (query.limit === 0) return [];
  const isOutdated = table.log.lastChange > snapshot;
  const isChanged = isOutdated || buffer !== undefined;
  let found: Found[];
  if (key === null) {
    // Looking up each row among the transaction's own costs more than reading it.
    const hiding = buffer !== undefined && OwnEntries.hideAny(reader, index, query) ? buffer : undefined;
    found = scanIndex(reader, table.indexes[index]!, query, hiding, isOutdated || hiding !== undefined);
  } else {
    const rowId = table.indexes[index]!.find(key);
    found = rowId >= 0 && (!isChanged || isVisible(reader, buffer, rowId)) ? [rowId] : [];
  }
  return isChanged ? withChangedRows(reader, index, query, found) : found;
}

/** After this many hidden entries in a row, a scan looks for a way to skip more. */
const HIDDEN_RUN_MIN = 16;

/** @param hiding the buffer, if it may hide rows of the range */
function scanIndex(
  reader: TableReader,
  index: RowIndex,
  query: IndexQuery,
  hiding: RowBuffer | undefined,
  isChanged: boolean,
): Found[] {
  const { limit, isReverse } = query;
  const found: Found[] = [];
  let range: IndexRange = query;
  let hidden = 0;
  let firstHidden = -1;
  let lastHidden = -1;
  const visit = (rowId: number): boolean => {
    if (!isChanged || isVisible(reader, hiding, rowId)) {
      hidden = 0;
      return found.push(rowId) < limit;
    }
    // Rows without a key have equal entries, so they cannot bound a run.
    if (reader.table.primary.rowKeyAt(rowId) === null) {
      hidden = 0;
      return true;
    }
    if (hidden++ === 0) firstHidden = rowId;
    lastHidden = rowId;
    return hidden % HIDDEN_RUN_MIN > 0;
  };
  for (;;) {
    const before = lastHidden;
    index.scan(range, isReverse, visit);
    if (hidden === 0 || hidden % HIDDEN_RUN_MIN > 0 || lastHidden === before) return found;
    const [first, last] = [index.entryAt(firstHidden), index.entryAt(lastHidden)];
    const runs = reader.hiddenRunsOf(index);
    runs.revealUndone(reader.table.primary, index);
    const run = isReverse ? runs.add(last, first) : runs.add(first, last);
    range = isReverse
      ? { ...range, high: { values: run.low, isAfter: false } }
      : { ...range, low: { values: run.high, isAfter: true } };
  }
}

function isVisible({ table, snapshot }: TableReader, buffer: RowBuffer | undefined, rowId: number): boolean {
  if (buffer === undefined && !table.log.mayHaveChanged(rowId, snapshot)) return true;
  const key = table.primary.rowKeyAt(rowId);
  // A row without a key never changes.
  if (key === null) return rowId < (table.log.stampAfter(snapshot)?.nextRowIdBefore ?? table.rows.nextRowId);
  return table.log.newestAfter(key, snapshot) === undefined && buffer?.find(key) === undefined;
}

function withChangedRows(reader: TableReader, index: number, query: IndexQuery, unchanged: Found[]): Found[] {
  const { table, snapshot, buffer } = reader;
  const { limit, isReverse } = query;
  const range =
    unchanged.length < limit ? query : rangeRead(query, entryOf(table, index, unchanged[limit - 1]!));
  const others: CellRow[] = [];
  const visit = (record: UndoRecord, isInOrder = true): boolean => {
    if (record.isFirstAfter(snapshot) && buffer?.find(record.rowKey!) === undefined)
      others.push(table.rowAt(record.rowKey!, snapshot) as CellRow);
    return !isInOrder || others.length < limit;
  };
  const changed = table.log.changedEntries(index, snapshot);
  if (changed === undefined) table.log.scan(index, range, "before", snapshot, isReverse, visit);
  else changed.old.scan(range, isReverse, visit);
  return merged(reader, index, query, range, unchanged, others);
}

/**
 * The result of a query, given the committed rows that it selects if its limit is raised by the number of the
 * buffered rows. The reader's table may be empty, unless these lack cells.
 */
export function withOwnRows(
  reader: Omit<TableReader, "hiddenRunsOf">,
  index: number,
  query: IndexQuery,
  committed: readonly CellRow[],
): CellRow[] {
  const { table, buffer } = reader;
  const unchanged = committed.filter((cells) => buffer!.find(rowKeyOf(table, cells)!) === undefined);
  return merged(reader as TableReader, index, query, query, unchanged.slice(0, query.limit), []) as CellRow[];
}

/** The first rows among `unchanged`, which are in order, `others`, and the buffered rows in `range`. */
function merged(
  reader: TableReader,
  index: number,
  { limit, isReverse }: IndexQuery,
  range: IndexRange,
  unchanged: Found[],
  others: readonly CellRow[],
): Found[] {
  const { table, buffer } = reader;
  const own = buffer === undefined ? [] : OwnEntries.select(reader, index, range, isReverse, limit);
  if (others.length + own.length === 0) return unchanged;
  const sorted = [...unchanged, ...others, ...own].map((row) => ({ row, entry: entryOf(table, index, row) }));
  sorted.sort((a, b) => comparePrefixes(a.entry, b.entry) * (isReverse ? -1 : 1));
  return sorted.slice(0, limit).map(({ row }) => row);
}

export function countInRange(reader: TableReader, index: number, range: IndexRange): number {
  const count = countCommitted(reader, index, range);
  return reader.buffer === undefined ? count : count + OwnEntries.countChange(reader, index, range);
}

function countCommitted({ table, snapshot }: TableReader, index: number, range: IndexRange): number {
  if (range.low === FIRST && range.high === LAST)
    return table.log.stampAfter(snapshot)?.numRowsBefore ?? table.numRows;
  let count = table.indexes[index]!.count(range);
  const changed = table.log.changedEntries(index, snapshot);
  if (changed !== undefined) return count - changed.newest.count(range) + changed.old.count(range);
  const counting = (change: number, applies: (record: UndoRecord) => boolean) => (record: UndoRecord) => {
    if (applies(record)) count += change;
    return true;
  };
  table.log.scan(
    index,
    range,
    "after",
    snapshot,
    false,
    counting(-1, ({ isNewest }) => isNewest),
  );
  table.log.scan(
    index,
    range,
    "before",
    snapshot,
    false,
    counting(1, (record) => record.isFirstAfter(snapshot)),
  );
  return count;
}
