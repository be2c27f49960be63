/** The empty tables of a client, whose names appear in errors and identify the rows of a buffer. */
import { Field, Int32, Schema } from "apache-arrow";
import { expect, test } from "vitest";
import { emptyTable } from "./empty-table.ts";

test("tables with the same columns keep their own names", () => {
  const schema = new Schema([new Field("id", new Int32())]);
  const names = Array.from({ length: 2000 }, (_, i) => `t${i}`);
  const tables = names.map((name) => emptyTable(name, schema, undefined, "id"));
  expect(tables.every(({ name }, i) => name === names[i])).toBe(true);
  expect(emptyTable(names.at(-2)!, schema, undefined, "id")).toBe(tables.at(-2));
});

test("a new name costs no work for each column, since tables share their row store", () => {
  const schema = new Schema([new Field("id", new Int32())]);
  const stores = Array.from({ length: 2000 }, (_, i) => emptyTable(`t${i}`, schema, undefined, "id").rows);
  expect(new Set(stores).size).toBe(1);
});

test("a rotation among too many names keeps the first tables and the last, but not all", () => {
  const schema = new Schema([new Field("id", new Int32())]);
  const tableAt = (i: number) => emptyTable(`t${i}`, schema, undefined, "id");
  const tables = Array.from({ length: 3000 }, (_, i) => tableAt(i));
  expect([0, 2999, 2000].map((i) => tableAt(i) === tables[i])).toEqual([true, true, false]);
});
