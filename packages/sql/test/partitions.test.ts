/** Statements that partition tables, and the partitions that other statements read (SQ-21, SQ-22). */
import { internalsOf, layoutOf } from "@khonsu/core/tables";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { TableCache } from "../src/tables/table-cache.ts";
import { TableCopy } from "../src/tables/table-copy.ts";
import { fixture, rows } from "./fixture.ts";

const { db, session, ask, run } = await fixture();
const COLUMNS = "(shop INT, id INT, n INT, PRIMARY KEY (shop, id))";
const ALL = "SELECT count(*), sum(n) FROM t";

beforeEach(async () => {
  await ask("DROP TABLE IF EXISTS t, u, v");
  await ask(`CREATE TABLE t ${COLUMNS} PARTITION BY HASH (SHOP) PARTITIONS 4`);
  await ask("INSERT INTO t SELECT range % 8, range, 1 FROM range(40)");
});

function partitioningOf(key: string): Promise<string> {
  return db.transact((tx) => {
    const { partitionBy, partitions } = tx.describeTable(key)!;
    return partitionBy === undefined ? "none" : `(${partitionBy}) ${partitions}`;
  });
}

test.for([
  ["PARTITION BY HASH (id)", "(id) 4"],
  ["PARTITION BY HASH (shop) PARTITIONS 32", "(shop) 32"],
  ["PARTITION BY COPY", "() 4"],
  ["PARTITION BY COPY PARTITIONS 2", "() 2"],
  ["REMOVE PARTITIONING", "none"],
  ["REMOVE PARTITIONING, ADD UNIQUE (id)", "none"],
  ["DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id), PARTITION BY HASH (id)", "(id) 4"],
  ["DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, shop)", "(shop) 4"],
  ["ADD note TEXT DEFAULT 'x'", "(shop) 4"],
  ["ADD note TEXT, ADD CHECK (n > 0), ALTER n SET NOT NULL, ALTER n SET DEFAULT 3", "(shop) 4"],
  ["ALTER shop TYPE TEXT USING 's' || shop", "(shop) 4"],
  ["RENAME shop TO store", "(store) 4"],
  ["RENAME CONSTRAINT t_pkey TO own", "(shop) 4"],
] as const)("ALTER TABLE t %s", async ([action, expected]) => {
  expect(await ask(ALL)).toBe("40,40");
  await ask(`ALTER TABLE t ${action}`);
  expect(await partitioningOf("t")).toBe(expected);
  expect(await ask(ALL)).toBe("40,40");
  expect(await ask("SELECT n FROM t WHERE id = 13")).toBe("1");
});

test("the partitioning stays through a rename and TRUNCATE, and goes with the table", async () => {
  await ask("ALTER TABLE t RENAME TO u");
  await ask("CREATE TABLE v AS FROM u");
  expect(await ask("SHOW TABLES")).toBe("main,u,40; main,v,40");
  expect(await ask(`SELECT count(*) FROM "*"`)).toBe("80");
  expect(await ask(`UPDATE "*" SET n = 2 WHERE id < 3`)).toBe("6");
  expect(await ask("TRUNCATE u")).toBe("40");
  expect([await partitioningOf("u"), await partitioningOf("v")]).toEqual(["(shop) 4", "none"]);
  await ask(`CREATE OR REPLACE TABLE u ${COLUMNS}`);
  await ask("ALTER TABLE v ADD PRIMARY KEY (id), PARTITION BY HASH (id)");
  expect([await partitioningOf("u"), await partitioningOf("v")]).toEqual(["none", "(id) 16"]);
  expect(await ask("SELECT sum(n) FROM v")).toBe("43");
});

test.for([
  [`CREATE TABLE u ${COLUMNS} PARTITION BY HASH (n)`, "must contain the partition column"],
  [`CREATE TABLE u ${COLUMNS} PARTITION BY HASH (x)`, 'has no column "x"'],
  [`CREATE TABLE u ${COLUMNS} PARTITION BY HASH (id, id)`, "distinct columns"],
  [`CREATE TABLE u ${COLUMNS} PARTITION BY HASH (id + 1)`, "Partitioning by an expression"],
  [`CREATE TABLE u ${COLUMNS} PARTITION BY HASH (id) PARTITIONS 12`, "a power of two up to 256, not 12"],
  [`CREATE TABLE u ${COLUMNS} PARTITION BY HASH (id) PARTITIONS 0`, "a power of two up to 256, not 0"],
  [`CREATE TABLE u ${COLUMNS} PARTITION BY RANGE (id)`, "PARTITION BY RANGE is not supported"],
  [`CREATE TABLE u ${COLUMNS} PARTITION BY (id)`, "expected HASH or COPY"],
  ["CREATE TABLE u (d DATE PRIMARY KEY) PARTITION BY HASH (d)", "must hold integers or text"],
  ["CREATE TABLE u (id INT UNIQUE) PARTITION BY COPY", "needs a primary key"],
  ["CREATE TABLE u PARTITION BY HASH (id) AS FROM t", "PARTITION BY with AS SELECT"],
  ["CREATE TABLE u PARTITION OF t FOR VALUES WITH (MODULUS 4, REMAINDER 0)", "creates all partitions"],
  ["CREATE UNIQUE INDEX by_id ON t (id)", 'the unique index "by_id" must contain the partition column'],
  ["ALTER TABLE t DROP CONSTRAINT t_pkey", "needs a primary key"],
  ["ALTER TABLE t DROP shop CASCADE", "needs a primary key"],
  ["ALTER TABLE t DETACH PARTITION u", "creates all partitions"],
] as const)("%s is refused", async ([text, message]) => {
  const code = expect.stringMatching(/^KHONSU_SQL_/);
  await expect(ask(text)).rejects.toMatchObject({ code, message: expect.stringContaining(message) });
  expect(await ask("SHOW TABLES")).toBe("main,t,40");
});

/** The keys that statements read as a whole from now on. */
function followedKeys(): () => string[] {
  const follow = vi.spyOn(TableCache.prototype, "follow");
  onTestFinished(() => follow.mockRestore());
  return () => [...new Set(follow.mock.calls.splice(0).map(([, key]) => key))].sort();
}

async function keysOf(table: string, ...shops: readonly number[]): Promise<string[]> {
  const metadata = await db.transact((tx) => internalsOf(tx).batchTable(table).metadata());
  const layout = layoutOf(table, metadata!.definition)!;
  return [...new Set(shops.map((shop) => layout.keys[layout.numberOf(["shop"], [shop])!]!))].sort();
}

/** A key that begins with the partition column would lead to the rows. */
const KEY_BY_ID = "ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, shop)";

test("a condition on the partition columns selects the partitions", async () => {
  await ask(KEY_BY_ID);
  const followed = followedKeys();
  expect(await ask("SELECT count(*) FROM t WHERE shop IN (1, ?)", [2])).toBe("10");
  expect(followed()).toEqual(await keysOf("t", 1, 2));
  const pairs = rows("a: int32, b: int32", { a: 1, b: 1 }, { a: 3, b: 3 });
  expect(await run("UPDATE t SET n = abs(n) + 1 WHERE shop IN (?, ?)", pairs)).toBe(10);
  expect(followed()).toEqual(await keysOf("t", 1, 3));
  expect(await ask("SELECT count(*) FROM t WHERE shop = 1 OR n = 2")).toBe("10");
  expect(followed()).toHaveLength(4);
});

test("deleting all rows of the selected partitions leaves the others", async () => {
  await ask("DELETE FROM t WHERE shop > 1 AND shop <> 2");
  const [own] = await keysOf("t", 1);
  const same = [];
  for (const shop of [0, 1, 2]) if ((await keysOf("t", shop))[0] === own) same.push(shop);
  expect(same.length).toBeLessThan(3);
  await ask(`DELETE FROM t WHERE shop IN (${same}, 1)`);
  expect(await ask("SELECT count(*) FROM t")).toBe(String(5 * (3 - same.length)));
});

test.for([
  ["t JOIN u ON u.shop = t.shop AND u.id = t.id WHERE t.shop = 1", 5, [1], [1]],
  ["t JOIN u USING (shop, id) WHERE shop IN (1, 2)", 10, [1, 2], [1, 2]],
  ["t a, u b WHERE a.shop = b.shop AND b.shop = 3", 25, [3], [3]],
  ["t LEFT JOIN u ON u.shop = t.shop AND u.shop = 1 WHERE t.n = 1", 60, undefined, [1]],
  ["t LEFT JOIN u ON t.shop = 1 AND u.id = t.id WHERE t.n = 1", 40, undefined, undefined],
  ["t JOIN u ON u.shop = t.shop OR u.id = 0 WHERE t.shop = 1", 30, [1], undefined],
  ["t JOIN u ON (u.shop = t.shop) WHERE (2 = t.shop OR NOT t.shop <> 1)", 50, [1, 2], [1, 2]],
  ["t a JOIN t b ON a.n = b.n, u WHERE a.shop = 1 AND b.shop = 2 AND u.shop = 3", 125, [1, 2], [3]],
  ["t, u WHERE t.shop = 1 AND u.shop = 1 AND t.n IN (SELECT n FROM u)", 25, [1], undefined],
  ["t RIGHT JOIN u ON u.shop = 1 AND u.id = t.id WHERE u.n = 1", 40, undefined, undefined],
  // The condition belongs to the left join, whose right side is the cross join.
  ["t LEFT JOIN u CROSS JOIN v ON t.shop = 1 AND u.id = t.id WHERE t.n = 1", 40, undefined, undefined],
  ["t a JOIN t b ON a.n = b.n JOIN u ON u.id = a.id WHERE a.shop = 1", 200, undefined, undefined],
] as const)("the partitions of %s", async ([from, count, ofT, ofU]) => {
  await ask(KEY_BY_ID);
  await ask(
    "CREATE TABLE u (shop INT, id INT, n INT, PRIMARY KEY (id, shop)) PARTITION BY HASH (shop) PARTITIONS 4",
  );
  await ask("INSERT INTO u FROM t");
  await ask("CREATE TABLE v AS SELECT 1 AS one");
  const followed = followedKeys();
  expect(await ask(`SELECT count(*) FROM ${from}`)).toBe(String(count));
  const every = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11];
  expect(followed().filter((key) => key !== "v")).toEqual([
    ...(await keysOf("t", ...(ofT ?? every))),
    ...(await keysOf("u", ...(ofU ?? every))),
  ]);
});

test("statements on values in different partitions do not conflict", async () => {
  await ask("CREATE INDEX by_n ON t (n)");
  const [first] = await keysOf("t", 0);
  let other = 1;
  while ((await keysOf("t", other))[0] === first) other++;
  const calls = [{ transaction: await session.begin() }, { transaction: await session.begin() }];
  for (const [i, shop] of [0, other].entries()) {
    await ask(`SELECT sum(n) FROM t WHERE shop IN (${shop}, ${shop}) AND n = 1`, [], calls[i]);
    await ask(`UPDATE t SET n = abs(n) + 1 WHERE shop IN (${shop}, ${shop})`, [], calls[i]);
  }
  for (const { transaction } of calls) await transaction.commit();
  expect(await ask(ALL)).toBe("40,50");
});

test("the engine keeps its copies of partitions, and applies only their changes", async () => {
  await ask(ALL);
  const load = vi.spyOn(TableCopy.prototype, "load");
  onTestFinished(() => load.mockRestore());
  await db.transact((tx) => tx.table("t").update([1, 1], { n: 11 }));
  await db.transact((tx) => tx.table("t").delete([2, 2]));
  expect(await ask(ALL)).toBe("39,49");
  await db.transact(async (tx) => {
    tx.table("t").update([3, 3], { n: 2 });
    expect(await ask(ALL, [], { tx })).toBe("39,50");
  });
  expect(load).not.toHaveBeenCalled();
});

test("a statement runs again if the program writes its rows meanwhile (SQ-11)", async () => {
  await db.transact(async (tx) => {
    const statement = await session.prepare("UPDATE t SET n = abs(n) + 1", { tx });
    const lease = vi.spyOn(TableCache.prototype, "leaseOnce");
    onTestFinished(() => lease.mockRestore());
    lease.mockImplementationOnce(function (this: TableCache, value, columns, wanted) {
      tx.table("t").update([1, 1], { n: 100 });
      return this.lease(value, columns, wanted);
    });
    await statement.change(undefined, { tx });
  });
  expect(await ask("SELECT n FROM t WHERE id = 1")).toBe("101");
});
