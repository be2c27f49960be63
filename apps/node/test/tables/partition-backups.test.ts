/** BK-5, BK-6: backups and restores of partitioned tables, in an embedded store and in a cluster. */
import { createReadStream, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { backup, restore as restoreCluster } from "@khonsu/cluster";
import { backupFrames, keysToBackUp, tablesToBackUp, verifyBackup } from "@khonsu/cluster/internal";
import { Khonsu, rowType } from "@khonsu/core";
import { internalsOf, partitionKey, partitionNameOf } from "@khonsu/core/tables";
import { writeFile } from "@khonsu/files/internal";
import { Int32, tableFromArrays } from "apache-arrow";
import { afterAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/cluster-client.ts";
import { clientOf } from "../../src/client/embedded-store.ts";
import type { StoreClient } from "../../src/client/store-client.ts";
import { backUp, restore } from "../../src/client/transfer/backup.ts";
import { createProgress } from "../../src/progress.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { deleteAll, expectWholeTables, openShops, Sale, Shop, shopRows } from "./shop-tables.ts";

const directory = new TemporaryDirectory("khonsu-backup-");
const cluster = await LocalCluster.open(1);
afterAll(async () => {
  await cluster.close();
  directory[Symbol.dispose]();
});
const quiet = createProgress(true);
const STORED = join(import.meta.dirname, "format-3.khonsu");
const JOBS = partitionKey({ table: "sales/khonsu.jobs.v1", count: 4, number: 2, isCopy: false });
const [FAIL, REPLACE] = [{ exists: "fail" }, { exists: "replace" }] as const;
const LACKS = { code: "KHONSU_STORAGE_CORRUPT" };
const Gift = rowType(
  { shop: new Int32() },
  { key: "shop", references: { to: { on: ["shop"], table: "shops" } } },
);

let files = 0;
const newPath = () => join(directory.path, `${files++}.khonsu`);
const formatOf = (path: string) => readFileSync(path).readUInt32LE(8);
const embedded = async () => clientOf(await Khonsu.open());
const connected = () => connect({ address: cluster.addresses });

async function backupOf(store: StoreClient): Promise<string> {
  const path = newPath();
  await backUp(store, path, quiet);
  return path;
}

/** As a rescue would write it. */
async function backupWith(store: StoreClient, isKept: (key: string) => boolean): Promise<string> {
  const path = newPath();
  await store.transact(async (tx) => {
    async function* entries() {
      for await (const entry of keysToBackUp(tx)) if (isKept(entry[0])) yield entry;
    }
    await writeFile(path, backupFrames(entries(), { tables: await tablesToBackUp(tx) }));
  });
  return path;
}

/** Its partitions of "sales" are large enough for an upload and a transaction each. */
const source = await embedded();
await openShops(source, 140_000);
const [rows, whole] = [await shopRows(source), await backupOf(source)];

test("a backup has format 3, and counts each table and row once", async () => {
  const store = await embedded();
  await store.transact((tx) => tx.defineTable("plain", rowType({ id: new Int32() }, { key: "id" })));
  await openShops(store);
  await store.transact((tx) => tx.write(JOBS, tableFromArrays({ id: [1] })));
  const path = newPath();
  // The marks of the sequences are a table with one row.
  expect(await backUp(store, path, quiet)).toEqual({ keys: 6, rows: 3 + 12 + 24 + 2, incomplete: [] });
  expect(formatOf(path)).toBe(3);
  expect(await restore(await embedded(), path, FAIL, quiet)).toMatchObject({ keys: 6, rows: 41 });
});

describe.each([
  ["an embedded store", embedded],
  ["a cluster", connected],
])("in %s", (_, open) => {
  let store: StoreClient;
  beforeEach(async () => {
    store = await open();
    return async () => {
      await deleteAll(store);
      await store.transact((tx) => tx.delete(JOBS));
      await store[Symbol.asyncDispose]();
    };
  });

  test("a stored backup of format 3 has its rules, its sequence and the tables of a partition route", async () => {
    await restore(store, STORED, FAIL, quiet);
    await expectWholeTables(store);
    expect((await shopRows(store)).map(({ length }) => length)).toEqual([3, 12, 24]);
    expect(await store.transact(async (tx) => (await tx.read(JOBS))?.numRows)).toBe(1);
    const sell = (shop: number) =>
      store.transact((tx) => tx.table("sales", Sale).insert({ shop, item: 0, note: "" }));
    expect((await sell(3))[1]).toBeGreaterThan(24);
    await expect(sell(12)).rejects.toMatchObject({ rule: "ofShop" });
  });

  test("a backup restores, and so does its own backup", async () => {
    await restore(store, whole, FAIL, quiet);
    await expectWholeTables(store);
    const copy = await embedded();
    await restore(copy, await backupOf(store), FAIL, quiet);
    expect(await shopRows(copy)).toEqual(rows);
    await expect(restore(store, whole, FAIL, quiet)).rejects.toMatchObject({ code: "KHONSU_KEY_EXISTS" });
    expect(await shopRows(store)).toEqual(rows);
  });

  test("a replaced table loses all its partitions, and each new one has the target's referrers", async () => {
    await openShops(store);
    await store.transact((tx) => tx.alterTable("sales", { partitions: 8 }));
    await store.transact((tx) => tx.table("gifts", Gift).insert({ shop: 11 }));
    await restore(store, whole, REPLACE, quiet);
    await expectWholeTables(store);
    expect(await shopRows(store)).toEqual(rows);
    const shops = await store.transact((tx) => tx.describeTable("shops"));
    expect(shops!.rules!.referrers.toSorted()).toEqual(["gifts", "sales"]);
  });

  test("an ordinary table replaces a partitioned one", async () => {
    await openShops(store);
    const plain = await embedded();
    await plain.transact((tx) => tx.write("sales", tableFromArrays({ n: [1] })));
    await using other = open === connected ? await open() : undefined;
    await restore(other ?? store, await backupOf(plain), REPLACE, quiet);
    await expectWholeTables(store);
    expect(await store.transact(async (tx) => (await tx.read("sales"))?.numRows)).toBe(1);
  });

  test("an orphan in any partition is named", async () => {
    const broken = await embedded();
    await openShops(broken);
    await broken.transact(async (tx) => {
      await tx.alterTable("sales", { dropRules: ["ofShop"] });
      await tx.table("shops", Shop).delete(7);
    });
    await openShops(store);
    const path = await backupWith(broken, (key) => key.includes("shops"));
    await expect(restore(store, path, REPLACE, quiet)).rejects.toThrow(/All keys are restored.*ofShop.*7/);
  });

  test.each([{}, { restart: true } as const])(
    "an interrupted restore is no smaller table, and resumes with %o",
    async (how) => {
      await openShops(store);
      let isCut = false;
      const cut: StoreClient = {
        ...store,
        async transact(body, options) {
          if (isCut) throw new Error("killed");
          const result = await store.transact(body, options);
          const [sales] = await store.transact((tx) => internalsOf(tx).listTables({ key: "sales" }));
          isCut = sales!.partitions!.length === 2;
          return result;
        },
      };
      await expect(restore(cut, whole, REPLACE, quiet)).rejects.toThrow("killed");
      await expect(store.transact((tx) => tx.table("sales", Sale).count())).rejects.toMatchObject(LACKS);
      await expect(store.transact((tx) => tx.read("sales"))).rejects.toMatchObject(LACKS);
      await restore(store, whole, { ...REPLACE, ...how }, quiet);
      await expectWholeTables(store);
      expect(await shopRows(store)).toEqual(rows);
    },
  );

  const isLow = (key: string) => (partitionNameOf(key)?.number ?? 0) < 2;

  test("the backups of two survivors complete each other, although only one has the markers", async () => {
    const high = await backupWith(source, (key) => !isLow(key));
    await expect(restore(store, high, REPLACE, quiet)).rejects.toMatchObject({
      ...LACKS,
      message: expect.stringContaining('"sales" lacks partitions 0 to 1 of 4, and "shops" lacks'),
    });
    await restore(store, await backupWith(source, isLow), REPLACE, quiet);
    await expectWholeTables(store);
    expect(await shopRows(store)).toEqual(rows);
  });

  test("partitions that are lost can be created without rows", async () => {
    await restore(store, await backupWith(source, isLow), { ...FAIL, fillMissing: true }, quiet);
    await expectWholeTables(store);
    const [prices, shops, sales] = await shopRows(store);
    expect(prices).toEqual(rows[0]);
    expect(shops!.length).toBeGreaterThan(0);
    expect(shops!.length).toBeLessThan(12);
    expect(sales).toHaveLength(2 * shops!.length);
  });
});

test("the functions of the cluster restore into an empty one only, and back it up", async () => {
  await using store = await connected();
  const session = cluster.node(1).session();
  const open = () => createReadStream(whole);
  await store.transact((tx) => tx.write(JOBS, tableFromArrays({ id: [1] })));
  await expect(restoreCluster(session, open)).rejects.toMatchObject({ code: "KHONSU_RESTORE_NOT_EMPTY" });
  await store.transact((tx) => tx.delete(JOBS));
  await restoreCluster(session, open);
  await restoreCluster(session, open, { resume: true });
  await expectWholeTables(store);
  const chunks: Uint8Array[] = [];
  await backup(session, { write: async (bytes) => void chunks.push(bytes) });
  const [path, copy] = [newPath(), await embedded()];
  writeFileSync(path, Buffer.concat(chunks));
  await restore(copy, path, FAIL, quiet);
  expect(await shopRows(copy)).toEqual(rows);
});

test("the function backup rejects after it has written a table that lacks partitions", async () => {
  const own = await LocalCluster.open(1);
  onTestFinished(() => own.close());
  const session = own.node(1).session();
  const lacking = await backupWith(source, (key) => partitionNameOf(key)?.number !== 2);
  await expect(restoreCluster(session, () => createReadStream(lacking))).rejects.toMatchObject(LACKS);
  const chunks: Uint8Array[] = [];
  await expect(backup(session, { write: async (bytes) => void chunks.push(bytes) })).rejects.toMatchObject(
    LACKS,
  );
  await verifyBackup(Readable.from(chunks));
});

test("a restore pauses the jobs of its target before it replaces any key", async () => {
  const store = await embedded();
  const jobs = join(import.meta.dirname, "../app/jobs-2.khonsu");
  await restore(store, jobs, { ...FAIL, runJobs: true }, quiet);
  const written: string[] = [];
  const watching = (async () => {
    for await (const { changes } of store.watch({})) {
      written.push(...changes.map(({ key }) => key));
      if (written.includes("counts")) return written.length - changes.length;
    }
    return 0;
  })();
  await restore(store, jobs, REPLACE, quiet);
  expect(written.slice(0, await watching)).toContain("counts/khonsu.jobs.v1");
});
