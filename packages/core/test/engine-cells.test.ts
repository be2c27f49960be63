/** Values of every Arrow type keep their bits as cells, as bytes, and in the chunks of a table. */

import { howMany } from "@khonsu/properties/how-many";
import { type DataType, Field, type RecordBatch, Schema, Utf8, vectorFromArray } from "apache-arrow";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { buildSliced } from "../../testkit/src/values/build-data.ts";
import { randomModels } from "../../testkit/src/values/models.ts";
import { Random } from "../../testkit/src/values/random.ts";
import { describeRows } from "../../testkit/src/values/read-models.ts";
import { randomType, TYPE_CASES } from "../../testkit/src/values/types.ts";
import { batchOfColumns } from "../src/arrow/batch-of-columns.ts";
import type { Cell } from "../src/cells/cell.ts";
import { CHUNK_ROWS } from "../src/engine/rows/chunk.ts";
import { ByteReader, ByteWriter, RowStore } from "../src/internal.ts";

const SOURCE_ROWS = 24;
const LONG_TEXTS = vectorFromArray(
  Array.from({ length: SOURCE_ROWS }, (_, row) => "x".repeat(12_000 + row)),
  new Utf8(),
).data[0]!;

function throughBytes(cell: Cell): Cell {
  const writer = new ByteWriter();
  writer.cell(cell);
  const reader = new ByteReader(writer.bytes.subarray(0, writer.length));
  const decoded = reader.cell() as Cell;
  expect(reader.isAtEnd).toBe(true);
  return decoded;
}

/**
 * Changes rows at random, and checks at the end that no batch or copy has changed with them (RW-17).
 *
 * @param isWide adds a long text, so that chunks are read in slices
 */
function checkRows(type: DataType, random: Random, size: number, isWide = false): void {
  const column = buildSliced(
    type,
    randomModels(type, SOURCE_ROWS, random),
    random,
    randomModels(type, 3, random),
  );
  const columns = isWide ? [column, LONG_TEXTS] : [column];
  const source = batchOfColumns(
    new Schema(columns.map(({ type }, i) => new Field(`c${i}`, type, true))),
    columns,
  );
  const texts = describeRows(source);
  const rows = RowStore.over(source);
  const cells = texts.map((_, row) => rows.row(row).map(throughBytes));
  expect(cells.filter(([cell]) => cell !== null && !rows.types[0]!.accepts(cell))).toEqual([]);
  expect(describeRows(rows.batchOfRows(cells))).toEqual(texts);

  const model = new Map(texts.entries());
  const kept: { read: () => readonly RecordBatch[]; expected: string }[] = [];
  const write = (rowId: number) => {
    const row = random.below(SOURCE_ROWS);
    rows.restore(rowId, cells[row]);
    model.set(rowId, texts[row]!);
  };
  const remove = (rowId: number) => model.delete(rowId) && rows.delete(rowId);
  for (let round = 0; round < 8; round++) {
    while (rows.numRows < size / 2) write(rows.nextRowId);
    if (random.chance(3)) {
      for (const [row, text] of texts.entries()) model.set(rows.nextRowId + row, text);
      rows.append(source);
    }
    for (let left = random.below(random.chance(3) ? size : 6); left > 0; left--) {
      const rowId = random.below(rows.nextRowId + 1);
      if (random.chance(4)) remove(rowId);
      else write(rowId);
    }
    if (random.chance(4)) {
      const rowIds = random.shuffle([-1, ...model.keys()]).slice(0, SOURCE_ROWS);
      rows.overwrite(source, rowIds);
      for (const [row, rowId] of rowIds.entries()) if (rowId >= 0) model.set(rowId, texts[row]!);
    }
    const first = random.below(rows.nextRowId);
    if (random.chance(3)) for (let rowId = first; rowId < first + size / 2; rowId++) remove(rowId);
    const expected = [...model]
      .sort(([a], [b]) => a - b)
      .map(([, text]) => text)
      .join();
    const copy = random.chance(3) ? rows.copy() : undefined;
    const batches =
      copy === undefined ? (random.chance() ? rows.batchesToScan() : [rows.toBatch()]) : undefined;
    kept.push({ read: () => batches ?? [copy!.toBatch()], expected });
  }
  for (const { read, expected } of kept) expect(read().flatMap(describeRows).join()).toBe(expected);
  expect(describeRows(source)).toEqual(texts);
}

async function forSeeds(numRuns: number, check: (random: Random) => void): Promise<void> {
  await fc.assert(
    fc.property(fc.noShrink(fc.noBias(fc.integer())), (seed) => check(new Random(seed))),
    { numRuns },
  );
}

test.each(TYPE_CASES)("rows of $name change in place", async ({ make }) => {
  await forSeeds(howMany(1, 10), (random) => checkRows(make(), random, 120));
});

test("wide rows change in place", async () => {
  await forSeeds(howMany(10, 200), (random) => checkRows(randomType(random, 1), random, 120, true));
});

test("rows of random nested types change in place", async () => {
  await forSeeds(howMany(30, 500), (random) => checkRows(randomType(random, 2), random, 120));
});

test("rows change in place in several chunks", async () => {
  await forSeeds(howMany(2, 20), (random) => checkRows(randomType(random, 1), random, 4 * CHUNK_ROWS));
});
