/**
 * The value of a key. After a write it is the caller's batch itself, without an allocation. Once rows are
 * added at the end it is a `ChunkedValue`, and once they are merged in by key it is a table of `Rows`. The
 * functions here accept all three.
 */

import { type RecordBatch, Table } from "@khonsu/core/apache-arrow";
import {
  appendChunk,
  appendedChunks,
  assertUnique,
  CHUNK_ROWS,
  ChunkedValue,
  fitsOffsets,
  type KeyColumns,
  pushRange,
} from "@khonsu/core/internal";
import { finish, keyNameAfter, type Steps } from "@khonsu/core/tables";
import {
  addSizeBounds,
  assertSchemaFits,
  gatherRows,
  hasDictionaries,
  keyColumnIndex,
  type RowRange,
  retypeBatch,
  type SizeBounds,
  sizeBoundsOf,
  withUsedValues,
} from "@khonsu/core/values";
import { Rows } from "./rows.ts";

export type StoredValue = RecordBatch | ChunkedValue | Rows;

/** A multiple of a table's chunk, so that row ids equal positions. */
const COMBINED_ROWS = 8 * CHUNK_ROWS;

const tablesOfChunks = new WeakMap<ChunkedValue, Rows>();

/** All rows in one batch; combined at the first call and cached. @internal */
export function toBatch(value: StoredValue): RecordBatch {
  if (value instanceof ChunkedValue) return value.toBatch(tablesOfChunks.get(value));
  return value instanceof Rows ? value.toBatch() : value;
}

/** All rows as a table. Only parts changed by key since the last call are copied. @internal */
export function toTable(value: StoredValue): Table {
  const chunks = chunksOf(value);
  return new Table(hasDictionaries(value.schema) ? chunks[0]!.schema : value.schema, [...chunks]);
}

/** The chunks in order, at least one. @internal */
export function chunksOf(value: StoredValue): readonly RecordBatch[] {
  if (value instanceof Rows) return value.batches();
  return value instanceof ChunkedValue ? value.chunks() : [value];
}

/** @internal */
export function rowCount(value: StoredValue): number {
  return value.numRows;
}

/**
 * The value with rows added: merged by the key column if one is given, otherwise at the end. Without a value
 * the rows become the value, after a check that no two of them have the same key.
 *
 * With a key column a row replaces the row of the value that has the same key. The other rows follow at the
 * end, in their order. Rows with a null key are always added. The first merge by a column reads all its keys.
 *
 * @param value undefined if the key is absent
 * @param rows a batch from `toRecordBatch`
 * @param keyColumn the name of the key column; undefined to add all rows at the end
 * @param key the key of the value, for messages
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the rows do not fit (see `assertRowsFit`)
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING` if the value or the rows lack the column
 * @throws KhonsuError `KHONSU_KEY_COLUMN_DUPLICATE` if two rows of the value, or two of the new rows, have
 * the same key
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if the value would no longer fit into one batch, or if the
 *   key column's type has no equality (lists, structs, maps, unions)
 * @internal
 */
export function appendRows(
  value: StoredValue | undefined,
  rows: RecordBatch,
  keyColumn: string | undefined,
  key: string,
): StoredValue {
  if (value === undefined) {
    if (keyColumn !== undefined) {
      if (rows.numRows > 1) assertUnique(rows, keyColumn, key);
      else keyColumnIndex(rows.schema, keyColumn, key);
    }
    return rows;
  }
  if (keyColumn !== undefined) return tableToUpsert(value, rows, keyColumn, key).upsert(rows, key);
  return value instanceof Rows ? value.append(rows, key) : appendChunk(value, rows, key);
}

/**
 * The result of `appendRows` with a key column, in one new batch. Equal rows produce equal buffers,
 * regardless of earlier reads and caches.
 *
 * @throws KhonsuError as `appendRows`
 * @internal
 */
export function mergeToBatch(
  value: StoredValue,
  rows: RecordBatch,
  keyColumn: string,
  key: string,
): RecordBatch {
  const chunks = chunksOf(value);
  const column = keyColumns(value, rows, keyColumn, key);
  assertSchemaFits(value.schema, rows.schema, key);
  const keys = assertUnique(rows, keyColumn, key);
  // In a table over one batch, row ids equal positions.
  const table = Rows.over(toBatch(value), column);
  const matches = keys.map((each) => (each === null ? -1 : table.find(each, key)));
  const [model] = chunks;
  return gatherRows(model!, [...chunks, retypeBatch(rows, model!)], mergeRanges(chunks, matches));
}

/**
 * Whether the value would still fit into one batch after adding all rows of `added`, which have the same
 * columns. The result depends on the rows alone, not on how the value stores them.
 *
 * @param added is called only if the columns have limits
 * @internal
 */
export function hasRoomFor(value: StoredValue, added: () => readonly RecordBatch[]): boolean {
  const bound = value instanceof ChunkedValue || value instanceof Rows ? value.load : sizeBoundsOf(value);
  if (bound.length === 0) return true;
  const loads = added().map((batch) => sizeBoundsOf(batch));
  const fitsWith = (load: SizeBounds): boolean =>
    fitsOffsets(value.schema, loads.reduce(addSizeBounds, load));
  return fitsWith(bound) || fitsWith(sizeBoundsOf(withUsedValues(toBatch(value))));
}

/** The value as a table by a key column: the same one each time. */
export function tableOver(value: StoredValue, column: KeyColumns): Rows {
  if (value instanceof Rows && value.column === column) return value;
  if (!isCombinedInSteps(value)) return Rows.over(toBatch(value), column);
  if (tablesOfChunks.get(value)?.column !== column) {
    finish(value.combining(COMBINED_ROWS));
    tablesOfChunks.set(value, Rows.overAll(value.chunks(), column, ""));
  }
  return tablesOfChunks.get(value)!;
}

/** Makes in steps the copy of a large value that `tableOver` would make at once. @internal */
export function* combiningForTable(value: StoredValue | undefined): Steps<void> {
  if (isCopiedForTable(value)) yield* value.combining(COMBINED_ROWS);
}

/** Whether the value is large, and `tableOver` has yet to copy it. @internal */
export function isCopiedForTable(value: StoredValue | undefined): value is ChunkedValue {
  return isCombinedInSteps(value) && !tablesOfChunks.has(value);
}

function isCombinedInSteps(value: StoredValue | undefined): value is ChunkedValue {
  if (!(value instanceof ChunkedValue) || hasDictionaries(value.schema)) return false;
  return tablesOfChunks.has(value) || (value.numRows > COMBINED_ROWS && value.chunks().length > 1);
}

/**
 * As `tableOver`, by the name of the key column.
 *
 * @throws KhonsuError as `keyColumnIndex`
 * @internal
 */
export function tableBy(value: StoredValue, keyColumn: string, key: string): Rows {
  if (value instanceof Rows && value.keyColumn === keyColumn) return value;
  const rows = tableOver(value, keyColumnIndex(value.schema, keyColumn, key));
  return rows === value ? rows : rows.keyedAs(keyColumn);
}

/** As `tableBy`, with the name that its key has after a change by `keyColumn`. */
export function tableToChange(value: StoredValue, keyColumn: string, key: string): Rows {
  const table = tableBy(value, keyColumn, key);
  return table === value ? table.keyedAs(keyNameAfter(table.keyColumn, keyColumn)) : table;
}

/** As `tableToChange`, by a column that the rows must have too. */
export function tableToUpsert(value: StoredValue, rows: RecordBatch, keyColumn: string, key: string): Rows {
  keyColumns(value, rows, keyColumn, key);
  return tableToChange(value, keyColumn, key);
}

/** The position of the key column, which the value and the rows must have. */
export function keyColumns(
  value: StoredValue,
  rows: RecordBatch,
  keyColumn: string,
  key: string,
): KeyColumns {
  const column = keyColumnIndex(value.schema, keyColumn, key);
  if (rows.schema !== value.schema) keyColumnIndex(rows.schema, keyColumn, key);
  return column;
}

/**
 * The rows of `value` after those of `base` if `value` derives from `base` by appending rows; otherwise
 * undefined.
 * @internal
 */
export function chunksAddedTo(base: StoredValue, value: StoredValue): readonly RecordBatch[] | undefined {
  if (value instanceof Rows) return value.addedTo(tableOver(base, value.column));
  return base instanceof Rows ? undefined : appendedChunks(base, value);
}

/**
 * The rows of the chunks, in which incoming rows replace those that they match, and then the other incoming
 * rows.
 *
 * @param matches for each incoming row the position of the row that it replaces, or -1
 */
function mergeRanges(chunks: readonly RecordBatch[], matches: readonly number[]): readonly RowRange[] {
  const incoming = chunks.length;
  const replacements = Array.from(matches, (position, row) => ({ position, row }))
    .filter(({ position }) => position >= 0)
    .sort((a, b) => a.position - b.position);
  const ranges: RowRange[] = [];
  let next = 0;
  let start = 0;
  for (const [source, { numRows }] of chunks.entries()) {
    let at = 0;
    for (; next < replacements.length && replacements[next]!.position < start + numRows; next++) {
      const { position, row } = replacements[next]!;
      pushRange(ranges, source, at, position - start - at);
      pushRange(ranges, incoming, row, 1);
      at = position - start + 1;
    }
    pushRange(ranges, source, at, numRows - at);
    start += numRows;
  }
  for (const [row, position] of matches.entries()) if (position < 0) pushRange(ranges, incoming, row, 1);
  return ranges;
}
