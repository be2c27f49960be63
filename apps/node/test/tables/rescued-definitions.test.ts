/** BK-7: the partitions of rescued backups have different definitions, and every row comes back. */
import { createReadStream } from "node:fs";
import { join } from "node:path";
import { restore as restoreCluster } from "@khonsu/cluster";
import { backupFrames, keysToBackUp, tablesToBackUp } from "@khonsu/cluster/internal";
import { Khonsu, type TableOptions, type TransactionContext } from "@khonsu/core";
import { internalsOf, partitionNameOf, SQL_DEFAULT } from "@khonsu/core/tables";
import { writeFile } from "@khonsu/files/internal";
import { type DataType, Field, Float64, Int32, List, Schema, Utf8 } from "apache-arrow";
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { connect } from "../../src/client/cluster-client.ts";
import { clientOf } from "../../src/client/embedded-store.ts";
import type { StoreClient } from "../../src/client/store-client.ts";
import { restore } from "../../src/client/transfer/backup.ts";
import { createProgress } from "../../src/progress.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { deleteAll, expectWholeTables } from "./shop-tables.ts";

const directory = new TemporaryDirectory("khonsu-rescued-");
const cluster = await LocalCluster.open(1);
afterAll(async () => {
  await cluster.close();
  directory[Symbol.dispose]();
});

type Change = (tx: TransactionContext) => unknown;
type Row = Record<string, unknown>;

const field = (name: string, type: DataType = new Int32(), nullable = false) =>
  new Field(name, type, nullable);
const TILLS: TableOptions = {
  schema: new Schema([field("shop"), field("till"), field("cents"), field("note", new Utf8(), true)]),
  key: ["shop", "till"],
  partitionBy: ["shop"],
  partitions: 4,
};
const ORDINARY = { partitionBy: undefined, partitions: undefined };
const SHOPS = Array.from({ length: 24 }, (_, shop) => shop);

const alter = (options: Parameters<TransactionContext["alterTable"]>[1]) => (tx: TransactionContext) =>
  tx.alterTable("tills", options);
const define = (options: Partial<TableOptions>) => (tx: TransactionContext) =>
  tx.defineTable("tills", { key: TILLS.key, ...options });
const addColumn = (added: Field, options: Partial<TableOptions> = {}) =>
  define({ schema: new Schema([added]), ...options });
/** As in SQL, where a new column may have the former name of another. */
const renameAndAdd = (added: Field, to: string) => async (tx: TransactionContext) => {
  const { rows } = await tx.table("tills").page({ limit: 1000 });
  const fields = TILLS.schema!.fields.map((each) =>
    each.name === added.name ? each.clone({ name: to }) : each,
  );
  await tx.delete("tills");
  await tx.defineTable("tills", { ...TILLS, schema: new Schema([...fields, added]) });
  for (const { [added.name]: value, ...row } of rows as Row[])
    await tx.table("tills").insert({ ...row, [to]: value });
};
const updateAll = (changes: (shop: number) => Row) => (tx: TransactionContext) =>
  Promise.all(SHOPS.map((shop) => tx.table("tills").update([shop, shop % 3], changes(shop))));

function snapshotOf(store: StoreClient) {
  return store.transact(async (tx) => {
    const entries = [];
    for await (const entry of keysToBackUp(tx)) entries.push(entry);
    return { entries, tables: await tablesToBackUp(tx) };
  });
}

function contentOf(store: StoreClient) {
  return store.transact(async (tx) => {
    const [table] = await internalsOf(tx).listTables({ key: "tills" });
    const columns = table!.schema.fields.map((each) => `${each} ${each.nullable}`);
    const { rows } = await tx.table("tills").page({ limit: 1000 });
    return { columns, definition: table!.definition, rows: rows as Row[] };
  });
}

let files = 0;
type Share = readonly [Awaited<ReturnType<typeof snapshotOf>>, (key: string) => boolean];

/** A backup with some keys of each snapshot. */
async function backupOf(...shares: Share[]): Promise<string> {
  const path = join(directory.path, `${files++}.khonsu`);
  const tables = shares.flatMap(([{ tables }, has]) => tables.filter(({ key }) => has(key)));
  async function* entries() {
    const all = shares.flatMap(([{ entries }, has]) => entries.filter(([key]) => has(key)));
    yield* all.sort(([a], [b]) => (a < b ? -1 : 1));
  }
  await writeFile(path, backupFrames(entries(), { tables }));
  return path;
}

/** Two survivors, of which the one with the lower half of the partitions has missed the changes. */
async function survivors(changes: Change[], options: Partial<TableOptions> = {}, noteLength = 1) {
  await using source = clientOf(await Khonsu.open());
  await source.transact(async (tx) => {
    await tx.defineTable("tills", { ...TILLS, ...options });
    for (const shop of SHOPS)
      await tx.table("tills").insert({ shop, till: shop % 3, cents: shop % 2, note: "n".repeat(noteLength) });
  });
  const before = await snapshotOf(source);
  for (const change of changes) await source.transact(async (tx) => void (await change(tx)));
  const after = await snapshotOf(source);
  const sharesWith = (isMarkerOld: boolean): [Share, Share] => {
    const isOld = (key: string) => {
      const name = partitionNameOf(key);
      return name === undefined ? isMarkerOld : name.number < name.count / 2;
    };
    return [
      [before, isOld],
      [after, (key) => !isOld(key)],
    ];
  };
  return { sharesWith, latest: await contentOf(source) };
}

describe.each([
  ["an embedded store", async () => clientOf(await Khonsu.open())],
  ["a cluster", () => connect({ address: cluster.addresses })],
])("in %s", (_, open) => {
  let store: StoreClient;
  let notices: string[];
  beforeEach(async () => {
    store = await open();
    notices = [];
    return async () => {
      await deleteAll(store);
      await store[Symbol.asyncDispose]();
    };
  });

  const restoreFile = (path: string, flags: { setAside?: true; fillMissing?: true } = {}, to = store) =>
    restore(
      to,
      path,
      { exists: "replace", ...flags, onNotice: (text) => notices.push(text) },
      createProgress(true),
    );

  /** Only the last restore has to leave the table complete. */
  async function restoreAll(paths: readonly string[]): Promise<void> {
    await deleteAll(store);
    for (const path of paths.slice(0, -1))
      await restoreFile(path).catch((error) => expect(error.message).toMatch(/lacks partition/));
    await restoreFile(paths.at(-1)!);
    await expectWholeTables(store);
  }

  /** The older backup first, the newer one first, and one backup with both, each with either marker. */
  async function* everyWay({ sharesWith }: Awaited<ReturnType<typeof survivors>>) {
    for (const isMarkerOld of [true, false]) {
      const [older, newer] = sharesWith(isMarkerOld);
      const paths = [await backupOf(older), await backupOf(newer)];
      for (const way of [paths, paths.toReversed(), [await backupOf(older, newer)]]) {
        await restoreAll(way);
        yield { isInOrder: way === paths, ...(await contentOf(store)) };
      }
    }
  }

  const sqlDefault = new Map([[SQL_DEFAULT, "7"]]);
  test.each<[string, Change[], Partial<TableOptions>?]>([
    ["an added index", [define({ indexes: { byCents: { on: ["cents"] } } })]],
    ["a dropped index", [alter({ dropIndexes: ["byCents"] })], { indexes: { byCents: { on: ["cents"] } } }],
    ["an added unique index", [define({ indexes: { one: { on: ["shop"], unique: true } } })]],
    ["an added column", [addColumn(field("tax", new Int32(), true))]],
    [
      "a column with a default",
      [addColumn(field("tax"), { defaults: { tax: { kind: "constant", value: 7 } } })],
    ],
    [
      "a column with a default of SQL",
      [addColumn(new Field("tax", new Int32(), true, sqlDefault)), updateAll(() => ({ tax: 7 }))],
    ],
    [
      "a list with a default of SQL",
      [
        addColumn(new Field("taxes", new List(field("item")), true, new Map([[SQL_DEFAULT, "[7, 19]"]]))),
        updateAll(() => ({ taxes: [7, 19] })),
      ],
    ],
    ["an added default", [define({ defaults: { cents: { kind: "constant", value: 7 } } })]],
    ["an added check", [define({ checks: { paid: ["cents", ">=", 0] } })]],
    ["an added reference", [define({ references: { own: { on: ["shop", "till"], table: "tills" } } })]],
    ["a dropped check", [alter({ dropRules: ["paid"] })], { checks: { paid: ["cents", ">=", 0] } }],
    ["an added column of a copied table", [addColumn(field("tax", new Int32(), true))], { partitionBy: [] }],
    ["a renamed column of a copied table", [alter({ rename: { cents: "price" } })], { partitionBy: [] }],
    ["a dropped column", [alter({ drop: ["cents"] })]],
    [
      "a dropped and an added column",
      [alter({ drop: ["cents"] }), addColumn(field("tax", new Int32(), true))],
    ],
    ["a renamed column", [alter({ rename: { cents: "price" } })]],
    [
      "a new column with the name of a renamed one",
      [renameAndAdd(field("cents", new Int32(), true), "price")],
    ],
    ["such a column of another type", [renameAndAdd(field("cents", new Utf8(), true), "price")]],
    ["a renamed key", [alter({ rename: { shop: "branch", till: "desk" } })]],
    ["a renamed required column at the end", [alter({ drop: ["note"], rename: { cents: "price" } })]],
    [
      "a renamed indexed column at the end",
      [alter({ rename: { note: "remark" } })],
      { indexes: { byNote: { on: ["note"] } } },
    ],
  ])("the table is whole and has its latest definition across %s", async (_, changes, options) => {
    const backups = await survivors(changes, options);
    for await (const found of everyWay(backups)) expect(found).toMatchObject(backups.latest);
  });

  test.each<[string, Change[], Partial<TableOptions>?]>([
    ["more partitions", [alter({ partitions: 16 })]],
    ["fewer partitions", [alter({ partitions: 2 })]],
    [
      "an index of a copied table",
      [define({ indexes: { byCents: { on: ["cents"] } } })],
      { partitionBy: [] },
    ],
    ["a conversion of a copied table", [alter({ partitionBy: ["shop"] })], { partitionBy: [] }],
    ["a conversion to a copied table", [alter({ partitionBy: [] })]],
  ])("all rows come back across %s, and the layout of the last backup", async (_, changes, options) => {
    const backups = await survivors(changes, options);
    for await (const found of everyWay(backups))
      expect(found).toMatchObject(found.isInOrder ? backups.latest : { rows: backups.latest.rows });
  });

  test("a table that is still incomplete keeps the higher number of partitions", async () => {
    const { latest, sharesWith } = await survivors([alter({ partitions: 2 })], { partitions: 8 });
    const [[before, isOld], newer] = sharesWith(true);
    const isFirst = (key: string) => partitionNameOf(key)?.number === 0;
    const [first, others] = [isFirst, (key: string) => isOld(key) && !isFirst(key)];
    await restoreAll([
      await backupOf([before, first]),
      await backupOf(newer),
      await backupOf([before, others]),
    ]);
    expect((await contentOf(store)).rows).toEqual(latest.rows);
    expect(notices).toContainEqual(expect.stringContaining("although its latest definition"));
  });

  test.each([[["shop"]], [[]]])(
    "an earlier backup says that it replaces later rows, by %j",
    async (partitionBy) => {
      const changes = [addColumn(field("tax", new Int32(), true)), updateAll(() => ({ tax: 1 }))];
      const { latest, sharesWith } = await survivors(changes, { partitionBy });
      const [older, [after]] = sharesWith(true);
      const newer = await backupOf([after, (key) => partitionNameOf(key)?.number !== 0]);
      await restoreAll([newer, await backupOf(older)]);
      expect(notices.at(-1)).toContain("restore that one again");
      const copies = (await snapshotOf(store)).entries.filter(([key]) => partitionNameOf(key)?.isCopy);
      expect(copies.filter(([, rows]) => rows.getChild("tax")!.nullCount < SHOPS.length)).toEqual([]);
      await restoreFile(newer);
      const { rows } = await contentOf(store);
      expect(rows.length).toBe(latest.rows.length);
      expect(rows.filter(({ tax }) => tax === 1).length).toBeGreaterThan(SHOPS.length / 2);
    },
  );

  test("an ordinary table supplies the partitions that a later backup lacks", async () => {
    const changes = [alter({ partitionBy: ["shop"] }), addColumn(field("tax", new Int32(), true))];
    const { latest, sharesWith } = await survivors(changes, ORDINARY);
    const [older, newer] = sharesWith(true);
    for (const way of [[await backupOf(older), await backupOf(newer)], [await backupOf(older, newer)]]) {
      await restoreAll(way);
      expect(await contentOf(store)).toEqual(latest);
    }
  });

  test("a complete table with other partition columns supplies them too", async () => {
    const { latest, sharesWith } = await survivors([alter({ partitionBy: ["till"] })]);
    const [[before], newer] = sharesWith(true);
    await restoreAll([await backupOf([before, () => true]), await backupOf(newer)]);
    expect(await contentOf(store)).toEqual(latest);
  });

  test("a backup with only a later marker changes the definition, and keeps the rows", async () => {
    const { latest, sharesWith } = await survivors([alter({ rename: { cents: "price" } })]);
    const [[before], [after]] = sharesWith(true);
    await restoreAll([
      await backupOf([before, () => true]),
      await backupOf([after, (key) => key === "tills"]),
    ]);
    expect(await contentOf(store)).toEqual(latest);
    expect(notices).toEqual([expect.stringContaining('"cents" is renamed to "price"')]);
  });

  test("a required column becomes optional if the earlier rows have no value for it", async () => {
    const filled = [addColumn(field("tax", new Float64(), true)), updateAll(() => ({ tax: 1 }))];
    const backups = await survivors([...filled, addColumn(field("tax", new Float64()))]);
    for await (const { rows } of everyWay(backups)) {
      expect(rows.map(({ shop }) => shop)).toEqual(SHOPS);
      expect(new Set(rows.map(({ tax }) => tax))).toEqual(new Set([null, 1]));
    }
    expect(notices[0]).toContain('"tax" becomes optional');
  });

  test("large partitions are converted, and an interrupted restore loses none", async () => {
    const changes = [alter({ rename: { cents: "price" }, partitions: 8 })];
    const { latest, sharesWith } = await survivors(changes, {}, 150_000);
    const paths = await Promise.all(sharesWith(true).map((share) => backupOf(share)));
    for (const [first, second] of [paths, paths.toReversed()]) {
      await deleteAll(store);
      await expect(restoreFile(first!)).rejects.toThrow("lacks");
      for (let allowed = 1, isDone = false; !isDone; allowed++) {
        let left = allowed;
        const transact: StoreClient["transact"] = (body, options) =>
          left-- > 0 ? store.transact(body, options) : Promise.reject(new Error("killed"));
        await restoreFile(second!, {}, { ...store, transact }).then(
          () => (isDone = true),
          (error) => expect(error.message).toMatch(/^killed/),
        );
      }
      await expectWholeTables(store);
      expect(await contentOf(store)).toEqual(latest);
    }
  });

  const recreate = (options: Partial<TableOptions>) => async (tx: TransactionContext) => {
    const { rows } = await tx.table("tills").page({ limit: 1000 });
    await tx.delete("tills");
    await tx.defineTable("tills", { ...TILLS, ...options });
    for (const row of rows) await tx.table("tills").insert(row);
  };
  const withFloats = new Schema(TILLS.schema!.fields.with(2, field("cents", new Float64())));
  test.each<[string, Change[], RegExp]>([
    [
      "a column that may be renamed or new",
      [alter({ rename: { note: "remark" } })],
      /"note" was dropped, or renamed/,
    ],
    [
      "a last column whose name may be used again",
      [renameAndAdd(field("note", new Utf8(), true), "remark")],
      /"note" was dropped, or renamed/,
    ],
    ["another type", [recreate({ schema: withFloats })], /"cents" has the types/],
    ["another key", [recreate({ key: "shop" })], /primary key/],
    ["other partition columns", [alter({ partitionBy: ["till"] })], /divided by/],
    [
      "a check that earlier rows break",
      [updateAll(() => ({ cents: 5 })), define({ checks: { paid: ["cents", ">", 0] } })],
      /paid/,
    ],
  ])("%s is refused before anything changes, and the remedy keeps every row", async (_, changes, reason) => {
    const shares = (await survivors(changes)).sharesWith(true);
    const [older, newer] = await Promise.all(shares.map((share) => backupOf(share)));
    const shopsIn = ({ entries }: Share[0], has: Share[1] = () => true) =>
      entries.filter(([key]) => has(key)).flatMap(([, rows]) => [...rows.getChild("shop")!]);
    const all = shares.flatMap((share) => shopsIn(...share)).sort();
    for (const way of [[older!, newer!], [newer!, older!], [await backupOf(...shares)]]) {
      await deleteAll(store);
      if (way.length > 1) await expect(restoreFile(way[0]!)).rejects.toThrow("lacks");
      const before = await snapshotOf(store);
      const refusal = await restoreFile(way.at(-1)!, { fillMissing: true }).catch((error) => error);
      expect(refusal).toMatchObject({
        code: "KHONSU_SCHEMA_MISMATCH",
        message: expect.stringMatching(reason),
      });
      expect(refusal.message).toContain("--set-aside");
      expect((await snapshotOf(store)).tables).toEqual(before.tables);
      await restoreFile(way.at(-1)!, { setAside: true, fillMissing: true });
      await expectWholeTables(store);
      expect(shopsIn(await snapshotOf(store)).sort()).toEqual(all);
      expect(notices.at(-1)).toContain('"tills_rescued" has the rows');
    }
  });

  test("partitions beside an ordinary table of the same definition are named, and can be kept", async () => {
    const { sharesWith } = await survivors([alter({ partitionBy: ["shop"] })], ORDINARY);
    const path = await backupOf(...sharesWith(true));
    await restoreFile(path);
    expect((await contentOf(store)).rows).toHaveLength(SHOPS.length);
    expect(notices).toEqual([expect.stringContaining("--set-aside")]);
    await restoreFile(path, { setAside: true });
    expect(await store.transact((tx) => tx.has("tills_rescued"))).toBe(true);
  });

  test("without --exists replace, the definition of the target stays", async () => {
    const { sharesWith } = await survivors([alter({ drop: ["cents"] })]);
    const [older, newer] = await Promise.all(sharesWith(true).map((share) => backupOf(share)));
    await expect(restoreFile(older!)).rejects.toThrow("lacks");
    const before = await snapshotOf(store);
    await expect(restore(store, newer!, { exists: "fail" }, createProgress(true))).rejects.toMatchObject({
      code: "KHONSU_KEY_EXISTS",
    });
    expect((await snapshotOf(store)).tables).toEqual(before.tables);
  });
});

test("the function of the cluster reconciles a backup too", async () => {
  await using store = await connect({ address: cluster.addresses });
  const { latest, sharesWith } = await survivors([alter({ rename: { cents: "price" }, partitions: 8 })]);
  const path = await backupOf(...sharesWith(true));
  await restoreCluster(cluster.node(1).session(), () => createReadStream(path));
  await expectWholeTables(store);
  expect(await contentOf(store)).toEqual(latest);
});
