/** Builds the rows of a table from what a storage has kept, with the ids by which changes name them. */
import type { RecordBatch } from "apache-arrow";
import { ownSchema } from "../arrow/adopt-type.ts";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { concatWidening } from "../arrow/concat.ts";
import { ownBatch, retypeBatch } from "../arrow/retype.ts";
import type { RowTable, TableChunk } from "../table/row-table.ts";
import { storedDefinition, storedKeyName } from "../table/stored-names.ts";
import { declaredTable } from "./draft.ts";
import { CHUNK_BITS, CHUNK_ROWS } from "./rows/chunk.ts";
import { RowStore } from "./rows/row-store.ts";
import { Table } from "./table.ts";
import { TableView } from "./table-view.ts";

export interface StoredChunks {
  /** Rows with the ids 0, 1, 2 and so on. */
  readonly segments: readonly RecordBatch[];
  /** The id of the first row of each segment, if there are gaps between them. */
  readonly firsts?: readonly number[];
  /** They replace the rows of the segments that have their ids. */
  readonly chunks: readonly TableChunk[];
  readonly chunkPlaces: number;
}

/** Rows within one chunk of a `RowStore`. */
interface Run {
  readonly first: number;
  readonly rows: RecordBatch;
  /** As in `TableChunk`, relative to `first`. */
  readonly missing: readonly number[];
}

/** @param model has the schema */
export function restoreRows(model: RecordBatch, stored: StoredChunks): RowStore {
  const { segments, chunks, chunkPlaces } = stored;
  const isOneBatch = chunks.length === 0 && segments.length === 1 && (stored.firsts?.[0] ?? 0) === 0;
  if (isOneBatch) return RowStore.over(segments[0]!);
  const rows = new RowStore(model);
  rows.ordered = rows.orderedWith([...segments, ...chunks.map((chunk) => chunk.rows)]);
  const runs = [
    ...runsOfSegments(stored),
    ...chunks.map(({ number, rows, missing }) => ({ first: number * chunkPlaces, rows, missing })),
  ];
  const filled = runs.filter((run) => hasRows(run.rows)).sort((a, b) => a.first - b.first);
  for (let start = 0, end = 0; start < filled.length; start = end) {
    const number = filled[start]!.first >>> CHUNK_BITS;
    while (end < filled.length && filled[end]!.first >>> CHUNK_BITS === number) end++;
    appendRuns(rows, filled.slice(start, end));
  }
  rows.nextRowId = Math.max(
    rows.nextRowId,
    segments.reduce((sum, { numRows }) => sum + numRows, 0),
  );
  return rows;
}

/**
 * Joins stored chunks as they are read into those of a `RowStore`, which `restoreRows` then takes without a
 * copy. A caller who kept all of them until then would have the table in memory twice.
 */
export class ChunkJoiner {
  readonly #idsPerChunk: number;
  #joined: TableChunk[] = [];
  /** Consecutive chunks within one chunk of a `RowStore`. */
  #run: TableChunk[] = [];

  constructor(idsPerChunk: number) {
    this.#idsPerChunk = idsPerChunk;
  }

  /** The numbers must ascend. */
  add(chunk: TableChunk): void {
    if (this.#run.at(-1)?.number !== chunk.number - 1) this.#join();
    this.#run.push(chunk);
    if (((chunk.number + 1) * this.#idsPerChunk) % CHUNK_ROWS === 0) this.#join();
  }

  /** The first chunk of a run has all of its rows. The others stay without rows, to replace segments. */
  take(): TableChunk[] {
    this.#join();
    const joined = this.#joined;
    this.#joined = [];
    return joined;
  }

  #join(): void {
    const run = this.#run;
    this.#run = [];
    if (run.length < 2) {
      this.#joined.push(...run);
      return;
    }
    const missing: number[] = [];
    let end = 0;
    for (const [i, chunk] of run.entries()) {
      if (!hasRows(chunk.rows)) continue;
      const first = i * this.#idsPerChunk;
      while (end < first) missing.push(end++);
      for (const offset of chunk.missing) missing.push(first + offset);
      end = first + chunk.rows.numRows + chunk.missing.length;
    }
    const rows = concatWidening(run.map((chunk) => chunk.rows));
    const none = rows.slice(0, 0);
    this.#joined.push({ number: run[0]!.number, rows, missing });
    for (const { number } of run.slice(1)) this.#joined.push({ number, rows: none, missing: [] });
  }
}

/**
 * The rows of any table, which the caller may change.
 *
 * @param wanted the numbers of those chunks of the result that the caller needs. Default: all.
 */
export function rowsOfTable(table: RowTable, wanted?: ReadonlySet<number>): RowStore {
  if (table instanceof TableView) return table.rows().copy();
  const { places, chunkPlaces } = table;
  const chunks = Array.from({ length: Math.ceil(places / chunkPlaces) }, (_, number) => number)
    .filter((number) => wanted?.has((number * chunkPlaces) >>> CHUNK_BITS) ?? true)
    .flatMap((number) => table.chunk(number) ?? [])
    .map((chunk) => ({ ...chunk, rows: ownBatch(chunk.rows) }));
  const model = chunks[0]?.rows ?? emptyBatchOf(ownSchema(table.schema));
  const rows = restoreRows(model, { segments: [], chunks, chunkPlaces });
  rows.nextRowId = places;
  return rows;
}

/**
 * The table that a storage has kept, for it to give the rows their stored indexes and their logged changes.
 *
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`; as `checkIndexes`
 */
export function storedTable(
  name: string,
  rows: RowStore,
  { keyColumn, definition }: Pick<RowTable, "keyColumn" | "definition">,
): Table {
  return definition === undefined
    ? new Table(name, rows, storedKeyName(rows.schema, keyColumn), undefined)
    : declaredTable(rows, storedDefinition(rows.schema, definition), name);
}

/** The tables behind the views from `viewOfLoaded`, until a store takes them. */
const unclaimed = new WeakMap<RowTable, Table>();

/** A `storedTable` as the `table` of a `StoredEntry`. The store that loads the entry takes it over. */
export function viewOfLoaded(table: Table): TableView {
  const view = new TableView(table.history.installed(0, false).commitAt(0));
  unclaimed.set(view, table);
  return view;
}

/** The table behind a `viewOfLoaded`, for the first caller. */
export function claimTable(view: RowTable): Table | undefined {
  const table = unclaimed.get(view);
  unclaimed.delete(view);
  return table;
}

/** The rows of the segments that no chunk replaces. */
function runsOfSegments({ segments, firsts, chunks, chunkPlaces }: StoredChunks): Run[] {
  const replaced = new Set(chunks.map(({ number }) => number));
  const isReplaced = (rowId: number) => replaced.has(Math.floor(rowId / chunkPlaces));
  const runs: Run[] = [];
  let offset = 0;
  for (const [i, batch] of segments.entries()) {
    offset = firsts?.[i] ?? offset;
    const limit = offset + batch.numRows;
    for (let first = offset, end = offset; first < limit; first = end) {
      do end = Math.min(limit, end - (end % chunkPlaces) + chunkPlaces);
      while (end < limit && end % CHUNK_ROWS !== 0 && isReplaced(end) === isReplaced(first));
      if (!isReplaced(first))
        runs.push({ first, rows: batch.slice(first - offset, end - offset), missing: [] });
    }
    offset = limit;
  }
  return runs;
}

/** Combines the runs first, because a `RowStore` adds rows to an existing chunk cell by cell. */
function appendRuns(store: RowStore, runs: readonly Run[]): void {
  const combined = runs.length === 1 ? runs[0]!.rows : concatWidening(runs.map(({ rows }) => rows));
  const batch = store.hasDictionaries ? combined : retypeBatch(combined, store);
  const [{ first }, last] = [runs[0]!, runs.at(-1)!];
  const isDense = last.first + last.rows.numRows + last.missing.length === first + batch.numRows;
  store.nextRowId = first;
  store.append(batch, isDense ? undefined : runs.flatMap(rowIdsOf));
}

function rowIdsOf({ first, rows, missing }: Run): number[] {
  const rowIds: number[] = [];
  for (let offset = 0, gaps = 0; rowIds.length < rows.numRows; offset++) {
    if (missing[gaps] === offset) gaps++;
    else rowIds.push(first + offset);
  }
  return rowIds;
}

function hasRows({ numRows }: RecordBatch): boolean {
  return numRows > 0;
}
