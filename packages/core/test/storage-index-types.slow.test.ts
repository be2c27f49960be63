/** AV-24: all batches that a storage holds for a key have the same dictionary index types. */
import { Dictionary, Int8, Int32, type RecordBatch, Table, Utf8 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { RowStore } from "../src/engine/rows/row-store.ts";
import {
  type CommitRecord,
  Khonsu,
  list,
  type RowsCommitRecord,
  rowType,
  type Storage,
  struct,
} from "../src/index.ts";
import { BEFORE_ANY } from "../src/isolation/timestamp.ts";
import { decodeBatches, encodeBatches, type RowTable, type TableChunk } from "../src/values.ts";

/** Keeps one table as chunks, rewrites only those that change, and joins them at a load. */
function chunkStorage() {
  const chunks = new Map<number, TableChunk>();
  const wholeWrites: string[] = [];
  let last = BEFORE_ANY;
  let stored: RowTable | undefined;
  const batches = (): RecordBatch[] => new Table([...chunks.values()].map(({ rows }) => rows)).batches;
  const storage: Storage = {
    takesRows: true,
    takesDefinitions: true,
    write(commits: readonly RowsCommitRecord[]) {
      for (const { timestamp, mutations } of commits) {
        const { changes, table } = mutations.find((mutation) => mutation.kind === "rows")!;
        if (changes === undefined) wholeWrites.push(String(table.schema).match(/Dictionary<(\w+)/)![1]!);
        const numbers = changes?.changed.map((rowId) => Math.floor(rowId / table.chunkPlaces)) ?? [0, 1];
        for (const number of new Set(numbers)) chunks.set(number, table.chunk(number)!);
        for (const batch of [...batches(), table.rowsAt([0]), table.rowsAt([])])
          expect(String(batch.schema)).toBe(String(table.schema));
        [stored, last] = [table, timestamp];
      }
    },
    load(visit) {
      if (stored !== undefined) visit({ key: "t", timestamp: last, chunks: batches(), table: stored });
      return last;
    },
  };
  return { storage, wholeWrites };
}

const labels = () => new Dictionary(new Utf8(), new Int8());
const pairs = new Dictionary(struct({ name: new Utf8() }).arrowType, new Int8());

test.for([
  ["a dictionary", labels(), (name: string) => name],
  ["a list of dictionaries", list(labels()), (name: string) => [name, "a"]],
  ["a dictionary of structs", pairs, (name: string) => ({ name })],
] as const)("a storage gets the whole table when the indices of %s change", async ([, column, labelOf]) => {
  const Item = rowType({ id: new Int32(), label: column as unknown as Utf8 }, { key: "id" });
  const model = Array.from({ length: 5_000 }, (_, id) => ({ id, label: labelOf("a") as string }));
  const { storage, wholeWrites } = chunkStorage();
  let db = await Khonsu.open({ storage });
  const rename = (from: number, to: number, nameOf = (id: number) => `v${id}`) =>
    db.transact((tx) => {
      for (const row of model.slice(from, to)) {
        row.label = labelOf(nameOf(row.id)) as string;
        tx.table("t", Item).upsert(row);
      }
    });
  const reopen = async () => {
    await db.close();
    db = await Khonsu.open({ storage });
    expect(await db.transact((tx) => [...tx.table("t", Item).rows()])).toEqual(model);
  };
  await db.transact((tx) => {
    tx.defineTable("t", Item);
    for (const row of model) tx.table("t", Item).insert(row);
  });
  await rename(0, 100);
  await reopen();
  await rename(4_900, 4_927);
  expect(wholeWrites).toEqual(["Int8"]);
  await rename(4_927, 4_928);
  await reopen();
  await rename(100, 200);
  await rename(0, 200, () => "a");
  expect(wholeWrites).toEqual(["Int8", "Int16"]);
  await reopen();
  await rename(0, 1);
  await reopen();
  expect(wholeWrites).toEqual(["Int8", "Int16", "Int8"]);
  await rename(0, 200);
  await rename(0, 5_000, () => "a");
  expect(wholeWrites.slice(3)).toEqual(["Int16", "Int8"]);
  await db.close();
});

test("an emptied table keeps the index type that its ordered dictionary needs", async () => {
  const label = new Dictionary(new Utf8(), new Int8(), 0, true);
  const Item = rowType({ id: new Int32(), label }, { key: "id" });
  const schemas: string[] = [];
  const write = (commits: readonly RowsCommitRecord[]) => {
    for (const mutation of commits.flatMap(({ mutations }) => mutations))
      if (mutation.kind === "rows")
        schemas.push(`${mutation.table.schema}`, `${mutation.table.rowsAt([]).schema}`);
  };
  await using db = await Khonsu.open({ storage: { takesRows: true, write } });
  await db.transact((tx) => {
    for (let id = 0; id < 200; id++) tx.table("t", Item).insert({ id, label: `v${id}` });
  });
  await db.transact((tx) => tx.table("t", Item).deleteRange({}));
  expect([schemas.length, new Set(schemas).size]).toEqual([4, 1]);
});

test("a storage without rows gets appends until the indices widen, and no read of all rows for each", async () => {
  const Item = rowType({ id: new Int32(), label: labels() }, { key: "id" });
  const written: string[] = [];
  const write = (commits: readonly CommitRecord[]) => {
    for (const mutation of commits.flatMap(({ mutations }) => mutations))
      if (mutation.kind !== "delete")
        written.push(`${mutation.kind} ${mutation.chunks[0]!.schema.fields[1]!.type}`);
  };
  await using db = await Khonsu.open({ storage: { write } });
  const put = (id: number, label: string) => db.transact((tx) => tx.table("t", Item).upsert({ id, label }));
  await put(0, "v0");
  await put(1, "v0");
  await put(2, "v2");
  // The counted values do not include this one.
  await put(1, "v1");
  using reading = vi.spyOn(RowStore.prototype, "toBatch");
  for (let id = 3; id < 128; id++) await put(id, `v${id}`);
  expect(reading).toHaveBeenCalledTimes(1);
  await put(128, "v128");
  expect(new Set(written.slice(4, -1))).toEqual(new Set(["append Dictionary<Int8, Utf8>"]));
  expect(written.at(-1)).toBe("put Dictionary<Int16, Utf8>");
});

test("batches with different index types are encoded with their values", () => {
  const Item = rowType({ id: new Int32(), label: labels() }, { key: "id" });
  const rows = Array.from({ length: 300 }, (_, id) => ({ id, label: `v${id}` }));
  const batches = [Item.toBatch(rows.slice(0, 1)), Item.toBatch(rows.slice(1))];
  expect([...Item.each(decodeBatches(encodeBatches(batches)))]).toEqual(rows);
});
