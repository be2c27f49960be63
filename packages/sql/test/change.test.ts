/** Changes, and the transactions that they are part of. */
import { rowsOf } from "@khonsu/files/values";
import { Dictionary, Int8, Int32, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { OpenTable } from "../../core/src/store/tables/open-table.ts";
import { fixture, rows } from "./fixture.ts";

const { db, session, run } = await fixture();

async function table(key: string): Promise<void> {
  const all = [1n, 2n, 3n].map((id) => ({ id, name: `n${id}`, v: Number(id) / 2 }));
  await db.transact((tx) => tx.write(key, rows("id: int64 not null, name: utf8, v: float64", ...all)));
}

const of = (name: string) => run(`select id, name, v from ${name}`);

test("insert, update and delete change the rows that they name, and keep the order of the others", async () => {
  await table("one");
  expect(await run("insert into one (id, name) values (4, 'new')")).toBe(1);
  expect(await run("update one set name = 'changed', v = v + 1 where id = 2")).toBe(1);
  expect(await run("delete from one where id = 1;")).toBe(1);
  expect(await of("one")).toEqual([
    { id: 2n, name: "changed", v: 2 },
    { id: 3n, name: "n3", v: 1.5 },
    { id: 4n, name: "new", v: null },
  ]);
});

test("a change can read other tables and its own", async () => {
  await table("two");
  await table("other");
  expect(await run("insert into two select id + 10, name, v from two where id > 1")).toBe(2);
  expect(await run("update two set name = o.name || '!' from other o where two.id = o.id + 10")).toBe(2);
  expect(await run("delete from two where id in (select id from other)")).toBe(3);
  expect(await of("two")).toEqual([
    { id: 12n, name: "n2!", v: 1 },
    { id: 13n, name: "n3!", v: 1.5 },
  ]);
});

test("a change runs once for each row of parameters", async () => {
  await table("many");
  const more = rows("a: int64, b: utf8", { a: 4n, b: "x" }, { a: 5n, b: "y" });
  expect(await run("insert into many (id, name) values (?, ?)", more)).toBe(2);
  expect(
    await run(
      "update many set v = v + ? where id = ?",
      rows("a: float64, b: int64", { a: 1, b: 1n }, { a: 1, b: 1n }),
    ),
  ).toBe(2);
  expect(await run("select id, v from many where v > 2 or v is null order by id")).toEqual([
    { id: 1n, v: 2.5 },
    { id: 4n, v: null },
    { id: 5n, v: null },
  ]);
});

test("INSERT OR REPLACE replaces the rows that have the same key", async () => {
  await table("upserted");
  expect(await run("insert or replace into upserted values (2, 'two', 0), (4, 'four', 0)")).toBe(2);
  expect(await run("select id, name from upserted")).toEqual([
    { id: 1n, name: "n1" },
    { id: 2n, name: "two" },
    { id: 3n, name: "n3" },
    { id: 4n, name: "four" },
  ]);
});

test("what does not fit is refused, and nothing is changed", async () => {
  await table("strict");
  await expect(run("insert into strict (name) values ('no id')")).rejects.toMatchObject({
    code: "KHONSU_SQL_INVALID",
  });
  await expect(run("update strict set id = null")).rejects.toMatchObject({ code: "KHONSU_SQL_INVALID" });
  await expect(run("insert into strict (id, no_such_column) values (1, 2)")).rejects.toMatchObject({
    code: "KHONSU_SQL_INVALID",
  });
  await expect(run("insert into strict values (1, 'x', 'no number')")).rejects.toMatchObject({
    code: "KHONSU_SQL_INVALID",
  });
  await expect(run("insert or ignore into strict values (1, 'x', 0)")).rejects.toMatchObject({
    code: "KHONSU_SQL_INVALID",
  });
  expect(await run("select count(*) as n from strict")).toEqual([{ n: 3n }]);
});

test("a transaction sees its own changes, and others do not until it commits", async () => {
  await table("t");
  const transaction = await session.begin();
  const count = "select count(*) as n from t";
  await run("delete from t where id = 1", undefined, { transaction });
  expect(await run(count, undefined, { transaction })).toEqual([{ n: 2n }]);
  expect(await run(count)).toEqual([{ n: 3n }]);
  await transaction.rollback();
  expect(await run(count)).toEqual([{ n: 3n }]);
  const second = await session.begin();
  await run("delete from t where id = 1", undefined, { transaction: second });
  await second.commit();
  expect(await run(count)).toEqual([{ n: 2n }]);
});

test("the snapshot is taken at the first statement", async () => {
  const transaction = await session.begin();
  await table("late");
  expect(await run("select count(*) as n from late", undefined, { transaction })).toEqual([{ n: 3n }]);
  await transaction.rollback();
});

test("two transactions that change one table conflict, and the later one can run again", async () => {
  await table("counter");
  const [first, second] = [await session.begin(), await session.begin()];
  for (const transaction of [first, second])
    await run("select v from counter where id = 1", undefined, { transaction });
  await run("update counter set v = 1 where id = 1", undefined, { transaction: first });
  await first.commit();
  const late = run("update counter set v = 1 where id = 1", undefined, { transaction: second }).then(() =>
    second.commit(),
  );
  await expect(late).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT", retryable: true });
  await second.rollback();
  await run("update counter set v = v + 1 where id = 1");
  expect(await run("select v from counter where id = 1")).toEqual([{ v: 2 }]);
});

test("changes at the same time are all kept", async () => {
  await table("hot");
  const statement = await session.prepare("update hot set v = v + 1 where id = 1");
  await Promise.all(Array.from({ length: 5 }, () => statement.change(undefined)));
  expect(await run("select v from hot where id = 1")).toEqual([{ v: 5.5 }]);
});

test("an update of a large table writes only its rows, and each keeps its place", async () => {
  const all = Array.from({ length: 3000 }, (_, i) => ({ id: 3000 - i, v: i }));
  await db.transact((tx) => tx.write("large", rows("id: int64, v: int64", ...all)));
  // The first change by key gives the table its index, and writes it whole.
  expect(await run("update large set v = v where id = 7")).toBe(1);
  const watch = db.watch({ key: "large" });
  expect(await run("update large set v = -id where id in (7, 2999)")).toBe(2);
  const { value: event } = await watch.next();
  expect(event!.changes[0]!.rows?.put.numRows).toBe(2);
  await watch.return();
  const found = await run("select id, v from large");
  expect(found).toEqual(
    all.map(({ id, v }) => ({ id: BigInt(id), v: BigInt(id === 7 || id === 2999 ? -id : v) })),
  );
  await run("insert into large values (7, 0)");
  expect(await run("update large set v = 1 where id = 7")).toBe(2);
  expect(await run("select v from large where id = 7")).toEqual([{ v: 1n }, { v: 1n }]);
});

test("a delete from a large table writes only the keys of its rows", async () => {
  const all = Array.from({ length: 2000 }, (_, id) => ({ id, name: `n${id}` }));
  await db.transact((tx) => tx.write("many rows", rows("id: int64 not null, name: utf8", ...all)));
  expect(await run('update "many rows" set name = name where id = 7')).toBe(1);
  const watch = db.watch({ key: "many rows" });
  expect(await run('delete from "many rows" where id % 1000 = 7')).toBe(2);
  const { value: event } = await watch.next();
  expect(event!.changes[0]!.rows?.deletedKeys).toEqual([7n, 1007n]);
  await watch.return();
  expect(await run('select count(*) as n, min(id) as low from "many rows" where id > 6')).toEqual([
    { n: 1991n, low: 8n },
  ]);
});

test.each([2, 1500])("rows with a repeated or null id are changed one by one among %i", async (count) => {
  for (const odd of [0, null]) {
    const all = Array.from({ length: count }, (_, v) => ({ id: v === 1 ? odd : v, v }));
    await db.transact((tx) => tx.write("repeated", rows("id: int32, v: int32", ...all)));
    expect(await run("update repeated set v = -1 where v = 1")).toBe(1);
    expect(await run("delete from repeated where v = 0")).toBe(1);
    expect(await run("from repeated where v < 2")).toEqual([{ id: odd, v: -1 }]);
  }
});

test.each(["truncate", "truncate table"])("%s removes all rows", async (words) => {
  await db.transact((tx) => tx.write("filled/up", rows("x: int32", { x: 5 }, { x: 6 })));
  expect(await run(`${words} filled.up;`)).toBe(2);
  expect(await run("select * from filled.up")).toEqual([]);
});

test.each([200, 1200])("changes widen and narrow a dictionary of a table with %i rows", async (count) => {
  const key = `categories${count}`;
  const all = Array.from({ length: count }, (_, id) => ({ id, city: `c${id % 100}` }));
  const type = new Dictionary(new Utf8(), new Int8());
  const [id, city] = [
    vectorFromArray(
      all.map(({ id }) => id),
      new Int32(),
    ),
    vectorFromArray(
      all.map(({ city }) => city),
      type,
    ),
  ];
  await db.transact((tx) => tx.write(key, new Table({ id, city })));
  const after = async (statement: string): Promise<unknown[]> => {
    await run(statement);
    const column = (await db.transact((tx) => tx.read(key)))!.getChild("city")!;
    return [String(column.type.indices), new Set(column).size];
  };
  expect(await after(`update ${key} set city = 'u' || id where id < 50`)).toEqual(["Int16", 150]);
  expect(await after(`update ${key} set city = 'v' || id`)).toEqual(["Int16", count]);
  expect(await after(`delete from ${key} where id >= 128`)).toEqual(["Int8", 128]);
  expect(await after(`insert into ${key} select 5000 + range, 'i' || range from range(300)`)).toEqual([
    "Int16",
    428,
  ]);
});

test.for([
  [
    "a primary key and a unique index",
    "alter table partial add primary key (id)",
    "create unique index u on partial (name)",
  ],
  ["an inferred key", "update partial set name = name where id = 1"],
  ["no key yet"],
])("INSERT OR REPLACE keeps the columns that it does not list, in a table with %s", async ([, ...setup]) => {
  const stored = { id: 1, name: "a", took: "PT1.000000001S" };
  await db.transact((tx) => {
    tx.delete("partial");
    tx.write("partial", rows("id: int32, name: utf8, took: duration[ns]", stored));
  });
  for (const text of setup) await run(text);
  expect(await run("insert or replace into partial (name, ID) values ('b', 1), ('c', 2)")).toBe(2);
  const byName =
    "with w as (select 'd' as name) insert or replace into partial by name select ? as id, * from w";
  expect(await run(byName, rows("id: int32", { id: 1 }))).toBe(1);
  const found = await db.transact((tx) => [...rowsOf(tx.read("partial")!)]);
  expect(found).toEqual([
    { ...stored, name: "d" },
    { id: 2, name: "c", took: null },
  ]);
});

test.each(["(1, 'b')", "(3, 'b')", "(3, 'c'), (4, 'c')"])(
  "INSERT OR REPLACE of some columns reports a unique violation by %s as one",
  async (values) => {
    await run("create or replace table named (id int primary key, name text unique, n int)");
    await run("insert into named values (1, 'a', 0), (2, 'b', 0)");
    await expect(run(`insert or replace into named (id, name) values ${values}`)).rejects.toMatchObject({
      code: "KHONSU_CONSTRAINT_VIOLATED",
    });
    expect(await run("select name from named order by id")).toEqual([{ name: "a" }, { name: "b" }]);
  },
);

test.each([
  ["double", "0.0", "-0.0"],
  ["float", "-0.0", "0.0"],
  ["interval", "1 month", "30 days"],
  ["struct(a double)", "{''a'': 0.0}", "{''a'': -0.0}"],
])("a scan sees a %s change from %s to the equal %s", async (type, before, after) => {
  await run(`create or replace table equal (id int primary key, v ${type})`);
  await run(`insert into equal select range, '${before}'::${type} from range(100)`);
  const changed = () => run(`select count(*)::int as n from equal where v::varchar = '${after}'`);
  // Few rows are updated one by one, and more by a join.
  for (const n of [0, 1, 9]) {
    await run(`update equal set v = '${after}'::${type} where id < ${n}`);
    expect(await changed()).toEqual([{ n }]);
  }
});

test("a change of many rows lets other work run between its steps, unless a program shares its transaction", async () => {
  await run("create or replace table many (id int primary key, n int)");
  await run("insert into many select range, range from range(40000)");
  const write = OpenTable.prototype.write;
  const writesPerTurn = new Map<number, number>();
  let [turn, isRunning] = [0, true];
  const tick = () => isRunning && setImmediate(() => ++turn && tick());
  OpenTable.prototype.write = function (...given) {
    writesPerTurn.set(turn, (writesPerTurn.get(turn) ?? 0) + 1);
    return write.apply(this, given);
  };
  try {
    tick();
    expect(await run("delete from many where n % 2 = 1")).toBe(20_000);
    expect(Math.max(...writesPerTurn.values())).toBeLessThan(10_000);
    writesPerTurn.clear();
    await db.transact((tx) => run("delete from many where n > 0", undefined, { tx }));
    expect([...writesPerTurn.values()]).toEqual([19_999]);
  } finally {
    isRunning = false;
    OpenTable.prototype.write = write;
  }
  expect(await run("from many")).toEqual([{ id: 0, n: 0 }]);
});
