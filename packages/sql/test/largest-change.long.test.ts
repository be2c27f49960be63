import { Khonsu } from "@khonsu/core";
import { expect, test } from "vitest";
import { sql, sqlRows } from "../src/index.ts";

/** Each row has eight tokens. */
const insertOf = (rows: number) =>
  `insert into t values ${Array.from({ length: rows }, (_, id) => `(${id},1,'a')`).join(",")}`;

test("a change just below the limit of tokens runs, and a longer one is refused", async () => {
  await using db = await Khonsu.open();
  await sql(db, "create table t (id int primary key, n int, s text)");
  await expect(sql(db, insertOf(126_000))).rejects.toThrow("A change has at most 1000000 tokens");
  await sql(db, insertOf(124_000));
  expect(await sqlRows(db, "select count(*)::int as count from t")).toEqual([{ count: 124_000 }]);
}, 300_000);
