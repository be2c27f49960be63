import { Bool, Field, Int32, List, RecordBatch, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { appendRows, chunksOf, fromChunks, tableOver, toBatch } from "./stored-value.ts";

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
  return sizes.map((size, number) => {
    const rows = Array.from({ length: size || 1 }, (_, i): Record<string, unknown> => rowOf(next + i));
    next += size;
    const columns = Object.entries(TYPES).map(([name, type]) => [
      name,
      vectorFromArray(
        rows.map((row) => row[name]),
        type,
      ),
    ]);
    const { schema, data } = new Table(Object.fromEntries(columns)).batches[0]!;
    return new RecordBatch(schema, data.slice(0, size), new Map([["number", String(number)]]));
  });
}

test.each([[[9001, 3, 5000]], [[4096, 4096]], [[1, 4094, 2, 4097]], [[0, 4097, 7]]])(
  "a table over chunks of %j rows has their rows, and their positions as ids",
  (sizes) => {
    const value = fromChunks(chunksWith(sizes));
    const table = tableOver(value, 0);
    const ids = Array.from({ length: value.numRows }, (_, id) => id);
    expect(ids.map((id) => table.find(id, "t"))).toEqual(ids);
    expect(JSON.stringify(table.toBatch().toArray())).toBe(JSON.stringify(ids.map(rowOf)));
    expect(table.toBatch().metadata).toEqual(new Map([["number", "0"]]));
    expect(tableOver(value, 0)).toBe(table);
    const longer = toBatch(appendRows(value, table.rowsAt([0]), undefined, "t"));
    expect([...longer.getChild("id")!]).toEqual([...ids, 0]);
  },
);

test("a table over chunks copies only the rows around their ends, and shares those with the value", () => {
  const chunks = chunksWith([9000, 3, 3, 9000]);
  const value = fromChunks(chunks);
  const buffersOf = (batches: readonly RecordBatch[]) =>
    batches.map(({ data }) => data.children[0]!.values.buffer);
  const [given, used] = [buffersOf(chunks), buffersOf(chunksOf(tableOver(value, 0)))];
  expect(used.map((buffer) => given.indexOf(buffer))).toEqual([0, 0, -1, 3, 3]);
  expect(buffersOf(chunksOf(value)).filter((buffer) => !used.includes(buffer))).toEqual([]);
});
