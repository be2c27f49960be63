/** Tests that large values are split into pieces that contain all rows in order. */
import { concatBatches } from "@khonsu/core";
import { decodeBatches, encodeBatches } from "@khonsu/core/values";
import {
  Dictionary,
  Field,
  Float64,
  Int32,
  List,
  makeData,
  type RecordBatch,
  Table,
  tableFromArrays,
  Utf8,
  Vector,
  vectorFromArray,
} from "apache-arrow";
import { expect, test } from "vitest";
import { backupFrames } from "../../backup/backup-frames.ts";
import { encodeParts } from "./parts.ts";

const COUNT = 3000;
const numbers = Array.from({ length: COUNT }, (_, i) => i);

function piecesOf(batch: RecordBatch, bytesMax: number): RecordBatch[] {
  return [...encodeParts(batch, 0.875 * bytesMax, bytesMax)].flatMap(({ bytes }) => decodeBatches(bytes));
}

function rowsIn(batches: readonly RecordBatch[]): string[] {
  return batches.flatMap((batch) => batch.toArray().map(String));
}

test.each([
  ["text", new Utf8()],
  ["a dictionary", new Dictionary(new Utf8(), new Int32())],
])("pieces with %s contain all rows in order, and only single rows are too large", (_, type) => {
  const texts: (string | null)[] = numbers.map((i) =>
    i % 5 === 0 ? null : `${i % 1000}`.padStart(i % 7 === 0 ? 300 : 9),
  );
  texts[1234] = "y".repeat(50_000);
  const [batch] = new Table({
    n: vectorFromArray(numbers, new Float64()),
    text: vectorFromArray(texts, type),
  }).batches;
  const pieces = piecesOf(batch!, 10_000);
  expect(rowsIn(pieces)).toEqual(rowsIn([batch!]));
  expect(pieces.length).toBeGreaterThan(10);
  for (const piece of pieces) {
    if (piece.numRows > 1) expect(encodeBatches([piece]).length).toBeLessThanOrEqual(10_000);
  }
  expect(rowsIn(decodeBatches(encodeBatches([concatBatches(pieces)])))).toEqual(rowsIn([batch!]));
});

test("pieces of rows with a large dictionary within lists have only their own values", () => {
  const words = vectorFromArray(numbers.map((i) => `${i}`.padStart(50, "w")));
  const type = new List(new Field("item", words.type, true));
  const valueOffsets = Int32Array.from({ length: COUNT + 1 }, (_, i) => i);
  const lists = new Vector([makeData({ type, length: COUNT, valueOffsets, child: words.data[0]! })]);
  const [batch] = new Table({ lists }).batches;
  const pieces = piecesOf(batch!, 10_000);
  expect(pieces.reduce((sum, { numRows }) => sum + numRows, 0)).toBe(COUNT);
  for (const piece of pieces) expect(encodeBatches([piece]).length).toBeLessThanOrEqual(10_000);
  expect(pieces.length).toBeLessThan(COUNT / 10);
});

test("a value that is too large for a backup is rejected with an error that names its key", async () => {
  async function* entries(): AsyncGenerator<readonly [string, RecordBatch]> {
    yield ["wide", tableFromArrays({ n: Float64Array.from(numbers) }).batches[0]!];
  }
  const reading = async () => {
    for await (const _ of backupFrames(entries(), {}, 10_000));
  };
  await expect(reading()).rejects.toMatchObject({
    code: "KHONSU_VALUE_TOO_LARGE",
    message: expect.stringContaining('"wide"'),
  });
});
