/**
 * Gives chunks new columns, so that their changed rows stand in Arrow buffers again. What a chunk holds stays
 * the same, so all versions of a table that share it can go on with it.
 */
import type { RecordBatch } from "apache-arrow";
import { batchOf, narrowed, rebuildBatch } from "../arrow/concat.ts";
import { declaredSchema, haveSameIndexTypes } from "../arrow/index-types.ts";
import { keyReader } from "../arrow/key-value.ts";
import { makeBatch } from "../arrow/make-batch.ts";
import type { ChunkTree } from "./chunk-tree.ts";
import { Gathering } from "./gathering.ts";
import { overwrite } from "./overwrite.ts";
import { type Chunk, Columns } from "./row-chunk.ts";
import type { TableShape } from "./table-shape.ts";

/** @param users how many chunks will have rows in the columns */
export function columnsOver({ column }: TableShape, batch: RecordBatch, users: number): Columns {
  return new Columns(batch, keyReader(batch.data.children[column]!), users);
}

/** Writes all rows of the chunks to one new batch. */
export function renew(shape: TableShape, chunks: readonly Chunk[]): RecordBatch {
  const [only] = chunks;
  const overwritten = chunks.length === 1 ? overwrite(shape.schema, only!) : undefined;
  if (overwritten !== undefined) {
    const batch =
      shape.metadata.size === 0
        ? makeBatch(shape.schema, shape.struct, only!.rows, overwritten)
        : batchOf(shape, shape.schema, overwritten);
    only!.moveTo(columnsOver(shape, batch, 1), 0, only!.rows, undefined);
    return batch;
  }
  const gathering = new Gathering(shape);
  const rows = chunks.map((chunk) => gathering.addChunk(chunk));
  const batch = gathering.write();
  const columns = columnsOver(shape, batch, chunks.length);
  let start = 0;
  for (const [i, chunk] of chunks.entries()) {
    chunk.moveTo(columns, start, rows[i]!, 2 ** shape.chunkBits);
    start += rows[i]!;
  }
  return batch;
}

/**
 * Gives new columns to some chunks of a table. For each batch that one of them leaves, another chunk leaves
 * it as well. Otherwise one chunk that nobody changes would keep the whole batch in memory.
 */
export function renewSome(shape: TableShape, tree: ChunkTree, chunks: readonly Chunk[]): void {
  const left = new Set(chunks.map(({ columns }) => columns));
  renew(shape, chunks);
  for (const columns of left) if (columns !== undefined) follow(shape, tree, columns);
}

function follow(shape: TableShape, tree: ChunkTree, columns: Columns): void {
  let renewed = 0;
  while (columns.users > 0 && columns.next < tree.end && (renewed === 0 || columns.users === 1)) {
    const chunk = tree.at(columns.next++);
    if (chunk?.columns !== columns) continue;
    renew(shape, [chunk]);
    renewed++;
  }
}

/**
 * All rows of a table in order, in at least one batch. Chunks with changed rows get new columns; if most have
 * some, all chunks are written to one batch.
 */
export function batchesOf(shape: TableShape, tree: ChunkTree): readonly RecordBatch[] {
  const chunks = tree.all();
  const changed = chunks.filter(({ changes }) => changes > 0);
  const isRewritten = shape.hasDictionaries
    ? changed.length > 0 || !haveDeclaredDictionaries(shape, chunks)
    : 2 * changed.length > chunks.length;
  if (isRewritten) return [readAll(shape, chunks)];
  for (const chunk of changed) renewSome(shape, tree, [chunk]);
  const batches: RecordBatch[] = [];
  for (let i = 0; i < chunks.length; ) {
    const { columns, start } = chunks[i]!;
    let end = start;
    for (; chunks[i]?.columns === columns && chunks[i]!.start === end; i++) end += chunks[i]!.rows;
    if (end === start) continue;
    const { batch } = columns!;
    batches.push(end - start === batch.numRows ? batch : batch.slice(start, end));
  }
  return batches.length === 0 ? [narrowed(rebuildBatch(shape, []))] : batches;
}

/** All rows of the chunks in one batch, with the index types that a read gives (AV-24). */
export function readAll(shape: TableShape, chunks: readonly Chunk[]): RecordBatch {
  const batch = renew(shape, chunks);
  return narrowed(batch.numRows === 0 ? rebuildBatch(shape, []) : batch);
}

/** Whether a read can return the columns as they are. Another version of the table may have written them. */
function haveDeclaredDictionaries({ ordered, schema }: TableShape, chunks: readonly Chunk[]): boolean {
  if (ordered !== undefined || declaredSchema(schema) !== schema) return false;
  return chunks.every(
    ({ columns }) => columns === undefined || haveSameIndexTypes(schema, columns.batch.schema),
  );
}
