/** The empty tables of a client, whose names appear in errors and identify the rows of a buffer. */
import { Field, Int32, Schema } from "apache-arrow";
import { expect, test } from "vitest";
import { emptyTable } from "./client-rows.ts";

test("tables with the same columns keep their own names", () => {
  const schema = new Schema([new Field("id", new Int32())]);
  const names = Array.from({ length: 2000 }, (_, i) => `t${i}`);
  const tables = names.map((name) => emptyTable(name, schema, undefined, "id"));
  expect(tables.every(({ name }, i) => name === names[i])).toBe(true);
  expect(emptyTable(names.at(-2)!, schema, undefined, "id")).toBe(tables.at(-2));
});
