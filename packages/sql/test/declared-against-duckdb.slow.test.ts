/**
 * Generated definitions and changes of a table with constraints give the results of plain DuckDB, and a
 * condition gives the same rows with and without access by key (SQ-4 to SQ-6).
 */

import { howMany } from "@khonsu/properties/how-many";
import type { RecordBatch } from "apache-arrow";
import { expect, test } from "vitest";
import type { SqlCall } from "../src/index.ts";
import { linesOf } from "./duckdb/lines.ts";
import { PlainDuckDb } from "./duckdb/plain-duckdb.ts";
import { Random } from "./duckdb/random.ts";
import { fixture } from "./fixture.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED);
const SEEDS = howMany(3, 20);

const { session } = await fixture();
const plain = await PlainDuckDb.open();

async function ours(text: string, call: SqlCall): Promise<readonly string[]> {
  const { rows, changed } = await session.execute(text, [], call);
  if (rows === undefined) return [`[${changed}]`];
  const batches: RecordBatch[] = [];
  for await (const batch of rows) batches.push(batch);
  return linesOf(batches);
}

function generator(random: Random, key: string) {
  const n = () => random.below(6);
  const s = () => random.pick(["'1'", "'01'", "'2'", "'3'", "'4'", "'5'", "'6'", "NULL"]);
  const row = () => `(${n()}, ${n()}, ${s()})`;
  const term = () =>
    random.pick([
      `a = ${n()}`,
      `t.a = ${n()} AND b = ${n()}`,
      `a IN (${n()}, ${n()}, 99999999999)`,
      `a IN (${n()}, ${n()})`,
      `a BETWEEN ${n()} AND ${n()}`,
      `a NOT BETWEEN 1 AND ${n()}`,
      `b ${random.pick(["<", "<=", ">", ">=", "<>", "="])} ${n()}`,
      `s = ${s()}`,
      `s >= ${s()}`,
      "s = 1",
      `a = ${n()} + 1`,
      `a = ${n()} OR b = ${n()}`,
      `a = ${n()} IS NOT TRUE`,
    ]);
  const where = () => (random.oneIn(3) ? `${term()} AND ${term()}` : term());
  const insert = () => `INTO t (a, b, s) VALUES ${row()}`;
  const returning = () => random.pick(["", "", " RETURNING *", " RETURNING a + b, s"]);
  const change = () =>
    random.pick([
      `INSERT ${insert()}`,
      `INSERT ${insert()}, ${row()}`,
      `INSERT ${insert()}, ${row()} ON CONFLICT (${key}) DO NOTHING`,
      `INSERT ${insert()} ON CONFLICT DO NOTHING`,
      `INSERT ${insert()} ON CONFLICT (${key}) DO UPDATE SET v = t.v + excluded.b`,
      `INSERT ${insert()} ON CONFLICT (s) DO UPDATE SET v = v + 1 WHERE v < 9`,
      `UPDATE t SET v = ${random.pick(["v + 1", "DEFAULT", "NULL"])} WHERE ${where()}`,
      `UPDATE t SET s = ${s()} WHERE ${where()}`,
      `UPDATE t SET a = ${n()} WHERE ${where()}`,
      `DELETE FROM t WHERE ${where()}`,
    ]) + returning();
  const definition = () =>
    random.pick([
      "ALTER TABLE t ADD COLUMN w TEXT DEFAULT 'it''s'",
      "ALTER TABLE t ADD COLUMN IF NOT EXISTS w DATE",
      "ALTER TABLE t DROP COLUMN w",
      "ALTER TABLE t DROP COLUMN IF EXISTS x",
      "ALTER TABLE t RENAME w TO x",
      "CREATE TABLE IF NOT EXISTS t (z INT)",
      "CREATE TABLE t (z INT)",
    ]);
  return { where, change, definition };
}

test.for(Array.from({ length: SEEDS }, (_, i) => FIRST_SEED + i))(
  "definitions and constraints give the results of plain DuckDB with seed %i",
  { timeout: 120_000 },
  async (seed) => {
    const random = new Random(seed);
    const key = random.pick(["a", "a, b"]);
    const { where, change, definition } = generator(random, key);
    const history: string[] = [];
    const compare = async (text: string, call: SqlCall = {}) => {
      history.push(text);
      const isDefinition = /^(CREATE|ALTER)/.test(text);
      const expected = await plain.run(text, []).then(linesOf, () => undefined);
      const actual = await ours(text, call).catch((error: Error) => error);
      const label = history.join(";\n");
      if (expected === undefined)
        expect(actual, label).toMatchObject({ code: expect.stringMatching(/^KHONSU_/) });
      else expect(actual, label).toEqual(isDefinition ? ["[0]"] : expected);
    };
    const columns = "a INT, b BIGINT, s TEXT UNIQUE, v DECIMAL(5, 1) NOT NULL DEFAULT 1.5";
    await compare(`CREATE OR REPLACE TABLE t (${columns}, PRIMARY KEY (${key}))`);
    // DuckDB cannot alter a table that has such an index.
    await ours("CREATE INDEX by_b ON t (b, a)", {});
    await compare("INSERT INTO t (a, b, s) VALUES (0, 1, '01'), (2, 3, '2'), (4, 1, NULL)");
    for (let round = 0; round < 6; round++) {
      const call = { transaction: random.oneIn(2) ? await session.begin() : undefined };
      for (let i = 0; i < 3; i++) await compare(random.oneIn(5) ? definition() : change(), call);
      const condition = where();
      await compare(`SELECT * FROM t WHERE ${condition}`, call);
      // Parentheses switch the access by key off.
      await compare(`SELECT * FROM t WHERE (${condition})`, call);
      await call.transaction?.commit();
      await compare("FROM t");
    }
  },
);
