/** Statements over a prefix of many small keys, whose rows reach the engine in a few batches. */
import { batchOfRows, parseSchema } from "@khonsu/files/values";
import { beforeAll, describe, expect, test } from "vitest";
import { onDisk, oneNode, sharedStore } from "../model/subjects.ts";
import { withSql } from "./stores.ts";

const STORES = [
  withSql("on disk", await onDisk()),
  withSql("threads", await sharedStore()),
  withSql("a node", await oneNode(false)),
];
const KEYS = Array.from({ length: 600 }, (_, i) => ({
  key: `k/${1000 + i}`,
  // Another encoding and a large value each interrupt a run of keys that can be combined.
  schema: parseSchema(`n: int32, tag: ${i === 100 ? "utf8" : "dictionary<utf8>"}`),
  rows: Array.from({ length: i === 301 ? 5000 : i % 3 }, (_, n) => ({ n, tag: n === 1 ? null : `tag ${i}` })),
}));
const ROWS = KEYS.flatMap(({ key, rows }) => rows.map((row) => ({ _key: key, ...row })));

describe.for(STORES)("$name", ({ store, session, run }) => {
  beforeAll(async () => {
    await store.transact((tx) => {
      for (const { key, rows, schema } of KEYS) tx.write(key, batchOfRows(rows, schema));
    }, {});
  });

  test("each row has its key", async () => {
    expect(await run('from "k/*"')).toEqual(ROWS);
  });

  test("all keys are listed in order", async () => {
    const tables = await session.tables();
    expect(tables.map(({ schema, name }) => `${schema}/${name}`)).toEqual(KEYS.map(({ key }) => key));
  });

  test("a change writes each row to its own key", async () => {
    expect(await run(`update "k/*" set n = -1 where n = 1 and _key like '%1'`)).toBe(21);
    expect(await run(`delete from "k/*" where tag = 'tag 599'`)).toBe(1);
    const expected = ROWS.filter(({ tag }) => tag !== "tag 599").map((row) =>
      row.n === 1 && row._key.endsWith("1") ? { ...row, n: -1 } : row,
    );
    expect(await run('from "k/*"')).toEqual(expected);
  });
});
