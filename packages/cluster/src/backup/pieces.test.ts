/** Tests that a batch is split into pieces that have all rows in order. */
import { concatBatches } from "@khonsu/core";
import { decodeBatches, encodeBatches } from "@khonsu/core/values";
import { Dictionary, Float64, Int32, type RecordBatch, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { piecesOf } from "./pieces.ts";

const COUNT = 3000;
const numbers = Array.from({ length: COUNT }, (_, i) => i);

function rowsIn(batches: readonly RecordBatch[]): string[] {
  return batches.flatMap((batch) => batch.toArray().map(String));
}

test.each([
  ["text", new Utf8()],
  ["a dictionary", new Dictionary(new Utf8(), new Int32())],
])("pieces with %s have all rows in order, and only single rows are too large", (_, type) => {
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
