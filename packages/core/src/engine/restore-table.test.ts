import { Int32, makeData, RecordBatch } from "apache-arrow";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { TableChunk } from "../table/row-table.ts";
import { ChunkJoiner, restoreRows } from "./restore-table.ts";
import { CHUNK_ROWS } from "./rows/chunk.ts";

const IDS_PER_CHUNK = CHUNK_ROWS / 4;

function batchOf(values: readonly number[]): RecordBatch {
  return new RecordBatch({ id: makeData({ type: new Int32(), data: Int32Array.from(values) }) });
}

/** Every `step`th id below `end` has a row, whose value is that id. */
function chunkOf(number: number, end: number, step: number): TableChunk {
  const offsets = Array.from({ length: end }, (_, offset) => offset);
  const used = offsets.filter((offset) => (end - 1 - offset) % step === 0);
  const missing = offsets.filter((offset) => (end - 1 - offset) % step !== 0);
  return { number, rows: batchOf(used.map((offset) => number * IDS_PER_CHUNK + offset)), missing };
}

function joined(chunks: readonly TableChunk[]): TableChunk[] {
  const joiner = new ChunkJoiner(IDS_PER_CHUNK);
  for (const chunk of chunks) joiner.add(chunk);
  return joiner.take();
}

function restored(chunks: readonly TableChunk[], segmentRows: number): string {
  const segments = [batchOf(new Array<number>(segmentRows).fill(-1))];
  const rows = restoreRows(segments[0]!, { segments, chunks, chunkPlaces: IDS_PER_CHUNK });
  return `${Array.from(rows.rowIds(), (rowId) => [rowId, rows.cell(rowId, 0)])} then ${rows.nextRowId}`;
}

test("joined chunks give the same rows as the stored ones, with gaps, and over segments", async () => {
  const shape = fc.option(fc.tuple(fc.constantFrom(0, 1, 7, IDS_PER_CHUNK), fc.constantFrom(1, 3)));
  const shapes = fc.array(shape, { minLength: 2, maxLength: 10, size: "max" });
  await fc.assert(
    fc.property(shapes, fc.constantFrom(0, 5, 6 * IDS_PER_CHUNK + 1), (all, segmentRows) => {
      const chunks = all.flatMap((each, number) => (each === null ? [] : chunkOf(number, ...each)));
      expect(restored(joined(chunks), segmentRows)).toBe(restored(chunks, segmentRows));
    }),
  );
});

test("joined chunks are not copied again", () => {
  const chunks = joined([0, 1, 2, 3].map((number) => chunkOf(number, IDS_PER_CHUNK, 1)));
  const { rows } = chunks[0]!;
  const store = restoreRows(rows, { segments: [], chunks, chunkPlaces: IDS_PER_CHUNK });
  expect(store.numRows).toBe(CHUNK_ROWS);
  expect(store.chunks[0]!.arrowColumn(0).values.buffer).toBe(rows.data.children[0]!.values.buffer);
});
