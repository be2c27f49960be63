import { Bool, Field, Int32, List, RecordBatch, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { chunksOf, fromChunks, tableOver } from "./stored-value.ts";

const rowOf = (id: number) => ({
  id,
  name: id % 7 === 0 ? null : `row ${id}`,
  isEven: id % 5 === 0 ? null : id % 2 === 0,
  parts: id % 11 === 0 ? null : [id, -id - 1].slice(id % 3),
});

const TYPES = {
  id: new Int32(),
  name: new Utf8(),
  isEven: new Bool(),
  parts: new List(new Field("item", new Int32(), true)),
};

function chunksWith(sizes: readonly number[]): RecordBatch[] {
  let next = 0;
  return sizes.map((size) => {
    const rows = Array.from({ length: size }, (): Record<string, unknown> => rowOf(next++));
    const columns = Object.entries(TYPES).map(([name, type]) => [
      name,
      vectorFromArray(
        rows.map((row) => row[name]),
        type,
      ),
    ]);
    const { schema, data } = new Table(Object.fromEntries(columns)).batches[0]!;
    return new RecordBatch(schema, data, new Map([["origin", "test"]]));
  });
}

test.each([[[9001, 3, 5000]], [[4096, 4096]], [[1, 4094, 2, 8191, 1]]])(
  "a table over chunks of %j rows has their rows, and their positions as ids",
  (sizes) => {
    const value = fromChunks(chunksWith(sizes));
    const table = tableOver(value, 0);
    const ids = Array.from({ length: value.numRows }, (_, id) => id);
    expect(ids.map((id) => table.find(id, "t"))).toEqual(ids);
    expect(JSON.stringify(table.toBatch().toArray())).toBe(JSON.stringify(ids.map(rowOf)));
    expect(table.toBatch().metadata).toEqual(new Map([["origin", "test"]]));
    expect(tableOver(value, 0)).toBe(table);
  },
);

test("a table over chunks copies only the rows around their ends", () => {
  const chunks = chunksWith([9000, 9000]);
  const bufferOf = (batch: RecordBatch) => batch.data.children[0]!.values.buffer;
  const sources = chunksOf(tableOver(fromChunks(chunks), 0)).map((batch) =>
    chunks.findIndex((chunk) => bufferOf(chunk) === bufferOf(batch)),
  );
  expect(sources).toEqual([0, 0, -1, 1, 1]);
});
