/** Whole tables, the list of tables, and the interface that the Flight SQL service asks for. */
import { createRequire } from "node:module";
import { columnReaders } from "@khonsu/files/internal/values";
import { batchOfRows, rowsOf, schemaText } from "@khonsu/files/values";
import type { SqlDatabase as FlightDatabase } from "@khonsu/flight";
import { DataType, Field, FixedSizeBinary, List, type RecordBatch, Schema, type TypeMap } from "apache-arrow";
import { expect, test } from "vitest";
import type { IngestTarget } from "../src/index.ts";
import { fixture, rows } from "./fixture.ts";

const { sql, session, run } = await fixture();

async function* stream(...batches: readonly RecordBatch[]): AsyncGenerator<RecordBatch> {
  yield* batches;
}

function ingest(
  table: string,
  how: Partial<IngestTarget>,
  ...batches: readonly RecordBatch[]
): Promise<number> {
  const target: IngestTarget = { schema: "checks", table, ifAbsent: "create", ifPresent: "fail", ...how };
  return session.ingest(target, batches[0]!.schema, stream(...batches));
}

test("a Flight SQL service can stand before it", () => {
  const database: FlightDatabase = sql;
  expect(database).toBe(sql);
});

test("tables are created, added to and replaced", async () => {
  const one = (id: bigint) => rows("id: int64, name: utf8", { id, name: `n${id}` });
  expect(await ingest("t", {}, one(1n), one(2n))).toBe(2);
  await expect(ingest("t", {}, one(1n))).rejects.toMatchObject({ code: "KHONSU_TABLE_PRESENT" });
  await expect(ingest("none", { ifAbsent: "fail" }, one(1n))).rejects.toMatchObject({
    code: "KHONSU_TABLE_ABSENT",
  });
  expect(
    await ingest("t", { ifPresent: "append" }, rows("name: large_utf8, id: int32", { id: 3, name: "large" })),
  ).toBe(1);
  expect(await run("select * from checks.t")).toEqual([
    { id: 1n, name: "n1" },
    { id: 2n, name: "n2" },
    { id: 3n, name: "large" },
  ]);
  await expect(
    ingest("t", { ifPresent: "append" }, rows("other: int32", { other: 3 })),
  ).rejects.toMatchObject({ code: "KHONSU_SQL_INVALID" });
  expect(await ingest("t", { ifPresent: "replace" }, rows("other: int32", { other: 3 }))).toBe(1);
  expect(await run("select * from checks.t")).toEqual([{ other: 3 }]);
});

test("an empty table is a table", async () => {
  expect(await ingest("empty", {}, rows("id: int64"))).toBe(0);
  expect(await run("select count(*) as n, max(id) as m from checks.empty")).toEqual([{ n: 0n, m: null }]);
});

test("tables are listed with their columns and their key column", async () => {
  await ingest("listed", {}, rows("id: int64 not null, v: float64"));
  const listed = (await session.tables({ columns: true })).find(({ name }) => name === "listed")!;
  expect(listed).toMatchObject({ schema: "checks", primaryKey: ["id"] });
  expect(listed.columns?.fields.map(({ name }) => name)).toEqual(["id", "v"]);
  expect((await session.tables()).every(({ columns }) => columns === undefined)).toBe(true);
});

test("rows of another copy of apache-arrow are stored as others are", async () => {
  const other: typeof import("apache-arrow") = createRequire(import.meta.url)("apache-arrow");
  // Each batch has its own schema object, as those of a stream have.
  const two = () => other.tableFromArrays({ id: Int32Array.of(1, 2) }).batches[0]!;
  expect(two().schema.fields[0]!.type).not.toBeInstanceOf(DataType);
  expect(await ingest("foreign", {}, two(), two())).toBe(4);
  expect(await ingest("foreign", { ifPresent: "append" }, rows("id: int64", { id: 3n }))).toBe(1);
});

test("the names of tables and columns ignore case, also those that the transaction has created", async () => {
  await run("create table checks.Orders (Id bigint primary key)");
  await expect(ingest("orders", {}, rows("id: int64"))).rejects.toMatchObject({
    code: "KHONSU_TABLE_PRESENT",
  });
  await ingest("ORDERS", { ifPresent: "append" }, rows("id: int64", { id: 1 }));
  expect(await run("from checks.Orders")).toEqual([{ Id: 1n }]);

  const call = { transaction: await session.begin() };
  await run("create table Fresh (id bigint)", undefined, call);
  const one = rows("id: int64", { id: 1 });
  await session.ingest(
    { table: "fresh", ifAbsent: "fail", ifPresent: "append" },
    one.schema,
    stream(one),
    call,
  );
  expect(await run("from Fresh", undefined, call)).toEqual([{ id: 1n }]);
  await call.transaction.rollback();
});

test("UUID and JSON columns check the text that is added to them", async () => {
  await run("create table checks.events (id uuid primary key, body json)");
  const id = "0a1b2c3d-0000-4000-8000-00000000abcd";
  const add = (id: string, body: string) =>
    ingest("events", { ifPresent: "append" }, rows("id: utf8, body: utf8", { id, body }));
  await expect(add("pump", "1")).rejects.toThrow(/"pump" is not valid UUID/);
  await expect(add(id, "{")).rejects.toThrow(/"{" is not valid JSON/);
  await add(id.toUpperCase(), "1");
  expect(await run(`select body from checks.events where id = '${id}'`)).toEqual([{ body: "1" }]);
  for (const body of ["1NaN", "{NaN: 1}", '"NaN', '"\\"NaN'])
    await expect(add(id, body)).rejects.toThrow(/is not valid JSON/);
  await add(id.replace("d", "e"), '{"NaN": NaN, "\\"": [-Infinity, Infinity], "n": 2}');
  expect(await run("select body ->> 'n' as n from checks.events order by id")).toEqual([
    { n: null },
    { n: "2" },
  ]);
});

test("a session can return times in the units in which they were ingested", async () => {
  const columns = "s: time[s], ms: time[ms], zs: timestamp[s, UTC], zns: timestamp[ns, UTC]";
  const row = {
    s: "23:59:59",
    ms: "00:00:00.001",
    zs: "1969-12-31T23:59:59Z",
    zns: "1969-12-31T23:59:59.999999999Z",
  };
  await ingest("times", {}, rows(columns, row, {}));
  const keeping = sql.openSession({ keepsTimeUnits: true });
  const select = async (list: string, end = "") => {
    const statement = await keeping.prepare(`select ${list} from checks.times ${end}`);
    const found: unknown[] = [];
    // `query` fails if the result has other types than the statement.
    for await (const batch of await statement.query(undefined))
      found.push(...columnReaders(batch).map((read) => read(0)));
    return [schemaText(statement.schema), ...found];
  };
  expect(await select("*", "order by zns limit 1")).toEqual([columns, ...Object.values(row)]);
  expect(await select("1 as n, t.zns as z, s", "t where s is not null")).toEqual([
    "n: int32, z: timestamp[ns, UTC], s: time[s]",
    1,
    row.zns,
    row.s,
  ]);
  // The engine computes in microseconds.
  const rounded = ["z: timestamp[us, UTC]", "1969-12-31T23:59:59.999999Z"];
  expect(await select("zns z", "where z < now()")).toEqual(rounded);
  expect(await select("zs + interval 999999 microseconds as z")).toEqual(rounded);
  expect(await select("zns as z", "union all select now() where false")).toEqual(rounded);
  expect(await run("select zns as z from checks.times limit 1")).toEqual([{ z: rounded[1] }]);
});

test("units follow a table that is replaced, and keys with different units are read as one table", async () => {
  const keeping = sql.openSession({ keepsTimeUnits: true });
  const select = async (text: string) => {
    const found: unknown[] = [];
    for await (const batch of (await keeping.execute(text)).rows!) found.push(...rowsOf(batch));
    return found;
  };
  const [whole, exact] = [{ z: "2026-01-01T00:00:00Z" }, { z: "2026-01-01T00:00:00.001Z" }];
  for (const [unit, row] of [
    ["s", whole],
    ["ms", exact],
    ["ns", exact],
  ] as const) {
    await ingest("units1", { ifPresent: "replace" }, rows(`z: timestamp[${unit}, UTC]`, row));
    expect(await select("from checks.units1")).toEqual([row]);
  }
  await ingest("units2", {}, rows("z: timestamp[s, UTC]", whole));
  expect(await select('select z from "checks/units*"')).toEqual([exact, whole]);
});

test("durations that a query passes on are durations", async () => {
  const columns = "s: duration[s], us: duration[us], ns: duration[ns]";
  const row = { s: "PT31536000000S", us: "PT93605.000001S", ns: "PT0.000000007S" };
  await ingest("spans", {}, rows(columns, row));
  const keeping = sql.openSession({ keepsTimeUnits: true });
  const select = async (text: string) => {
    const statement = await keeping.prepare(text);
    const found: unknown[] = [];
    for await (const batch of await statement.query(undefined))
      found.push(...columnReaders(batch).map((read) => read(0)));
    return [schemaText(statement.schema), ...found];
  };
  expect(await select("from checks.spans")).toEqual([columns, ...Object.values(row)]);
  for (const text of [
    "select a.us from checks.spans a join checks.spans b using (s)",
    "with c as (from checks.spans where us > interval 1 hour) select us from c",
    "select max(us) as us from checks.spans",
  ])
    expect(await select(text), text).toEqual(["us: duration[us]", row.us]);
  expect((await select("select us + interval 1 month as us from checks.spans"))[0]).toContain("interval");
  await run("update checks.spans set us = us + interval 1 second");
  expect(await select("select us, ns from checks.spans")).toEqual([
    "us: duration[us], ns: duration[ns]",
    "PT93606.000001S",
    row.ns,
  ]);
});

test.for(["without", "with"])("a column of only nulls takes later rows' type, %s a key", async (kind) => {
  const table = `nulls_${kind}`;
  await ingest(table, {}, rows("id: int32, note: null, n: null, tags: list<null>", { id: 1, tags: [] }));
  if (kind === "with") await run(`alter table checks.${table} add primary key (id)`);
  const later = { id: 2, note: "x", n: null, tags: [7] };
  await ingest(
    table,
    { ifPresent: "append" },
    rows("id: int32, NOTE: utf8, tags: list<int32>", { id: 2, NOTE: "x", tags: [7] }),
  );
  const again = rows("id: int32, n: float64", { id: 2, n: 0.5 });
  const appended = await ingest(table, { ifPresent: "append" }, again).catch(({ code }) => code);
  expect(appended).toBe(kind === "with" ? "KHONSU_CONSTRAINT_VIOLATED" : 1);
  expect(await run(`from checks.${table}`)).toEqual([
    { id: 1, note: null, n: null, tags: [] },
    later,
    ...(kind === "with" ? [] : [{ id: 2, note: null, n: 0.5, tags: null }]),
  ]);
});

test("Arrow's UUIDs are those of SQL", async () => {
  const [ada, bo, cy] = ["5f", "ff", "00"].map((start) => `${start}0c1d2e-8a41-4b7c-9d3e-0123456789ab`);
  const metadata = new Map([["ARROW:extension:name", "arrow.uuid"]]);
  const field = (name: string) => new Field(name, new FixedSizeBinary(16), true, metadata);
  const schema = new Schema<TypeMap>([field("id"), new Field("others", new List(field("item")), true)]);
  const given = batchOfRows([{ id: ada!, others: [bo!] }], schema);
  await ingest("bytes", {}, given);
  await run("alter table checks.bytes add primary key (id)");
  await run("create table checks.texts (id uuid primary key, others uuid[])");
  await ingest("texts", { ifPresent: "append" }, given);
  for (const table of ["checks.bytes", "checks.texts"]) {
    expect(await run(`from ${table}`)).toEqual([{ id: ada, others: [bo] }]);
    await run(`insert into ${table} (id) values ('${bo!.toUpperCase()}')`);
    await run(`insert into ${table} select '${cy}', ['${ada}']`);
    await expect(run(`insert into ${table} (id) values ('${ada}')`)).rejects.toThrow();
    expect(await run(`select id from ${table} where id = '${bo}'`)).toEqual([{ id: bo }]);
    expect(await run(`select id from ${table} where id < '${bo}' order by id`)).toEqual([
      { id: cy },
      { id: ada },
    ]);
    const asBytes = batchOfRows([{ id: ada! }], new Schema([field("id")]));
    expect(await run(`select id from ${table} where id = ?`, asBytes)).toEqual([{ id: ada }]);
    await run(`update ${table} set id = '1${ada!.slice(1)}' where id = '${ada}'`);
  }
  expect(await run("select count(*)::int as n from checks.bytes join checks.texts using (id)")).toEqual([
    { n: 3 },
  ]);
});
