/**
 * Writes the rows of chunks to new Arrow columns. Each function replaces entries of a directory that its
 * caller owns, and whose chunks hold the wanted version as their newest state. The old generations are left
 * unchanged for the versions that still use them.
 */

import type { Data, RecordBatch } from "apache-arrow";
import { batchOf, narrowed, rebuildBatch } from "../arrow/concat.ts";
import { declaredSchema, haveSameIndexTypes } from "../arrow/index-types.ts";
import { makeBatch } from "../arrow/make-batch.ts";
import { ranksOf } from "./chunk-places.ts";
import { keysReader } from "./key-column.ts";
import { overwrite } from "./overwrite.ts";
import { Chunk, Source } from "./row-chunk.ts";
import { gatherColumn, RowCollector } from "./row-collector.ts";
import type { TableShape } from "./table-shape.ts";

/** The chunks of a table by number. A chunk whose rows are all deleted may be undefined. */
export type Directory = (Chunk | undefined)[];

/** Writes all rows to one batch. Columns that no write has changed are reused. */
export function compactAll(shape: TableShape, directory: Directory): RecordBatch {
  const numbers = directory.flatMap((chunk, number) => (chunk === undefined ? [] : [number]));
  const chunks = numbers.map((number) => directory[number]!);
  const joined = joinColumns(shape, chunks);
  const collector = new RowCollector(shape);
  const counts = chunks.map((chunk) => (joined === undefined ? collector.addChunk(chunk) : chunk.rows));
  const batch = joined === undefined ? collector.write() : batchOfColumns(shape, joined);
  const source = new Source(chunks.length);
  const keyAt = keysReader(batch.data.children, shape.column);
  let start = 0;
  for (const [i, chunk] of chunks.entries()) {
    const base = { source, start, rows: counts[i]!, ranks: ranksOf(chunk, 1 << shape.chunkBits) };
    directory[numbers[i]!] = base.rows === 0 ? undefined : Chunk.over(batch, keyAt, base);
    start += base.rows;
  }
  return batch;
}

/**
 * Copies a chunk into its own columns. Whenever a chunk is moved out of a shared batch, a second one is moved
 * out too. Otherwise one chunk that is never changed would keep the whole batch in memory.
 */
export function compactChunk(shape: TableShape, directory: Directory, number: number): void {
  const { source } = directory[number]!.base;
  rewrite(shape, directory, number);
  let moved = 0;
  while (source.users > 0 && source.next < directory.length && (moved === 0 || source.users === 1)) {
    if (directory[source.next++]?.base.source !== source) continue;
    rewrite(shape, directory, source.next - 1);
    moved++;
  }
}

/**
 * All rows in order, in at least one batch. Only chunks with rows beside their columns are copied. If most
 * chunks have changed, the result is one batch.
 */
export function batchesOf(shape: TableShape, directory: Directory): readonly RecordBatch[] {
  const present = directory.filter((chunk) => chunk !== undefined);
  const changed = present.filter(({ batch }) => batch === undefined).length;
  const isRewritten = shape.hasDictionaries
    ? changed > 0 || !haveDeclaredDictionaries(shape, present)
    : 2 * changed > present.length;
  if (isRewritten) return [readAll(shape, directory)];
  for (let number = 0; number < directory.length; number++) {
    if ((directory[number]?.besideCount ?? 0) > 0) compactChunk(shape, directory, number);
  }
  const chunks = directory.filter((chunk) => chunk !== undefined && chunk.rows > 0) as Chunk[];
  const batches: RecordBatch[] = [];
  for (let i = 0; i < chunks.length; ) {
    const { batch, first } = chunks[i]!;
    if (batch === undefined) {
      batches.push(batchOfColumns(shape, chunks[i++]!.freeze()));
      continue;
    }
    let end = first;
    for (; chunks[i]?.batch === batch && chunks[i]!.first === end; i++) end += chunks[i]!.rows;
    batches.push(end - first === batch.numRows ? batch : batch.slice(first, end));
  }
  return batches.length === 0 ? [narrowed(rebuildBatch(shape, []))] : batches;
}

/** All rows in one batch, with the index types that a read returns (AV-24). */
export function readAll(shape: TableShape, directory: Directory): RecordBatch {
  const batch = compactAll(shape, directory);
  return narrowed(batch.numRows === 0 ? rebuildBatch(shape, []) : batch);
}

function rewrite(shape: TableShape, directory: Directory, number: number): void {
  const chunk = directory[number]!;
  const overwritten = overwrite(shape.schema, chunk);
  const batch = overwritten === undefined ? gathered(shape, chunk) : batchOfColumns(shape, overwritten);
  const ranks = overwritten === undefined ? ranksOf(chunk, 1 << shape.chunkBits) : undefined;
  const base = { source: new Source(0), start: 0, rows: batch.numRows, ranks };
  chunk.base.source.users--;
  directory[number] =
    base.rows === 0 ? undefined : Chunk.over(batch, keysReader(batch.data.children, shape.column), base);
}

function gathered(shape: TableShape, chunk: Chunk): RecordBatch {
  const collector = new RowCollector(shape);
  collector.addChunk(chunk);
  return collector.write();
}

/** The whole columns, if the chunks are the parts of one batch in order and have only changed in place. */
function joinColumns(shape: TableShape, chunks: readonly Chunk[]): Data[] | undefined {
  const [first] = chunks;
  if (first === undefined || shape.hasDictionaries) return undefined;
  let rows = 0;
  for (const { base, besideCount } of chunks) {
    if (base.source !== first.base.source || base.start !== rows || besideCount > 0) return undefined;
    rows += base.rows;
  }
  const columns = shape.schema.fields.map((field, i) => {
    const origin = first.origins[i];
    if (origin?.length === rows && chunks.every(({ origins }) => origins[i] === origin)) return origin;
    const isWritten = chunks.some(({ origins }) => origins[i] === undefined);
    return isWritten ? gatherColumn(field, chunks, i) : undefined;
  });
  return columns.includes(undefined) ? undefined : (columns as Data[]);
}

function batchOfColumns(shape: TableShape, columns: readonly Data[]): RecordBatch {
  const { schema, struct, metadata } = shape;
  if (metadata.size > 0) return batchOf(shape, schema, [...columns]);
  return makeBatch(schema, struct, columns[0]!.length, [...columns]);
}

/** Whether a read can return the columns as they are. Another version of the table may have written them. */
function haveDeclaredDictionaries({ ordered, schema }: TableShape, chunks: readonly Chunk[]): boolean {
  if (ordered !== undefined || declaredSchema(schema) !== schema) return false;
  return chunks.every(({ batch }) => batch === undefined || haveSameIndexTypes(schema, batch.schema));
}
