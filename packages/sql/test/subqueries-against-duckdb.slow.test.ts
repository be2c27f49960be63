/**
 * Generated changes that read their own table give the results of plain DuckDB. Those with `rowid` or a
 * change inside WITH are refused and change nothing (SQ-12, SQ-13). `KHONSU_SEED` is the first seed.
 */
import { howMany } from "@khonsu/properties/how-many";
import type { RecordBatch } from "apache-arrow";
import { expect, test } from "vitest";
import { linesOf } from "./duckdb/lines.ts";
import { PlainDuckDb } from "./duckdb/plain-duckdb.ts";
import { Random } from "./duckdb/random.ts";
import { fixture } from "./fixture.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED);
const SEEDS = howMany(2, 30);
const STATEMENTS = 12;

const { session } = await fixture();
const plain = await PlainDuckDb.open();

async function ours(text: string): Promise<readonly string[]> {
  const { rows, changed } = await session.execute(text, [], {});
  if (rows === undefined) return [`[${changed}]`];
  const batches: RecordBatch[] = [];
  for await (const batch of rows) batches.push(batch);
  return linesOf(batches);
}

function refusalOf({ code, message }: Error & { code: string }): string {
  return message.includes('Ambiguous reference to column name "rowid"') ? "ambiguous" : code;
}

function generateChange(
  random: Random,
  freeId: number,
): { readonly text: string; readonly isRefused: boolean } {
  let isRefused = false;
  const refused = (...choices: string[]) => {
    isRefused = true;
    return random.pick(choices);
  };
  const n = () => random.below(12);
  const name = random.pick(["t", "x"]);
  const target = name === "t" ? random.pick(["t", "main.t"]) : "t AS x";
  const table = () => random.pick(["t", "main.t", "'t'", "query_table('t')", "query('FROM t')", "c", "u"]);
  const number = (): string =>
    random.oneIn(12)
      ? refused("rowid % 7", `${name}.rowid % 7`, "(SELECT max(rowid) FROM t)", "(SELECT max(rowid) FROM u)")
      : random.pick([
          `${name}.v`,
          `len(${name}::TEXT)`,
          `len(${name}.to_json())`,
          `(SELECT count(*) FROM ${table()} AS y WHERE y.id < ${name}.id)`,
          `(SELECT max(len(y::TEXT)) FROM u JOIN u AS z USING (id), ${table()} AS y)`,
          `(SELECT count(*) FROM (UNPIVOT ${table()} ON COLUMNS(*)))`,
          `(SELECT max(rowid) FROM (SELECT row_number() OVER () AS rowid FROM ${table()}))`,
        ]);
  const where = () =>
    random.either(
      () => `${name}.id = ${n()} AND ${number()} > 2`,
      () => `${name}.id BETWEEN ${n()} AND 9 AND ${number()} % 2 = 0`,
      () => `${name}.id IN (SELECT id FROM ${table()} AS y ORDER BY id DESC LIMIT 2)`,
    );
  const change = random.either(
    () => `UPDATE ${target} SET w = ${number()} WHERE ${where()}`,
    () => `UPDATE ${target} SET w = o.v FROM ${table()} AS o WHERE o.id = ${name}.id + 1 AND ${where()}`,
    () => `DELETE FROM ${target} WHERE ${where()}`,
    () => `DELETE FROM ${target} USING ${table()} AS o WHERE o.v = ${name}.id AND ${where()}`,
    () =>
      `INSERT INTO t SELECT ${freeId} + id % 100, v, ${number()} FROM ${target} WHERE id < 100 AND ${where()}`,
  );
  const returned = change.startsWith("INSERT") ? "t" : name;
  const returning = random.pick(["", "", " RETURNING *", ` RETURNING ${returned}.to_json()::TEXT, w`]);
  const common = random.oneIn(10)
    ? refused("UPDATE t SET v = 0 RETURNING *", "DELETE FROM t RETURNING *", "DELETE FROM u RETURNING *")
    : `FROM t WHERE v > ${n()}`;
  const text = change + returning;
  return { text: isRefused || /\bc\b/.test(text) ? `WITH c AS (${common}) ${text}` : text, isRefused };
}

test.for(Array.from({ length: SEEDS }, (_, i) => FIRST_SEED + i))(
  "changes that read their table give the results of plain DuckDB with seed %i",
  { timeout: 120_000 },
  async (seed) => {
    const random = new Random(seed);
    const history: string[] = [];
    const compare = async (text: string) =>
      expect(await ours(text), history.join(";\n")).toEqual(linesOf(await plain.run(text, [])));
    for (const text of [
      `CREATE OR REPLACE TABLE t (id INT ${random.pick(["PRIMARY KEY", ""])}, v INT, w INT)`,
      "INSERT INTO t SELECT range, range * 5 % 12, 0 FROM range(12)",
      "CREATE OR REPLACE TABLE u AS SELECT range::INT AS id, 3 AS v FROM range(4)",
    ]) {
      history.push(text);
      await Promise.all([ours(text), plain.exec(text)]);
    }
    for (let count = 1; count <= STATEMENTS; count++) {
      const { text, isRefused } = generateChange(random, 100 * count);
      history.push(text);
      // Beside a second table, DuckDB itself may find a bare `rowid` ambiguous.
      if (isRefused)
        expect(await ours(text).catch(refusalOf), text).toMatch(/^(KHONSU_SQL_UNSUPPORTED|ambiguous)$/);
      else await compare(text);
      await compare("FROM t");
    }
  },
);
