/**
 * Generated inserts with a conflict clause give the results of SQLite (SQ-6, SQ-14). DuckDB is no reference
 * here, because it loses rows. `KHONSU_SEED` is the first seed.
 */
import { DatabaseSync } from "node:sqlite";
import { howMany } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";
import { Random } from "./duckdb/random.ts";
import { fixture, rows } from "./fixture.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED);
const SEEDS = howMany(2, 30);
const STATEMENTS = 12;

const { run } = await fixture();

const COLUMNS = ["id", "e", "a", "b", "v"];
const TABLE = "t (id INT NOT NULL PRIMARY KEY, e INT UNIQUE, a INT, b INT, v INT DEFAULT 1, UNIQUE (a, b))";
const CONSTRAINTS = [["id"], ["e"], ["a", "b"]];

type Row = Readonly<Record<string, number | null>>;

function generateInsert(random: Random): string {
  const orNull = (limit: number) => (random.oneIn(3) ? null : random.below(limit));
  const on = random.pick(CONSTRAINTS);
  const isUpdate = random.oneIn(3);
  const drawn = Array.from(
    { length: 1 + random.below(8) },
    (): Row => ({ id: random.below(40), e: orNull(12), a: orNull(4), b: orNull(4), v: random.below(9) }),
  );
  // Of new rows that collide with each other, DO UPDATE takes the first in DuckDB, and all in SQLite.
  const collide = (x: Row, y: Row) => on.every((name) => x[name] !== null && x[name] === y[name]);
  const added = drawn.filter((row, i) => !isUpdate || !drawn.slice(0, i).some((each) => collide(row, each)));
  const listed = random.oneIn(4) ? COLUMNS.slice(0, -1) : COLUMNS;
  const values = `VALUES ${added.map((row) => `(${listed.map((name) => String(row[name]))})`)}`;
  const source = random.pick([
    values,
    values,
    `WITH c (${listed}) AS (${values}) SELECT * FROM c WHERE true`,
    `SELECT ${listed.map((name) => (name === "id" ? `id + ${random.below(20)}` : name))} FROM t WHERE v > 3 ORDER BY id`,
  ]);
  const into = `INTO t (${listed}) ${source}`;
  if (isUpdate)
    return `INSERT ${into} ON CONFLICT (${on}) DO UPDATE SET v = v + excluded.v ${random.pick(["", "WHERE t.v < 5"])}`;
  return random.pick([
    `INSERT OR IGNORE ${into}`,
    `INSERT ${into} ON CONFLICT DO NOTHING`,
    `INSERT ${into} ON CONFLICT (${on}) DO NOTHING`,
  ]);
}

test.for(Array.from({ length: SEEDS }, (_, i) => FIRST_SEED + i))(
  "conflict clauses give the results of SQLite with seed %i",
  { timeout: 120_000 },
  async (seed) => {
    const random = new Random(seed);
    using sqlite = new DatabaseSync(":memory:");
    sqlite.exec(`CREATE TABLE ${TABLE}`);
    await run(`CREATE OR REPLACE TABLE ${TABLE}`);
    const countOf = (text: string) => {
      try {
        return sqlite.prepare(text).run().changes;
      } catch (error) {
        if (!String(error).includes("UNIQUE constraint failed")) throw error;
        return "violation";
      }
    };
    const history: string[] = [];
    for (let count = 0; count < STATEMENTS; count++) {
      const text = random.oneIn(6)
        ? `DELETE FROM t WHERE id % 2 = ${random.below(2)}`
        : generateInsert(random);
      history.push(text);
      const actual = await run(text).catch((error: Error & { readonly code?: string }) =>
        error.code === "KHONSU_CONSTRAINT_VIOLATED" ? "violation" : error,
      );
      expect(actual, history.join(";\n")).toEqual(countOf(text));
      const all = "SELECT * FROM t ORDER BY id";
      expect(await run(all), history.join(";\n")).toEqual(sqlite.prepare(all).all());
    }
  },
);

test("a row is skipped only for a row that is stored", async () => {
  await run(`CREATE OR REPLACE TABLE ${TABLE}`);
  await run("INSERT INTO t (id, e) VALUES (1, 1)");
  const chain = "(1, 2), (2, 2), (2, 3), (3, 3), (3, 4), (4, 4), (5, NULL), (6, NULL), (NULL, 1)";
  expect(await run(`INSERT OR IGNORE INTO t (id, e) VALUES ${chain}`)).toBe(5);
  expect(await run("SELECT list(e ORDER BY id) AS e FROM t")).toEqual([{ e: [1, 2, 3, 4, null, null] }]);
});

test.each([
  ["?", "?", "?"],
  ["$id", "$step", "$below"],
])("DO UPDATE keeps the order of the parameters %s, %s and %s, in each row", async (id, step, below) => {
  await run(`CREATE OR REPLACE TABLE ${TABLE}`);
  const text = `INSERT INTO t (id, e) SELECT ${id}::INT + range, nullif(nullif(range, 1), 2) FROM range(3)
    ON CONFLICT (e) DO UPDATE SET v = v + ${step} WHERE v < ${below}`;
  const values = [0, 10, 20].map((id) => ({ id, step: 7, below: 3 }));
  expect(await run(text, rows("id: int32, step: int32, below: int32", ...values))).toBe(8);
  expect(await run("SELECT v FROM t WHERE e = 0")).toEqual([{ v: 8 }]);
});
