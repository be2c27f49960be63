/** AV-3: a batch with damage inside a buffer never becomes a table. */
import {
  type Data,
  Dictionary,
  Int8,
  Int32,
  makeData,
  RecordBatch,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import { describe, expect, test } from "vitest";
import { Khonsu, type Transaction } from "../../src/index.ts";
import { loadRows } from "../../src/row-api/table-transfer.ts";

const INDEXED = new Dictionary(new Utf8(), new Int8());
const indices = (...data: number[]) =>
  makeData({
    type: INDEXED,
    length: 3,
    data: Int8Array.from(data),
    dictionary: vectorFromArray(["a", "b", "c"], new Utf8()),
  });
const offsets = (...valueOffsets: number[]) =>
  makeData({
    type: new Utf8(),
    length: 3,
    valueOffsets: Int32Array.from(valueOffsets),
    data: new TextEncoder().encode("abcd"),
  });
const definition = { key: ["id"], indexes: [], retiredColumns: [], retiredIndexes: [] };
const rowsWith = (v: Data, first = 1) =>
  new RecordBatch({ id: vectorFromArray([first, first + 1, first + 2], new Int32()).data[0]!, v });

describe.each([
  ["an index beyond its dictionary", indices(0, 9, 1), indices(0, 1, 2)],
  ["offsets that decrease", offsets(0, 3, 1, 4), offsets(0, 1, 2, 4)],
])("%s", (_, column, sound) => {
  const [damaged, good] = [rowsWith(column), rowsWith(sound, 4)];
  type Step = (tx: Transaction) => unknown;
  const write: Step = (tx) => tx.write("t", damaged);
  const writeGood: Step = (tx) => tx.write("t", good);
  const define: Step = (tx) => tx.defineTable("t", { key: "id" });
  const update: Step = (tx) => tx.table("t").update(1, { v: "z" });

  test.each<[string, Step[]]>([
    ["an update", [write, update]],
    ["a read by key", [write, (tx) => tx.table("t").get(2)]],
    ["an upsert of other rows", [write, (tx) => tx.upsert("t", good)]],
    ["a definition", [write, define]],
    ["an update after an append", [writeGood, (tx) => tx.append("t", damaged), update]],
    ["a write of a declared table", [writeGood, define, write]],
    ["an append to a declared table", [writeGood, define, (tx) => tx.append("t", damaged)]],
    ["an upsert by that column", [writeGood, (tx) => tx.upsert("t", damaged, { keyColumn: "v" })]],
    ["a load with a definition", [(tx) => loadRows(tx, "t", damaged, { mode: "replace", definition })]],
  ])("is found by %s", async (_, steps) => {
    await using db = await Khonsu.open();
    const run = async () => {
      for (const step of steps) await db.transact(step);
    };
    await expect(run()).rejects.toThrow(expect.objectContaining({ code: "KHONSU_INVALID_BATCH" }));
  });
});
