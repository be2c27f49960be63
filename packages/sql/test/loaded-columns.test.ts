/** A column or row that the engine does not have never reads as null or absent (SQ-1 to SQ-3). */

import type { TransactionContext } from "@khonsu/core";
import { batchForIpc } from "@khonsu/core/internal";
import { rowsOf } from "@khonsu/files/values";
import { type RecordBatch, RecordBatchStreamWriter, tableFromIPC } from "apache-arrow";
import { beforeEach, expect, test } from "vitest";
import { readValue } from "../src/tables/table-value.ts";
import { fixture, rows } from "./fixture.ts";

const { db, session, run } = await fixture();

async function execute(text: string, ...values: readonly (number | string)[]): Promise<unknown> {
  const { rows: result, changed } = await session.execute(text, values);
  if (result === undefined) return changed;
  const found: unknown[] = [];
  for await (const batch of result) for (const row of rowsOf(batch)) found.push(...Object.values(row));
  return found;
}

function decoded(batch: RecordBatch): RecordBatch {
  return tableFromIPC(RecordBatchStreamWriter.writeAll([batchForIpc(batch)]).toUint8Array(true)).batches[0]!;
}

beforeEach(async () => {
  await db.transact((tx) => {
    tx.write("people", rows("id: int32, city: utf8", { id: 1, city: "Oslo" }, { id: 2, city: "Lima" }));
    tx.write("orders", rows("no: int32, person: int32", { no: 10, person: 1 }, { no: 11, person: 2 }));
  });
});

test.for([
  ["by name", "select city || ? from people"],
  ["by position", "select #2 || ? from people"],
  ["under an alias", "select b || ? from people as p(a, b)"],
  ["by pattern", "select columns('c.*') || ? from people"],
] as const)("a query loads a column that it uses %s beside a parameter", async ([, text]) => {
  expect(await execute(text, "!")).toEqual(["Oslo!", "Lima!"]);
});

test.for([
  "delete from orders where person not in (select id from people where city like ?)",
  "delete from orders where person not in (select a from people as p(a, b) where b like ?)",
  "delete from orders using people where id = person and city not like ?",
  "delete from orders where person\u00a0in (2) and 'Oslo' like ?",
  "delete from orders as o where o::varchar like '%''person'': 2%' and 'Oslo' like ?",
])("only the matching row is deleted by: %s", async (text) => {
  expect(await execute(text, "O%")).toBe(1);
  expect(await execute("select no from orders")).toEqual([10]);
});

test("a filter within TRY sees a column that the query does not return", async () => {
  expect(await execute("select a from people as p(a, b) where try(b || ?) = 'Lima!'", "!")).toEqual([2]);
});

test("columns that a correlated subquery does not read leave its joins as they are", async () => {
  await execute("create table sales as select i as id, i % 40 as product, 'x' as note from range(999) t(i)");
  await execute("create table products as select i as code, i % 10 as brand, 'x' as tag from range(40) t(i)");
  const plan = await execute(`explain (format json) select sum(id) from sales, products
    where product = code and brand = 7 and id < (select avg(id) from sales where product = code)`);
  expect(String(plan)).toContain("HASH_JOIN");
  expect(String(plan)).not.toContain("CROSS_PRODUCT");
});

test("an insert sees the rows of its own table in an expression with a parameter", async () => {
  await execute("insert into people select (select max(id) from people) + ?, 'Rome'", 1);
  expect(await execute("select id from people")).toEqual([1, 2, 3]);
});

test("a prepared statement runs when each read decodes the dictionary type again", async () => {
  const write = (key: string) =>
    db.transact((tx) => tx.write(key, decoded(rows("size: dictionary<utf8>", { size: "S" }))));
  await write("shirts/a");
  const statement = await session.prepare("from shirts.a");
  await write("shirts/a");
  const found: unknown[] = [];
  for await (const batch of await statement.run(undefined)) found.push(...rowsOf(batch));
  expect(found).toEqual([{ size: "S" }]);
  await write("shirts/b");
  expect(await run('select size from "shirts/*"')).toEqual([{ size: "S" }, { size: "S" }]);
});

test.for([{ key: "people" }, { prefix: "peo" }])(
  "rows read under read committed are not cached under the version of a later commit: %o",
  async (ref) => {
    using reader = db.begin({ isolation: "read-committed" });
    let overwrite: Promise<void> | undefined;
    const thenOverwrite = async <T>(value: T): Promise<T> => {
      overwrite ??= db.transact((tx) => tx.write("people", rows("id: int32, city: utf8")));
      await overwrite;
      return value;
    };
    const tx = {
      version: (key: string) => reader.version(key),
      scan: reader.scan.bind(reader),
      read: (key: string) => thenOverwrite(reader.read(key)),
      readTable: (key: string) => thenOverwrite(reader.readTable(key)),
    } as unknown as TransactionContext;
    const value = await readValue({ tx, written: new Set() }, ref);
    expect(value).toMatchObject({ identity: undefined, batches: [{ numRows: 0 }] });
  },
);
