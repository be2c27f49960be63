/** Definition format 3: a reference that sets only some of its columns to null (TB-19, TB-24). */
import { join } from "node:path";
import { Khonsu, optional, rowType, type TransactionContext } from "@khonsu/core";
import { encodeDefinition, internalsOf } from "@khonsu/core/tables";
import { LevelStorage } from "@khonsu/storage-level";
import { Int32 } from "apache-arrow";
import { afterAll, expect, test } from "vitest";
import { connect } from "../../src/client/cluster-client.ts";
import { clientOf } from "../../src/client/embedded-store.ts";
import type { StoreClient } from "../../src/client/store-client.ts";
import { backUp, restore } from "../../src/client/transfer/backup.ts";
import { createProgress } from "../../src/progress.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LocalCluster } from "../node/local-cluster.ts";

const directory = new TemporaryDirectory("khonsu-set-null-");
const cluster = await LocalCluster.open(1);
afterAll(async () => {
  await cluster.close();
  directory[Symbol.dispose]();
});
const [quiet, FAIL] = [createProgress(true), { exists: "fail" }] as const;
/** Each of the tenants 1 and 2 has the member 7, and a ticket for it. Both tables are partitioned. */
const STORED = join(import.meta.dirname, "definition-3.khonsu");

async function expectSetNull(store: StoreClient): Promise<void> {
  await store.transact((tx) => tx.table("members").delete([1, 7]));
  const rows = await store.transact(async (tx) => [...(await tx.table("tickets").rows())]);
  expect(rows).toHaveLength(2);
  expect(rows).toContainEqual({ tenant: 1, id: 1, assignee: null });
  expect(rows).toContainEqual({ tenant: 2, id: 1, assignee: 7 });
}

const definitionText = async (tx: TransactionContext, key: string) =>
  encodeDefinition((await internalsOf(tx).batchTable(key).metadata())!.definition!);

test("a stored backup keeps the columns, through a cluster and a store on disk", async () => {
  await using client = await connect({ address: cluster.addresses });
  await restore(client, STORED, FAIL, quiet);
  const copy = join(directory.path, "copy.khonsu");
  await backUp(client, copy, quiet);
  await expectSetNull(client);
  const open = async () =>
    clientOf(await Khonsu.open({ storage: await LevelStorage.open(join(directory.path, "store")) }));
  {
    await using store = await open();
    await restore(store, copy, FAIL, quiet);
  }
  await using store = await open();
  await expectSetNull(store);
  expect(await store.transact((tx) => definitionText(tx, "members"))).toMatch(/^{"format":2,"partitioning"/);
  expect(await store.transact((tx) => definitionText(tx, "tickets"))).toMatch(/^{"format":3,"partitioning"/);
});

test("a list of all columns needs no new format, and a wrong list is refused", async () => {
  const typeWith = (options: object) =>
    rowType(
      { id: new Int32(), up: optional(new Int32()) },
      { key: "id", references: { up: { on: ["up"], table: "tree", onDelete: "set null", ...options } } },
    );
  for (const options of [{ setNull: [] }, { setNull: ["id"] }, { setNull: ["up"], onDelete: "cascade" }])
    expect(() => typeWith(options)).toThrow(/setNull/);
  await using db = await Khonsu.open();
  await db.transact((tx) => tx.defineTable("tree", typeWith({ setNull: ["up"] })));
  expect(await db.transact((tx) => definitionText(tx, "tree"))).toMatch(/^{"format":2,(?!.*setNull)/);
});
