/** Queries: names of tables, columns, parameters, and what is refused. */
import { expect, test, vi } from "vitest";
import { batchFrom } from "../src/engine/arrow-stream.ts";
import { Engine } from "../src/engine/engine.ts";
import { fixture, rows } from "./fixture.ts";

const { db, session, run } = await fixture();
const FLIGHT = "id: int64, carrier: utf8, delay: float64, note: utf8";
await db.transact((tx) => {
  tx.write(
    "flights",
    rows(
      FLIGHT,
      { id: 1n, carrier: "AA", delay: 5, note: "a note that is longer than twelve bytes" },
      { id: 2n, carrier: "DL", delay: 7, note: null },
      { id: 3n, carrier: "AA", delay: 15, note: "" },
    ),
  );
  tx.write("eu/flights", rows(FLIGHT, { id: 9n, carrier: "LH", delay: 0, note: "ä" }));
  tx.write("a/b/c", rows("x: int32", { x: 1 }));
  tx.write("prices.csv", rows("x: int32", { x: 2 }));
  tx.write("account/alice", rows("balance: int64", { balance: 3n }));
  tx.write("account/bob", rows("balance: int64", { balance: 4n }, { balance: 5n }));
});

test("groups and aggregates", async () => {
  const found = await run(
    "select carrier, avg(delay) as d, count(*) as n from flights group by 1 order by 1",
  );
  expect(found).toEqual([
    { carrier: "AA", d: 10, n: 2n },
    { carrier: "DL", d: 7, n: 1n },
  ]);
});

test("a schema is the part of the key before the last slash", async () => {
  const found = [{ carrier: "LH", note: "ä" }];
  expect(await run("select carrier, note from eu.flights")).toEqual(found);
  expect(await run('select carrier, note from "eu/flights"')).toEqual(found);
  expect(
    await run("select f.id from main.flights f join eu.flights e on f.id < e.id where f.id = 2"),
  ).toEqual([{ id: 2n }]);
  expect(await run('select x from "a/b".c')).toEqual([{ x: 1 }]);
});

test("a name that looks like a file is a key", async () => {
  expect(await run('select x from "prices.csv"')).toEqual([{ x: 2 }]);
  expect(await run("select x from prices.csv")).toEqual([{ x: 2 }]);
});

test("keys with one prefix are one table", async () => {
  const found = [
    { _key: "account/alice", total: 3 },
    { _key: "account/bob", total: 9 },
  ];
  const sum = "select _key, sum(balance)::double as total from";
  expect(await run(`${sum} "account/*" group by 1 order by 1`)).toEqual(found);
  expect(await run(`${sum} account."*" group by 1 order by 1`)).toEqual(found);
  await expect(run('select * from "*"')).rejects.toMatchObject({ code: "KHONSU_SQL_INVALID" });
});

test("upper and lower case are the same, as in SQL", async () => {
  expect(await run("SELECT Carrier FROM Flights WHERE ID = 2")).toEqual([{ carrier: "DL" }]);
});

test("a missing table is told with the nearest names", async () => {
  const error = {
    code: "KHONSU_TABLE_ABSENT",
    message: "There is no table fligths; there is eu.flights, flights",
  };
  await expect(run("select * from fligths")).rejects.toMatchObject(error);
  await expect(run("select 1 from x.y.z")).rejects.toMatchObject({ code: "KHONSU_TABLE_ABSENT" });
});

test("parameters", async () => {
  const found = await run(
    "select id from flights where carrier = ? and delay < ? order by id",
    rows("a: utf8, b: int64", { a: "AA", b: 10n }),
  );
  expect(found).toEqual([{ id: 1n }]);
  const { parameters, schema } = await session.prepare(
    "select id, delay * 2 as twice from flights where id = ?",
  );
  expect(parameters.fields.map(({ type }) => String(type))).toEqual(["Int64"]);
  expect(schema.fields.map(({ name, type }) => `${name} ${type}`)).toEqual(["id Int64", "twice Float64"]);
});

test.each(["describe", "summarize", "table", "show"])("%s tells of a table", async (word) => {
  await db.transact((tx) => tx.write("told/of", rows("x: int32", { x: 5 })));
  for (const name of ["told.of", '"told/of"'])
    expect(await run(`${word} ${name}`)).toEqual([
      expect.objectContaining(word === "table" ? { x: 5 } : { column_name: "x" }),
    ]);
});

test("common table expressions hide tables", async () => {
  expect(await run("with flights as (select 1 as id) select * from flights")).toEqual([{ id: 1 }]);
});

test("wrong statements say why, and the next one works", async () => {
  await expect(run("selec 1")).rejects.toMatchObject({ code: "KHONSU_SQL_INVALID", position: 0 });
  await expect(run("select nothing from flights")).rejects.toThrow(/"nothing" not found/);
  await expect(run("select 'äöü€🙂', nothing from flights")).rejects.toMatchObject({ position: 17 });
  await expect(run("select 1; select 2")).rejects.toMatchObject({ code: "KHONSU_SQL_INVALID" });
  await expect(run("")).rejects.toMatchObject({ code: "KHONSU_SQL_INVALID" });
  await expect(run(`select ${"(".repeat(10_000)}1${")".repeat(10_000)}`)).rejects.toMatchObject({
    code: "KHONSU_SQL_TOO_LARGE",
  });
  expect(await run("select 1 as x")).toEqual([{ x: 1 }]);
});

test("statements that are not for tables are refused by name", async () => {
  for (const statement of [
    "copy flights to 'x.csv'",
    "attach 'x.db'",
    "SET threads = 1",
    "begin",
    "drop view flights",
  ])
    await expect(run(statement), statement).rejects.toMatchObject({
      code: "KHONSU_SQL_UNSUPPORTED",
      message: expect.stringContaining(statement.split(" ")[0]!.toUpperCase()),
    });
  await expect(run("select * from read_csv('/etc/hostname')")).rejects.toMatchObject({
    code: "KHONSU_SQL_UNSUPPORTED",
  });
});

test("a query that comes again and again reads what there is now", async () => {
  const query = "select count(*) as n, max(x) as x, now() as at from counted where x >= ?";
  const times = new Set<unknown>();
  for (let x = 1; x <= 6; x++) {
    if (x % 3 === 1) await db.transact((tx) => tx.append("counted", rows("x: int32", { x })));
    const all = Math.ceil(x / 3);
    const [found] = (await run(query, rows("x: int32", { x: 0 }))) as { n: bigint; x: number; at: unknown }[];
    expect(found).toMatchObject({ n: BigInt(all), x: 3 * all - 2 });
    times.add(found!.at);
    await expect(run(query.replace("x >= ?", "error('no')"))).rejects.toThrow("no");
  }
  expect(times.size).toBe(6);
});

test("only what a query reads is handed to the engine, and once while it stays the same", async () => {
  await db.transact((tx) => tx.write("wide", rows("a: int64, b: utf8, c: float64", { a: 1n, b: "x", c: 2 })));
  const calls = vi.spyOn(Engine.prototype, "call");
  /** The columns that are handed over for a query, by their positions. */
  const handedFor = async (query: string) => {
    calls.mockClear();
    await run(query);
    return calls.mock.calls.flatMap(([operation, request]) =>
      operation === "load" && "rows" in request
        ? batchFrom(request.rows as Uint8Array).schema.fields.map(({ name }) => name)
        : [],
    );
  };
  expect(await handedFor("select max(a) from wide where c > 1")).toEqual(["c0", "c2"]);
  expect(await handedFor("select a from wide")).toEqual([]);
  await db.transact((tx) => tx.write("other", rows("a: int64", { a: 1n })));
  expect(await handedFor("select * from wide")).toEqual(["c1"]);
  await db.transact((tx) => tx.write("wide", rows("a: int64, b: utf8, c: float64", { a: 2n, b: "y", c: 3 })));
  expect(await handedFor("select count(a) from wide")).toEqual(["c0"]);
  expect(await handedFor("select count(*) from wide")).toEqual([]);
});
