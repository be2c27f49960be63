/** Tests names and types that do not pass through Arrow IPC unchanged. None may stop a store (AV-25). */
import { rowType, type TransactionContext } from "@khonsu/core";
import { SqlDatabase, sql } from "@khonsu/sql";
import {
  type DataType,
  Decimal,
  DenseUnion,
  Dictionary,
  Field,
  FixedSizeList,
  Float32,
  Int8,
  Int32,
  List,
  Map_,
  Schema,
  SparseUnion,
  Struct,
  Table,
  TimestampSecond,
  tableFromArrays,
  Utf8,
} from "apache-arrow";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { inMemory, onDisk, oneNode, type Subject, sharedStore, simulatedCluster } from "./subjects.ts";

const MARKED = "\ufeffid";
const BROKEN = "x\ud83d";

const field = (name: string, type: DataType) => new Field(name, type, true);
const numbers = (columns: Record<string, number[]>) =>
  tableFromArrays(
    Object.fromEntries(Object.entries(columns).map(([name, all]) => [name, Int32Array.from(all)])),
  );
const Plain = rowType({ id: new Int32(), n: new Int32() }, { key: "id", indexes: { byN: { on: ["n"] } } });
const add = (tx: TransactionContext, key: string, type: DataType) =>
  tx.defineTable(key, { schema: new Schema([field("added", type)]), key: "id" });

const widest = (type: DataType) => new FixedSizeList(2 ** 31 - 1, field("item", type));
const dictionaryOf = (type: DataType, id?: number) => new Dictionary(type, new Int8(), id);
const MALFORMED: readonly DataType[] = [
  new DenseUnion([], []),
  new SparseUnion([300], [field("a", new Int32())]),
  new Map_(field("entries", new Struct([field("key", new Utf8())])) as never),
  dictionaryOf(dictionaryOf(new Utf8())),
  dictionaryOf(new Utf8(), 1.5),
  dictionaryOf(new Utf8(), 2 ** 60),
  new Dictionary(new Utf8(), new Float32() as never),
  widest(widest(new Int32())),
];
const UNUSUAL: readonly DataType[] = [
  new Decimal(2, undefined as never),
  new TimestampSecond("\ufeffUTC"),
  dictionaryOf(new Struct([field(MARKED, new Int8()), field(BROKEN, new Int8())])),
];

describe.each<[string, () => Promise<Subject>]>([
  ["in memory", inMemory],
  ["on disk", () => onDisk()],
  ["shared by threads", sharedStore],
  ["a simulated cluster", () => simulatedCluster(1)],
  ["a node", () => oneNode(false)],
])("%s", (_, open) => {
  let subject: Subject;
  beforeAll(async () => {
    subject = await open();
  });
  afterAll(() => subject.close());

  const transact = <T>(body: (tx: TransactionContext) => T) =>
    subject.settle(subject.store.transact(async (tx) => body(tx), {}));
  const rowsOf = async (key: string) =>
    (await transact((tx) => tx.read(key)))!.toArray().map((row) => ({ ...row }));
  const withRow = (key: string) => transact((tx) => tx.table(key, Plain).insert({ id: 1, n: 1 }));

  test("names that begin with a byte order mark are kept", async () => {
    const Marked = rowType({ [MARKED]: new Int32(), id: new Int32() }, { key: MARKED });
    await transact((tx) => tx.write("t/plain", numbers({ [MARKED]: [1], id: [5] })));
    await withRow("t/renamed");
    await transact((tx) => tx.alterTable("t/renamed", { rename: { n: MARKED } }));
    await subject.restart();
    await transact((tx) => tx.table("t/plain", Marked).update(1, { id: 6 }));
    await transact((tx) => tx.upsert("t/renamed", numbers({ id: [1] })));
    expect(await rowsOf("t/plain")).toEqual([{ [MARKED]: 1, id: 6 }]);
    expect(await transact((tx) => tx.table("t/renamed").by("byN").get(1))).toEqual({ id: 1, [MARKED]: 1 });
  });

  test("a definition refuses a column name with a lone surrogate, which other columns may have", async () => {
    await withRow("t/broken");
    const uses: ((tx: TransactionContext) => unknown)[] = [
      (tx) => tx.alterTable("t/broken", { rename: { id: BROKEN } }),
      (tx) => tx.defineTable("t/other", { schema: numbers({ [BROKEN]: [1] }).schema, key: BROKEN }),
      (tx) => tx.upsert("t/other", numbers({ [BROKEN]: [1] }), { keyColumn: BROKEN }),
      (tx) => tx.table("t/other", rowType({ [BROKEN]: new Int32() }, { key: BROKEN })).get(1),
    ];
    for (const use of uses)
      await expect(transact(use)).rejects.toMatchObject({ code: "KHONSU_INVALID_OPTION" });
    await expect(
      transact((tx) => tx.write("t/other", numbers({ [BROKEN]: [1], [BROKEN.toWellFormed()]: [1] }))),
    ).rejects.toMatchObject({ code: "KHONSU_INVALID_BATCH" });
    for (const value of [1, 2]) await transact((tx) => tx.append("t/other", numbers({ [BROKEN]: [value] })));
    expect((await rowsOf("t/other")).flatMap(Object.values)).toEqual([1, 2]);
  });

  test("a column of a malformed type is refused, and one of an unusual type is kept", async () => {
    await withRow("t/malformed");
    for (const type of MALFORMED) {
      await expect(transact((tx) => add(tx, "t/malformed", type))).rejects.toMatchObject({
        code: expect.stringMatching(/^KHONSU_(UNSUPPORTED_TYPE|INVALID_BATCH)$/),
      });
    }
    const twice = new Schema([field("id", new Int32()), field("a", new Int8()), field("a", new Int8())]);
    for (const key of ["t/malformed", "t/new"]) {
      const defining = transact((tx) => tx.defineTable(key, { schema: twice, key: "id" }));
      await expect(defining).rejects.toThrow('two columns are named "a"');
    }
    for (const [i, type] of UNUSUAL.entries()) {
      await withRow(`t/unusual${i}`);
      await transact((tx) => add(tx, `t/unusual${i}`, type));
    }
    await subject.restart();
    expect(await rowsOf("t/malformed")).toEqual([{ id: 1, n: 1 }]);
    for (const [i, type] of UNUSUAL.entries()) {
      await transact((tx) => add(tx, `t/unusual${i}`, type));
      expect(await rowsOf(`t/unusual${i}`)).toEqual([{ id: 1, n: 1, added: null }]);
    }
  });

  test("an ordered dictionary may have narrow dictionaries within its values", async () => {
    const tags = new Dictionary(
      new List(field("item", dictionaryOf(new Utf8()))),
      new Int32(),
      undefined,
      true,
    );
    const Tagged = rowType({ id: new Int32(), tags }, { key: "id" });
    const rows = [1, 2, 3].map((id) => ({ id, tags: ["x", `y${id}`] }));
    await transact((tx) => tx.defineTable("t/tagged", Tagged));
    for (const row of rows) await transact((tx) => tx.table("t/tagged", Tagged).insert(row as never));
    // The replicas of a shared store take turns.
    for (let i = 0; i < 3; i++) expect(JSON.stringify(await rowsOf("t/tagged"))).toBe(JSON.stringify(rows));
  });

  test("a table of empty arrays is written and appended", async () => {
    await transact((tx) => tx.write("t/empty", numbers({ id: [] })));
    expect(await rowsOf("t/empty")).toEqual([]);
    for (const ids of [[1], []]) await transact((tx) => tx.append("t/empty", numbers({ id: ids })));
    expect(await rowsOf("t/empty")).toEqual([{ id: 1 }]);
  });

  test("AV-24: SQL finds an own row with a new value of an ordered dictionary", async () => {
    const level = new Dictionary(new Utf8(), new Int8(), 1, true);
    const Alert = rowType({ id: new Int32(), level }, { key: "id", indexes: { byLevel: { on: ["level"] } } });
    await transact((tx) => tx.table("t/alerts", Alert).insert({ id: 0, level: "low" }));
    const change = async () => {
      await using database = new SqlDatabase(subject.store);
      const session = database.openSession();
      const transaction = await session.begin();
      for (const text of [
        `insert into "t/alerts" values (1, 'medium')`,
        `update "t/alerts" set level = 'high' where id = 1`,
        `update "t/alerts" set level = 'severe' where level = 'high'`,
      ])
        await session.execute(text, undefined, { transaction });
      await transaction.commit();
    };
    await subject.settle(change(), true);
    expect(await rowsOf("t/alerts")).toEqual([
      { id: 0, level: "low" },
      { id: 1, level: "severe" },
    ]);
  });

  test("a table of only a schema with nested columns is written and merged", async () => {
    const items = new List(field("item", new Struct([field("a", dictionaryOf(new Utf8()))])));
    const empty = () => new Table(new Schema([field("id", new Int32()), field("items", items)]));
    await transact((tx) => tx.write("t/nested", empty()));
    await transact((tx) => tx.append("t/nested", empty()));
    await transact((tx) => tx.upsert("t/nested", empty()));
    expect(await rowsOf("t/nested")).toEqual([]);
  });
});

test("SQL keeps a byte order mark in a name, and accepts members without names", async () => {
  const subject = await inMemory();
  await subject.store.transact(async (tx) => tx.write("t", numbers({ [MARKED]: [1], id: [5] })), {});
  const result = await sql(subject.store, `select * from t where "${MARKED}" = 1`);
  expect(result.toArray().map((row) => ({ ...row }))).toEqual([{ [MARKED]: 1, id: 5 }]);
  await sql(subject.store, "create table u as select 1 id, row(1, 2) a");
  expect(await subject.store.transact(async (tx) => (await tx.read("u"))?.numRows, {})).toBe(1);
  await subject.close();
});

test("AV-24: a dictionary is narrow again once the column that has widened it is dropped", async () => {
  const { store, close } = await inMemory();
  const shared = dictionaryOf(new Utf8());
  const Pair = rowType({ id: new Int32(), many: shared, few: shared }, { key: "id" });
  const indexBits = () =>
    store.transact(async (tx) => (await tx.read("t"))!.getChild("few")!.type.indices.bitWidth, {});
  await store.transact(async (tx) => {
    await tx.defineTable("t", Pair);
    for (let id = 0; id < 200; id++) await tx.table("t", Pair).insert({ id, many: `v${id}`, few: "v" });
  }, {});
  expect(await indexBits()).toBe(16);
  await store.transact((tx) => tx.alterTable("t", { drop: ["many"] }), {});
  expect(await indexBits()).toBe(8);
  await close();
});
