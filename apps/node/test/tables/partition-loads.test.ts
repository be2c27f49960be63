/** UP-10: uploads, `put`, `import` and `export` of partitioned tables. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Khonsu } from "@khonsu/core";
import { internalsOf } from "@khonsu/core/tables";
import { writeBatches } from "@khonsu/files";
import { connectCluster } from "@khonsu/transport-connect";
import { makeVector, Table, tableFromArrays } from "apache-arrow";
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { connect } from "../../src/client/cluster-client.ts";
import { clientOf } from "../../src/client/embedded-store.ts";
import { scanKeys } from "../../src/client/scan-store.ts";
import type { StoreClient } from "../../src/client/store-client.ts";
import { type LoadHow, loadTable } from "../../src/client/tables/load-table.ts";
import { exportToDirectory } from "../../src/client/transfer/export-directory.ts";
import { exportToFile } from "../../src/client/transfer/export-file.ts";
import { runImport } from "../../src/client/transfer/run-import.ts";
import { createProgress } from "../../src/progress.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { deleteAll, expectWholeTables, openShops, Price, Sale, shopRows } from "./shop-tables.ts";

const directory = new TemporaryDirectory("khonsu-loads-");
const cluster = await LocalCluster.open(1);
const client = await connectCluster({ addresses: cluster.addresses });
afterAll(async () => {
  await client.close();
  await cluster.close();
  directory[Symbol.dispose]();
});
const quiet = createProgress(true);
const KEYED = { primaryKey: ["shop", "id"] };
const PARTITIONED = { ...KEYED, partitionBy: ["shop"], partitions: 4 };

let files = 0;
const newPath = (ending: string) => join(directory.path, `${files++}${ending}`);

/** Rows with ids from `first`, in seven shops. */
function visits(first: number, count: number, n = 0): Table {
  const id = Int32Array.from({ length: count }, (_, i) => first + i);
  return new Table({
    shop: makeVector(id.map((each) => each % 7)),
    id: makeVector(id),
    n: makeVector(id.map(() => n)),
  });
}

/** It uploads rows of any size. */
async function connected(): Promise<StoreClient> {
  const store = await connect({ address: cluster.addresses });
  return {
    ...store,
    upload: (key, batches, options) => store.upload!(key, batches, { ...options, inlineBytes: 0 } as never),
  };
}

describe.each([
  ["an embedded store", async () => clientOf(await Khonsu.open())],
  ["a cluster", connected],
])("in %s", (_, open) => {
  let store: StoreClient;
  beforeEach(async () => {
    store = await open();
    return async () => {
      await deleteAll(store);
      await store[Symbol.asyncDispose]();
    };
  });

  async function put(rows: Table, how: LoadHow): Promise<void> {
    const path = newPath(".arrow");
    await writeBatches(path, rows.batches);
    await loadTable(
      async () => ({ ...store, async [Symbol.asyncDispose]() {} }),
      "visits",
      [path],
      how,
      quiet,
    );
    await expectWholeTables(store);
  }

  const summary = () =>
    store.transact(async (tx) => {
      const rows = (await tx.read("visits"))!;
      const { partitioning } = (await internalsOf(tx).listTables({ key: "visits" }))[0]!.definition!;
      return [rows.numRows, [...rows.getChild("n")!].reduce((a, b) => a + b, 0), partitioning?.count];
    });

  test("put creates the partitions, and every mode keeps them", async () => {
    await put(visits(0, 100), PARTITIONED);
    await put(visits(100, 50, 1), { append: true });
    await put(visits(140, 20, 2), { upsert: true });
    expect(await summary()).toEqual([160, 40 + 40, 4]);
    await put(visits(160, 1), { ...KEYED, append: true, index: [{ name: "byN", on: ["n"] }] });
    await expect(put(visits(150, 50), { append: true })).rejects.toMatchObject({
      code: "KHONSU_CONSTRAINT_VIOLATED",
    });
    await expect(put(visits(0, 1), { ...PARTITIONED, ifAbsent: true })).rejects.toMatchObject({
      code: "KHONSU_VERSION_MISMATCH",
    });
    expect(await summary()).toEqual([161, 80, 4]);
    // One row leaves three partitions empty.
    await put(visits(0, 1, 5), {});
    expect(await summary()).toEqual([1, 5, 4]);
    await put(visits(0, 30), KEYED);
    expect(await summary()).toEqual([30, 0, 4]);
    await put(visits(0, 40), { ...PARTITIONED, partitions: 256 });
    expect(await summary()).toEqual([40, 0, 256]);
    await put(visits(0, 20), { primaryKey: ["id"] });
    expect(await summary()).toEqual([20, 0, undefined]);
  });

  test("an append creates a partitioned table, and bad flags change nothing", async () => {
    await put(visits(0, 100), { ...PARTITIONED, append: true });
    const refusals: [LoadHow, RegExp][] = [
      [{ ...PARTITIONED, partitions: 3 }, /power of two/],
      [{ ...PARTITIONED, partitionBy: ["n"] }, /must contain the partition column "n"/],
      [{ ...KEYED, unique: [{ name: "byId", on: ["id"] }] }, /unique index "byId" must contain/],
      [{ ...PARTITIONED, partitions: 8, append: true }, /Convert it/],
    ];
    for (const [how, message] of refusals) await expect(put(visits(100, 9), how)).rejects.toThrow(message);
    expect(await summary()).toEqual([100, 0, 4]);
  });

  test("an export has each row once, and its directory fills partitioned tables again", async () => {
    await openShops(store);
    const [before, file, folder] = [await shopRows(store), newPath(".csv"), newPath("")];
    expect(await exportToFile(store, file, { prefix: "pri" }, quiet)).toEqual({
      keys: 1,
      rows: 3,
      incomplete: [],
    });
    await exportToFile(store, file, { prefix: "sales", withKeys: true }, quiet);
    expect(readFileSync(file, "utf8").match(/^sales,/gm)).toHaveLength(24);
    expect(await exportToDirectory(store, folder, { address: [], prefix: "sales" }, quiet)).toMatchObject({
      keys: 1,
      rows: 24,
    });
    await store.transact((tx) => tx.table("sales", Sale).insert({ shop: 1, item: 2, note: "later" }));
    await runImport(store, folder, { prefix: "sales", rows: 10, exists: "replace" }, quiet);
    await expectWholeTables(store);
    expect(await shopRows(store)).toEqual(before);
    expect(
      (await scanKeys(store, { prefix: "s" })).toArray().map(({ rows, version }) => [rows, version]),
    ).toEqual([
      [24n, null],
      [12n, null],
    ]);
  });
});

test("an upload streams through the rules of a partitioned table, and to each copy", async () => {
  await using store = await connected();
  await openShops(store);
  const load = async (key: string, rows: Table) => {
    await using upload = await client.upload(key, rows.batches, { inlineBytes: 0, mode: "append" });
    expect(upload.batch.numRows).toBe(0);
    await client.transact((tx) => tx.load(upload, { mode: "append" }));
  };
  await load("prices", tableFromArrays({ item: Int32Array.of(3) }));
  const sales = (...shops: number[]) =>
    tableFromArrays({
      shop: Int32Array.from(shops),
      item: Int32Array.from(shops, () => 3),
      note: shops.map(String),
    });
  await expect(load("sales", sales(1, 12))).rejects.toMatchObject({ rule: "ofShop" });
  await load("sales", sales(0, 1, 2, 3, 4, 5, 6, 7, 8));
  await expectWholeTables(store);
  expect((await shopRows(store)).map(({ length }) => length)).toEqual([4, 12, 33]);
  await expect(client.transact((tx) => tx.table("prices", Price).delete(3))).rejects.toMatchObject({
    rule: "ofItem",
  });
  await deleteAll(store);
});

test("rows that were uploaded for other partitions are refused", async () => {
  const rows = visits(0, 50);
  await client.transact((tx) => tx.defineTable("visits", { schema: rows.schema, key: KEYED.primaryKey }));
  for (const partitioning of [{ partitionBy: ["shop"] }, { partitions: 2 }, { partitionBy: null }]) {
    await using upload = await client.upload("visits", rows.batches, { inlineBytes: 0 });
    await using other = await connected();
    await other.transact((tx) => tx.alterTable("visits", partitioning));
    for (const mode of ["append", "write"] as const)
      await expect(client.transact((tx) => tx.load(upload, { mode }))).rejects.toThrow("Upload them again");
    await expectWholeTables(other);
    expect(await client.transact((tx) => tx.table("visits").count())).toBe(0);
  }
});
