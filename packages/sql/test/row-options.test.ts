import { Khonsu } from "@khonsu/core";
import { afterAll, expect, test } from "vitest";
import { sqlRows } from "../src/index.ts";

const db = await Khonsu.open();
afterAll(() => db.close());
await sqlRows(db, "create table users (id int primary key, name text)");

test("rows as arrays keep the order of columns with equal or numeric names", async () => {
  const options = { rowMode: "array" } as const;
  expect(await sqlRows(db, "insert into users values (7, 'Ann')", [], options)).toEqual([[1n]]);
  for (const condition of ["id = 7", "abs(id) = 7"]) {
    const text = `select name, id as "0", id as name from users where ${condition}`;
    expect(await sqlRows<[string, number, number]>(db, text, [], options)).toEqual([["Ann", 7, 7]]);
  }
});

test("a wrong option is refused before the statement runs", async () => {
  for (const options of [{ rowMode: "arrays" }, { values: "pg" }])
    await expect(sqlRows(db, "insert into users values (8, 'Ben')", [], options as never)).rejects.toThrow(
      /rowMode/,
    );
  expect(await sqlRows(db, "select id from users where id = 8")).toEqual([]);
});

test("JSON that JavaScript cannot parse is refused, and infinite dates are text for Drizzle", async () => {
  await expect(sqlRows(db, "select '[NaN]'::json as j", [], { values: "kysely" })).rejects.toThrow(
    /cannot parse.*cast it/,
  );
  const text = "select 'infinity'::date as d, '-infinity'::timestamp as t";
  expect(await sqlRows(db, text, [], { values: "drizzle" })).toEqual([{ d: "infinity", t: "-infinity" }]);
});
