/** Replicas hold the same data as an embedded store, and share their large buffers. */
import { type IndexOptions, Khonsu, list, optional, rowType, type Transaction } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { Prng } from "@khonsu/testkit/simulator";
import {
  Binary,
  Bool,
  Dictionary,
  Float64,
  Int8,
  Int32,
  Int64,
  type RecordBatch,
  Table,
  tableFromArrays,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import { expect, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";
import { Account, createAccounts, deposit } from "./data.ts";

const flat = { id: new Int32(), name: optional(new Utf8()), n: new Float64() };
const TYPES = {
  flat: rowType({ ...flat, big: new Int64(), on: new Bool(), bytes: new Binary() }, { key: "id" }),
  nested: rowType({ ...flat, tags: list(new Utf8()) }, { key: "id" }),
  dictionary: rowType({ ...flat, city: new Dictionary(new Utf8(), new Int8()) }, { key: "id" }),
  pair: rowType({ ...flat, part: new Utf8() }, { key: ["id", "part"] }),
};
const Partial = rowType(flat, { key: "id" });
const NAMES = [null, "", "Ada", "Zoë", "漢字 😀", "a text that is longer than a few characters"];

/** One write, generated before it runs, so that both stores get the same one. */
function drawWrite(random: Prng): (tx: Transaction) => void {
  const pick = <T>(all: readonly T[]) => all[random.integer(0, all.length - 1)]!;
  const key = pick(Object.keys(TYPES)) as keyof typeof TYPES;
  const type = TYPES[key] as unknown as typeof Partial;
  const rowOf = (id: number) => {
    const number = random.integer(0, 400);
    const more = {
      flat: { big: BigInt(number) << 50n, on: number > 200, bytes: Uint8Array.of(number) },
      nested: { tags: [`${number}`] },
      dictionary: { city: `city ${number}` },
      pair: { part: pick(["a", "é"]) },
    };
    return { id, name: pick(NAMES), n: pick([-0, 0.5, Number.NaN, number]), ...more[key] };
  };
  const row = rowOf(random.integer(0, 12));
  const first = random.integer(0, 30);
  const rows = Array.from({ length: pick([0, 1, 3, 3, 3, 100]) }, (_, i) => rowOf(first + i));
  const id = (key === "pair" ? [row.id, "a"] : row.id) as number;
  const index = pick<[string, IndexOptions]>([
    ["byName", { on: ["name"] }],
    ["byNumber", { on: ["n"], unique: true }],
  ]);
  const indexes = Object.fromEntries([index]);
  const definition = { schema: type.schema, key: type.keyColumns, indexes, reuseNames: true };
  return random.weighted<(tx: Transaction) => void>([
    [8, (tx) => tx.table(key, type).upsert(row)],
    [2, (tx) => tx.table(key, type).insert(row)],
    [3, (tx) => tx.table(key, type).update(id, { n: row.n })],
    [3, (tx) => tx.table(key, type).delete(id)],
    [2, (tx) => tx.table(key, Partial).upsert({ id: row.id, name: row.name, n: row.n })],
    [2, (tx) => tx.upsert(key, type.toBatch(rows))],
    [2, (tx) => tx.append(key, type.toBatch(rows))],
    [1, (tx) => tx.write(key, type.toBatch(rows))],
    [1, (tx) => tx.delete(key)],
    [2, (tx) => tx.defineTable(key, definition)],
    [1, (tx) => tx.alterTable(key, { dropIndexes: [index[0]] })],
  ]);
}

function contentsOf(db: Khonsu): Promise<unknown> {
  return db.transact((tx) =>
    Array.from(tx.scan(), ([key, batch]) => {
      const { columns, ...description } = tx.describeTable(key)!;
      const byName = "byName" in description.indexes && tx.table(key).by("byName").page().rows;
      const rows = batch.toArray().map((row) => ({ ...row.toJSON(), tags: row.tags?.toJSON() }));
      return { key, description, byName, rows, columns: columns.map(({ name, type }) => `${name} ${type}`) };
    }),
  );
}

const seeds = Array.from({ length: howMany(6, 50) }, (_, i) => `${process.env.KHONSU_SEED ?? 1}/${i}`);

test.each(seeds)("random writes give every replica the embedded store's data (seed %s)", async (seed) => {
  const random = new Prng(seed);
  await using embedded = await Khonsu.open();
  await using opener = await SharedKhonsu.open({ maxThreads: 3, logBytes: 16_384 });
  const members = [opener, await SharedKhonsu.join(opener.handle), await SharedKhonsu.join(opener.handle)];
  for (let step = 1; step <= 120; step++) {
    const writes = Array.from({ length: random.integer(1, 3) }, () => drawWrite(random));
    const body = (tx: Transaction) => {
      for (const write of writes) write(tx);
    };
    const outcomeIn = (db: Khonsu) => db.transact(body).catch((error: { code: string }) => error.code);
    expect(await outcomeIn(members[random.integer(0, 2)]!), `step ${step}`).toBe(await outcomeIn(embedded));
    if (step % 30 !== 0) continue;
    await members.pop()!.close();
    members.push(await SharedKhonsu.join(opener.handle));
    const expected = await contentsOf(embedded);
    for (const member of members) expect(await contentsOf(member)).toEqual(expected);
  }
});

/** Two views are of the same memory if a change of one shows in the other. */
function areShared(a: RecordBatch, b: RecordBatch, column: string): boolean {
  const [one, other] = [a, b].map((batch): Uint8Array => batch.getChild(column)!.data[0]!.values);
  const before = one![0]!;
  one![0] = before + 1;
  const isShared = other![0] === before + 1;
  one![0] = before;
  return isShared;
}

const read = (db: Khonsu, key: string) => db.transact((tx) => tx.read(key)!);

test("large columns exist once: in the writer, in a member, after a join, and in a later value", async () => {
  await using db = await SharedKhonsu.open({ maxThreads: 3 });
  await using early = await SharedKhonsu.join(db.handle);
  const cities = Array.from({ length: 10_000 }, (_, i) => `city ${i % 50}`);
  const table = tableFromArrays({ n: new Float64Array(10_000) }).assign(
    new Table({ text: vectorFromArray(cities, new Utf8()), city: vectorFromArray(cities) }),
  );
  await early.transact((tx) => tx.write("key", table));
  await using late = await SharedKhonsu.join(db.handle);
  const first = await read(db, "key");
  const changed = new Table(first).assign(tableFromArrays({ n: new Float64Array(10_000).fill(5) }));
  for (const member of [early, late]) {
    const batch = await read(member, "key");
    expect(["n", "text", "city"].map((name) => areShared(first, batch, name))).toEqual([true, true, true]);
    expect([...batch.getChild("city")!]).toEqual(cities);
  }
  await db.transact((tx) => tx.write("key", changed));
  const next = await read(late, "key");
  expect(["n", "text", "city"].map((name) => areShared(first, next, name))).toEqual([false, true, true]);
});

test("a change of rows leaves the shared buffers unchanged, and the other columns shared", async () => {
  await using db = await SharedKhonsu.open({ maxThreads: 2 });
  await createAccounts(db, 10_000);
  const before = await read(db, "accounts");
  await db.transact((tx) => deposit(tx, 0, 1));
  await using late = await SharedKhonsu.join(db.handle);
  await late.transact((tx) => deposit(tx, 0, 1));
  const after = await read(late, "accounts");
  expect([Account.row(before).balance, Account.row(after).balance]).toEqual([100, 102]);
  expect(areShared(before, after, "id")).toBe(true);
});
