/** Columns of every type come out of the engine as they went in. A failure prints its seed. */
import { batchOf, columnReaders } from "@khonsu/files/internal/values";
import { type Plain, schemaText } from "@khonsu/files/values";
import { howMany } from "@khonsu/properties/how-many";
import {
  type Data,
  Dictionary,
  Field,
  Int8,
  Int32,
  makeData,
  type RecordBatch,
  Schema,
  SparseUnion,
  Struct,
  Table,
  TimeSecond,
  Vector,
  vectorFromArray,
} from "apache-arrow";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { columnsOf, schemas } from "../../files/test/random-rows.ts";
import { fixture, rows } from "./fixture.ts";

const { db, session, run } = await fixture();

/** These the engine has in another form, or rounds, as docs/sql-definitions.md says. */
const CHANGED = /duration|decimal256|timestamp\[(s|ms|ns), /;

const tables = schemas
  .map(({ fields }) => fields.filter((field) => !CHANGED.test(schemaText(new Schema([field])))))
  .filter((fields) => fields.length > 0)
  .chain((fields) => {
    const schema = new Schema(fields as Field[]);
    return fc.record({ schema: fc.constant(schema), columns: columnsOf(schema) });
  });

function plain(batches: readonly RecordBatch[], column: number): Plain[] {
  return batches.flatMap((batch) => {
    const read = columnReaders(batch)[column]!;
    return Array.from({ length: batch.numRows }, (_, row) => read(row));
  });
}

test("a query returns what the table has", async () => {
  await fc.assert(
    fc.property(tables, async ({ schema, columns }) => {
      const batch = batchOf(schema, columns);
      await db.transact((tx) => tx.write("t", batch));
      const { rows } = await session.execute("select * from t");
      const found: RecordBatch[] = [];
      for await (const piece of rows!) found.push(piece);
      for (const i of schema.fields.keys()) expect(plain(found, i)).toEqual(plain([batch], i));
    }),
    { numRuns: howMany(40, 600) },
  );
});

test("a change leaves the columns alone that it does not assign", async () => {
  const schema = "id: int64, time: timestamp[ns, UTC], big: decimal256(70, 1), took: duration[ns], v: int32";
  const row = { time: "2026-01-02T03:04:05.123456789Z", big: `${"9".repeat(69)}.5`, took: "PT1.000000001S" };
  await db.transact((tx) =>
    tx.write("precise", rows(schema, { id: 1, ...row, v: 0 }, { id: 2, ...row, v: 0 })),
  );
  await run(
    "update precise set v = 1 where time > '2020-01-01' and big like '999%' and id = 2 and took is not null",
  );
  const changed = await db.transact((tx) => plain([tx.read("precise")!], 1));
  expect(changed).toEqual([row.time, row.time]);
  expect(await run("select id, big, v from precise")).toEqual([
    { id: 1n, big: row.big, v: 0 },
    { id: 2n, big: row.big, v: 1 },
  ]);
});

test("text of any length, and a lot of it, is the same on both sides", async () => {
  const texts = Array.from({ length: 5000 }, (_, i) =>
    "äb😀c"
      .repeat(i % 13)
      .slice(0, (i * 7) % 40)
      .toWellFormed(),
  );
  await db.transact((tx) => tx.write("texts", rows("t: utf8", ...texts.map((t) => ({ t })))));
  expect(await run("select t from texts")).toEqual(texts.map((t) => ({ t })));
  expect(await run("select t from texts order by t desc limit 1")).toEqual([
    { t: texts.toSorted((a, b) => Buffer.compare(Buffer.from(b), Buffer.from(a)))[0] },
  ]);
});

function structOf(members: Readonly<Record<string, Data>>, validity = 0b11): Data {
  const type = new Struct(Object.entries(members).map(([name, data]) => new Field(name, data.type, true)));
  return makeData({ type, length: 2, nullBitmap: Uint8Array.of(validity), children: Object.values(members) });
}

const numbers = makeData({ type: new Int32(), data: Int32Array.of(1, 2) });
const store = (column: Data) => db.transact((tx) => tx.write("odd", new Table({ x: new Vector([column]) })));

test("the members of a null struct are null, whatever is stored below it", async () => {
  await store(structOf({ p: numbers, inner: structOf({ q: numbers }) }, 0b01));
  expect(await run("select x.p, x.inner.q from odd")).toEqual([
    { p: 1, q: 1 },
    { p: null, q: null },
  ]);
});

test("a struct whose member names the engine cannot tell apart is read as text", async () => {
  await store(structOf({ a: numbers, A: numbers }));
  expect(await run("select x from odd limit 1")).toEqual([{ x: '{"a":1,"A":1}' }]);
});

test("writing a union column is refused by name", async () => {
  const type = new SparseUnion([0], [new Field("number", new Int32(), true)]);
  await store(makeData({ type, length: 2, typeIds: Int8Array.of(0, 0), children: [numbers] }));
  await expect(run("update odd set x = '1'")).rejects.toMatchObject({ code: "KHONSU_SQL_UNSUPPORTED" });
});

test("CREATE TABLE AS and ALTER TABLE keep the types that are stored as text or as a decimal", async () => {
  await run("create table kept as select sum(i) as h, [uuid()] as l, '1'::json as j from range(3) as r(i)");
  await run("alter table kept add column u uuid");
  await run("alter table kept rename h to total");
  expect(
    await run("select concat_ws(' ', *columns(*)) as types from (select typeof(columns(*)) from kept)"),
  ).toEqual([{ types: "HUGEINT UUID[] JSON UUID" }]);
});

test("text that a program has written into a UUID column is named if it is no UUID", async () => {
  await run("create table devices (id int primary key, u uuid)");
  await db.transact((tx) => tx.table("devices").upsert({ id: 1, u: "pump" }));
  await expect(run("from devices")).rejects.toThrow(/holds "pump", which is not a UUID/);
  expect(await run("delete from devices where id = 1")).toBe(1);
});

test("the index under a null of a dictionary column moves no other row", async () => {
  const dictionary = vectorFromArray(Int32Array.of(10, 20));
  const type = new Dictionary(new Int32(), new Int8());
  for (const index of [-1, 2, 100]) {
    const data = Int8Array.of(1, index, 0, 1);
    await store(
      makeData({ type, length: 4, nullCount: 1, nullBitmap: Uint8Array.of(0b1101), data, dictionary }),
    );
    expect(await run("select x from odd")).toEqual([{ x: 20 }, { x: null }, { x: 10 }, { x: 20 }]);
  }
});

test("an internal error of the engine, as for a time far before midnight, fails only its statement", async () => {
  await store(makeData({ type: new TimeSecond(), data: Int32Array.of(-600_000_000) }));
  const error = await run("select x::varchar from odd").catch((cause) => cause);
  expect(error).toMatchObject({
    code: "KHONSU_SQL_ENGINE_FAILED",
    message: expect.not.stringContaining("\n"),
  });
  expect(await run("select count(x)::int as n from odd")).toEqual([{ n: 1 }]);
});
