/** The rows of one version of a table by row id, and the steps from one version to the next. */

import type { RecordBatch } from "apache-arrow";
import { haveSameIndexTypes } from "../arrow/index-types.ts";
import { retypeBatch } from "../arrow/retype.ts";
import { type ChangedRow, DELETED } from "./changed-row.ts";
import { countRows, missingPlaces, ranksOf } from "./chunk-places.ts";
import { compactAll, compactChunk, type Directory } from "./compaction.ts";
import { keysReader } from "./key-column.ts";
import { Chunk, Source } from "./row-chunk.ts";
import { RowCollector } from "./row-collector.ts";
import type { TableChanges, TableChunk } from "./row-table.ts";
import { type TableLoad, withPlainRow } from "./table-load.ts";
import { changesMaxOf, type TableShape } from "./table-shape.ts";

/**
 * The parts of a version are classes. The history of commits keeps each version briefly, and V8 then
 * allocates all later objects of the same literal in the old generation, where they cost far more.
 */
export class Contents {
  /** Versions share the array until a chunk gets a new generation. A full read replaces it. */
  chunks: Readonly<Directory>;
  /** The version reads the writes with stamps up to this one. Stamps only increase. */
  readonly stamp: number;
  /** The number of row ids, including those of deleted rows. */
  readonly places: number;
  readonly numRows: number;
  /** Shared by all versions that derive from each other by appending rows. */
  readonly lineage: number;
  /** Invariant: the rows fit into one batch. */
  load: TableLoad;
  /** Changed rows since all chunks were last compacted. Only used for tables with dictionaries. */
  changes: number;

  constructor(
    chunks: Readonly<Directory>,
    stamp: number,
    places: number,
    numRows: number,
    lineage: number,
    load: TableLoad,
    changes = 0,
  ) {
    this.chunks = chunks;
    this.stamp = stamp;
    this.places = places;
    this.numRows = numRows;
    this.lineage = lineage;
    this.load = load;
    this.changes = changes;
  }
}

/** The changes from the previous version. */
export class Origin implements TableChanges {
  /** The number of the version that was changed, which must not be kept in memory. */
  readonly base: number;
  readonly changed: readonly number[];
  readonly addedFrom: number;
  readonly deletedKeys: readonly unknown[];

  constructor(base: number, changed: readonly number[], addedFrom: number, deletedKeys: readonly unknown[]) {
    this.base = base;
    this.changed = changed;
    this.addedFrom = addedFrom;
    this.deletedKeys = deletedKeys;
  }
}

let lastNumber = 0;

/** Generates numbers for versions, lineages and stamps. */
export function nextNumber(): number {
  return ++lastNumber;
}

export function noContents(load: TableLoad): Contents {
  return new Contents([], nextNumber(), 0, 0, nextNumber(), load);
}

/** A copy of the directory in which the newest state of each chunk is that of this version. */
export function ownDirectory({ column }: TableShape, { chunks, stamp }: Contents): Directory {
  return chunks.map((chunk) => chunk?.asOf(stamp, column));
}

/** Runs a compaction on the version. Its rows stay the same, and later versions start from the result. */
export function compacting<T>(
  shape: TableShape,
  contents: Contents,
  compact: (shape: TableShape, directory: Directory) => T,
): T {
  const directory = ownDirectory(shape, contents);
  const result = compact(shape, directory);
  contents.chunks = directory;
  contents.changes = 0;
  return result;
}

/**
 * The directory from which the version with the new `stamp` starts. That version will read all writes
 * with lower stamps. If `before` is not the last version that was made, some belong to another branch,
 * such as a transaction that did not commit. Chunks with such writes get a generation without them.
 */
function branchFrom(shape: TableShape, before: Contents, stamp: number): Readonly<Directory> {
  const { placement } = shape;
  const isLast = placement.lastStamp === before.stamp;
  placement.lastStamp = stamp;
  return isLast ? before.chunks : ownDirectory(shape, before);
}

/**
 * The contents with some rows replaced.
 *
 * @param at ids of existing rows, or the next unused ids
 * @param loadBefore already counts the rows that are not plain
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if new columns cannot hold their rows
 */
export function withRows(
  shape: TableShape,
  before: Contents,
  at: readonly number[],
  rows: readonly ChangedRow[],
  loadBefore: TableLoad,
): Contents {
  const { chunkBits, changesMax, undoMax, hasDictionaries, inPlace } = shape;
  const stamp = nextNumber();
  let chunks = branchFrom(shape, before, stamp) as Directory;
  let { places, numRows, changes } = before;
  let load = loadBefore;
  let due: Set<number> | undefined;
  for (let i = 0; i < at.length; i++) {
    const place = at[i]!;
    const row = rows[i]!;
    const number = place >>> chunkBits;
    let chunk = chunks[number];
    if (chunk === undefined || chunk.isSealed(undoMax)) {
      if (chunks === before.chunks) chunks = chunks.slice();
      chunk = chunk?.successor(stamp, stamp, shape.column) ?? Chunk.empty(stamp);
      chunks[number] = chunk;
    }
    const besideBefore = chunk.besideCount;
    if (chunk.write(place & ((1 << chunkBits) - 1), row, stamp, inPlace)) continue;
    if (row === DELETED) numRows--;
    else load = withPlainRow(load, shape.schema, row);
    if (place === places) {
      places++;
      numRows++;
    }
    if (hasDictionaries) changes += chunk.besideCount - besideBefore;
    else if (chunk.besideCount >= changesMax) due = (due ?? new Set<number>()).add(number);
  }
  const isAllDue = hasDictionaries && changes >= changesMaxOf(numRows);
  if ((due !== undefined || isAllDue) && chunks === before.chunks) chunks = chunks.slice();
  if (due !== undefined) compactDue(shape, chunks, due);
  if (isAllDue) compactAll(shape, chunks);
  const lineage = places - before.places === at.length ? before.lineage : nextNumber();
  return new Contents(chunks, stamp, places, numRows, lineage, load, isAllDue ? 0 : changes);
}

function compactDue(shape: TableShape, directory: Directory, due: ReadonlySet<number>): void {
  if (due.size > 1 && 2 * due.size > directory.length) {
    compactAll(shape, directory);
    return;
  }
  // The compaction of one chunk may include another.
  for (const number of due) if (directory[number]?.besideCount) compactChunk(shape, directory, number);
}

/** The contents with the rows of a batch at their end, without a copy. The last chunk must be full. */
export function withColumns(
  shape: TableShape,
  before: Contents,
  batch: RecordBatch,
  load: TableLoad,
): Contents {
  const size = 1 << shape.chunkBits;
  const { places, numRows, lineage, changes } = before;
  const added = batch.numRows;
  const typed = haveSameIndexTypes(shape.schema, batch.schema) ? retypeBatch(batch, shape) : batch;
  const keyAt = keysReader(typed.data.children, shape.column);
  const source = new Source(Math.ceil(added / size));
  source.next = places / size;
  const stamp = nextNumber();
  const chunks = branchFrom(shape, before, stamp).slice();
  for (let start = 0; start < added; start += size) {
    const base = { source, start, rows: Math.min(size, added - start), ranks: undefined };
    chunks[(places + start) / size] = Chunk.over(typed, keyAt, base);
  }
  return new Contents(chunks, stamp, places + added, numRows + added, lineage, load, changes);
}

/** The rows starting at a row id, in one new batch. */
export function rowsFrom(shape: TableShape, { chunks, stamp }: Contents, place: number): RecordBatch {
  const collector = new RowCollector(shape);
  const first = place >>> shape.chunkBits;
  const from = place & ((1 << shape.chunkBits) - 1);
  for (let number = first; number < chunks.length; number++) {
    const chunk = chunks[number]?.asOf(stamp, shape.column);
    if (chunk !== undefined) collector.addChunk(chunk, number === first ? from : 0);
  }
  return collector.write();
}

/** Like `RowTable.rowsAt`. It copies the rows, and freezes nothing. */
export function rowsAt(
  shape: TableShape,
  { chunks, stamp }: Contents,
  places: readonly number[],
): RecordBatch {
  const { chunkBits } = shape;
  const collector = new RowCollector(shape);
  for (const place of places) {
    const chunk = chunks[place >>> chunkBits];
    if (chunk === undefined || !collector.addPlace(chunk, place & ((1 << chunkBits) - 1), stamp)) {
      throw new RangeError(`no row with the id ${place}`);
    }
  }
  return collector.write();
}

/** See `Rows.positionsOf`. */
export function positionsOf(
  { chunkBits, column }: TableShape,
  { chunks, stamp, places, numRows }: Contents,
  wanted: readonly number[],
): readonly number[] {
  if (places === numRows) return wanted;
  const size = 1 << chunkBits;
  let [number, before] = [-1, 0];
  let chunk: Chunk | undefined;
  let ranks: Uint16Array | undefined;
  return wanted.map((place) => {
    const isNext = number < place >>> chunkBits;
    while (number < place >>> chunkBits) {
      before += chunk === undefined ? 0 : countRows(chunk);
      chunk = chunks[++number]?.asOf(stamp, column);
    }
    if (chunk === undefined) return before;
    if (isNext) ranks = ranksOf(chunk, size);
    return before + (ranks?.[place % size] ?? Math.min(place % size, countRows(chunk)));
  });
}

/** See `RowTable.chunk`. */
export function chunkAt(
  shape: TableShape,
  { chunks, stamp }: Contents,
  number: number,
): TableChunk | undefined {
  const chunk = chunks[number]?.asOf(stamp, shape.column);
  if (chunk === undefined) return undefined;
  const collector = new RowCollector(shape);
  if (collector.addChunk(chunk) === 0) return undefined;
  return { number, rows: collector.write(), missing: missingPlaces(chunk, 1 << shape.chunkBits) };
}
