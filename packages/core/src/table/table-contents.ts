/** The rows of one version of a table by their places, and the steps from one version to the next. */
import type { RecordBatch } from "apache-arrow";
import { haveSameIndexTypes } from "../arrow/index-types.ts";
import { retypeBatch } from "../arrow/retype.ts";
import { ChunkTree } from "./chunk-tree.ts";
import { Gathering } from "./gathering.ts";
import { columnsOver, renew, renewSome } from "./renewal.ts";
import { type ChangedRow, Chunk, DELETED } from "./row-chunk.ts";
import type { TableChanges, TableChunk } from "./row-table.ts";
import type { TableLoad } from "./table-load.ts";
import { changesMaxOf, type TableShape } from "./table-shape.ts";

/**
 * The parts of a version are classes. The history of commits keeps each version for a moment, and V8 then
 * allocates all later objects of the same literal in the old generation, where they cost far more.
 */
export class Contents {
  readonly chunks: ChunkTree;
  /** How many places there are, with those of deleted rows. */
  readonly places: number;
  readonly numRows: number;
  /** One number for all versions that came from each other by adding rows. */
  readonly lineage: number;
  /** Invariant: the rows fit into one batch. */
  readonly load: TableLoad;
  /** Changed rows since the last time that all chunks got new columns. It counts only with dictionaries. */
  readonly changes: number;

  constructor(
    chunks: ChunkTree,
    places: number,
    numRows: number,
    lineage: number,
    load: TableLoad,
    changes = 0,
  ) {
    this.chunks = chunks;
    this.places = places;
    this.numRows = numRows;
    this.lineage = lineage;
    this.load = load;
    this.changes = changes;
  }
}

/** How a version came from the one before. */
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

/** Numbers versions and lineages. */
export function nextNumber(): number {
  return ++lastNumber;
}

export function noContents(load: TableLoad): Contents {
  return new Contents(new ChunkTree(), 0, 0, nextNumber(), load);
}

/**
 * The contents with other rows at some places. Chunks that then have too many changed rows get new columns.
 *
 * @param at places that have a row, or the next ones behind the last place
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if new columns cannot hold their rows
 */
export function withRows(
  shape: TableShape,
  before: Contents,
  at: readonly number[],
  rows: readonly ChangedRow[],
  load: TableLoad,
): Contents {
  const { chunkBits, changesMax, hasDictionaries } = shape;
  let { chunks, places, numRows, changes } = before;
  let due: Set<number> | undefined;
  for (let i = 0; i < at.length; i++) {
    const place = at[i]!;
    const number = place >>> chunkBits;
    let chunk = chunks.at(number);
    if (chunk === undefined || i === 0 || chunk === before.chunks.at(number)) {
      chunk = chunk?.copy() ?? new Chunk(undefined, 0, 0);
      chunks = chunks.with(number, chunk);
    }
    const isNew = chunk.put(place & ((1 << chunkBits) - 1), rows[i]!);
    if (rows[i] === DELETED) numRows--;
    if (place === places) {
      places++;
      numRows++;
    }
    if (hasDictionaries) changes += isNew ? 1 : 0;
    else if (chunk.changes >= changesMax) due = (due ?? new Set<number>()).add(number);
  }
  if (due !== undefined) chunks = renewed(shape, chunks, due);
  if (hasDictionaries && changes >= changesMaxOf(numRows)) {
    renew(shape, chunks.all());
    changes = 0;
  }
  const lineage = places - before.places === at.length ? before.lineage : nextNumber();
  return new Contents(chunks, places, numRows, lineage, load, changes);
}

/** Gives new columns to some chunks, and removes those without any row. */
function renewed(shape: TableShape, tree: ChunkTree, numbers: ReadonlySet<number>): ChunkTree {
  renewSome(
    shape,
    tree,
    Array.from(numbers, (number) => tree.at(number)!),
  );
  let left = tree;
  for (const number of numbers) if (tree.at(number)!.rows === 0) left = left.with(number, undefined);
  return left;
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
  const columns = columnsOver(shape, typed, Math.ceil(added / size));
  columns.next = places / size;
  let { chunks } = before;
  for (let start = 0; start < added; start += size) {
    chunks = chunks.with((places + start) / size, new Chunk(columns, start, Math.min(size, added - start)));
  }
  return new Contents(chunks, places + added, numRows + added, lineage, load, changes);
}

/** The rows from a place on, in one new batch. */
export function rowsFrom(shape: TableShape, { chunks }: Contents, place: number): RecordBatch {
  const gathering = new Gathering(shape);
  const first = place >>> shape.chunkBits;
  const from = place & ((1 << shape.chunkBits) - 1);
  chunks.each((chunk, number) => gathering.addChunk(chunk, number === first ? from : 0), first);
  return gathering.write();
}

/** As `RowTable.rowsAt`. */
export function rowsAt(shape: TableShape, { chunks }: Contents, places: readonly number[]): RecordBatch {
  const { chunkBits } = shape;
  const gathering = new Gathering(shape);
  for (const place of places) {
    const chunk = chunks.at(place >>> chunkBits);
    if (chunk === undefined || !gathering.addPlace(chunk, place & ((1 << chunkBits) - 1))) {
      throw new RangeError(`no row at place ${place}`);
    }
  }
  return gathering.write();
}

/** As `RowTable.chunk`. */
export function chunkAt(shape: TableShape, { chunks }: Contents, number: number): TableChunk | undefined {
  const chunk = chunks.at(number);
  if (chunk === undefined) return undefined;
  const gathering = new Gathering(shape);
  if (gathering.addChunk(chunk) === 0) return undefined;
  return { number, rows: gathering.write(), missing: chunk.missing(1 << shape.chunkBits) };
}
