/**
 * Generated changes of tables with references and checks give the results of SQLite (SQ-18, SQ-20).
 * With an even seed the tables are partitioned or copied. `KHONSU_SEED` is the first seed.
 */
import { DatabaseSync } from "node:sqlite";
import { codeOf } from "@khonsu/core/errors";
import { howMany } from "@khonsu/properties/how-many";
import { describe, expect, test } from "vitest";
import { Random } from "../../../../packages/sql/test/duckdb/random.ts";
import { inMemory, oneNode } from "../model/subjects.ts";
import { withSql } from "./stores.ts";

const SEEDS = Array.from({ length: howMany(3, 60) }, (_, i) => Number(process.env.KHONSU_SEED) + i);
const STATEMENTS = 50;
const VIOLATED = "KHONSU_CONSTRAINT_VIOLATED";
/** Generated keys start above all others. */
const GENERATED = 1_000_000;

const stores = [withSql("memory", await inMemory()), withSql("a node", await oneNode(false))];

/** `p` is the parent of `c`, which is its own parent and that of `g`. `g` has no key. */
function tablesFor(random: Random): readonly string[] {
  const actions = () =>
    `ON DELETE ${random.pick(["NO ACTION", "CASCADE", "CASCADE", "SET NULL"])}
     ON UPDATE ${random.pick(["NO ACTION", "CASCADE"])} ${random.oneIn(4) ? "DEFERRABLE INITIALLY DEFERRED" : ""}`;
  return [
    "p (id INT NOT NULL PRIMARY KEY, u INT UNIQUE, n INT DEFAULT 1 CHECK (n BETWEEN 0 AND 5))",
    `c (id INT NOT NULL PRIMARY KEY, p INT REFERENCES p ${actions()}, up INT REFERENCES c ${actions()})`,
    `g (c BIGINT REFERENCES c ${actions()}, u INT REFERENCES p (u) ${actions()}, CHECK (c <> u OR u IN (0, 1)))`,
  ];
}

/** Most changes would otherwise find no rows, or no parents. */
const REFILL = [
  "INSERT OR IGNORE INTO p (id, u) VALUES (0, 1), (1, 2), (2, 3), (3, NULL), (4, 0)",
  "INSERT OR IGNORE INTO c VALUES (0, 0, NULL), (1, 0, 0), (2, 1, 1), (3, 2, 4), (4, NULL, 3)",
  "INSERT INTO g VALUES (1, 1), (2, 3), (4, NULL), (NULL, 2)",
];
const REFILL_EVERY = 12;

interface Change {
  readonly text: string;
  /** The same change for SQLite, given the keys that Khonsu has generated. */
  readonly forSqlite?: (keys: readonly number[]) => string;
}

function generateChange(random: Random, step: number): Change {
  const id = () => random.below(6);
  const orNull = () => (random.oneIn(3) ? "NULL" : id());
  const some = (row: (i: number) => unknown) =>
    Array.from({ length: 1 + random.below(3) }, (_, i) => `(${row(i)})`);
  const where = (column = "id") =>
    random.pick([
      `WHERE ${column} = ${id()}`,
      `WHERE ${column} IN (${id()}, ${id()})`,
      `WHERE ${column} % 3 = 1`,
      "",
    ]);
  const plain = (text: () => string) => (): Change => ({ text: text() });
  return random.either<Change>(
    plain(() => `INSERT INTO p (id) VALUES ${some(id)} ON CONFLICT DO NOTHING`),
    plain(() => `INSERT INTO p VALUES (${id()}, ${orNull()}, ${random.below(7)})`),
    plain(() => `INSERT INTO c VALUES ${some(() => [id(), orNull(), orNull()])}`),
    plain(() => `INSERT OR IGNORE INTO c SELECT id, id, NULL FROM p WHERE id < 6`),
    plain(
      () => `INSERT INTO c VALUES (${id()}, ${orNull()}, NULL) ON CONFLICT (id) DO UPDATE SET p = excluded.p`,
    ),
    plain(() => `INSERT INTO g VALUES ${some(() => [orNull(), orNull()])}`),
    plain(() => `INSERT INTO g SELECT c.id, u FROM c LEFT JOIN p ON p.id = c.p WHERE c.id <> u OR u IS NULL`),
    plain(
      () =>
        `UPDATE p SET ${random.pick([`n = n + ${id()}`, `u = id`])} WHERE u IS NULL OR id = ${id()} AND u = id`,
    ),
    plain(() => `UPDATE p SET u = ${orNull()} WHERE id = ${id()}`),
    plain(() => `UPDATE c SET ${random.pick(["p", "up"])} = ${orNull()} ${where()}`),
    // SQLite changes one row at a time, so the new keys must be free.
    plain(
      () => `UPDATE ${random.pick(["p", "c"])} SET id = ${step + 1}000 + id WHERE id IN (${id()}, ${id()})`,
    ),
    plain(() => `DELETE FROM ${random.pick(["p", "c"])} ${where()}`),
    plain(() => `DELETE FROM g ${where("c")}`),
    () => {
      // In SQLite, OR REPLACE is a deletion.
      const values = `INTO p VALUES (${id()}, ${orNull()}, 2)`;
      const forSqlite = () => `INSERT ${values} ON CONFLICT (id) DO UPDATE SET u = excluded.u, n = 2`;
      return { text: `INSERT OR REPLACE ${values}`, forSqlite };
    },
    () => {
      const parents = some(orNull);
      const rows = (keys: readonly number[]) => parents.map((p, i) => `(${keys[i] ?? -1 - i}, ${p})`);
      return {
        text: `INSERT INTO c (p) VALUES ${parents} RETURNING id ${random.pick(["", "+ 0 AS id"])}`,
        forSqlite: (keys) => `INSERT INTO c (id, p) VALUES ${rows(keys)}`,
      };
    },
  );
}

describe.for(stores)("$name", ({ run, session }) => {
  test.for(SEEDS)("changes obey the rules as in SQLite with seed %i", { timeout: 120_000 }, async (seed) => {
    const random = new Random(seed);
    using sqlite = new DatabaseSync(":memory:");
    const history = tablesFor(random).map((table) => `CREATE TABLE ${table}`);
    await run("DROP TABLE IF EXISTS p, c, g");
    for (const text of history) await run(text).then(() => sqlite.exec(text));
    await run(`ALTER TABLE c ALTER id ADD GENERATED BY DEFAULT AS IDENTITY (START ${GENERATED})`);
    for (const table of seed % 2 === 0 ? ["p", "c"] : []) {
      // The unique column of `p` allows no partition columns.
      const kind = table === "c" && !random.oneIn(4) ? "HASH (id)" : "COPY";
      history.push(`ALTER TABLE ${table} PARTITION BY ${kind} PARTITIONS 4`);
      await run(history.at(-1)!);
    }
    const inSqlite = (text: string) => {
      // Without a savepoint, SQLite keeps counting a deferred violation of a statement that has failed.
      const isGuarded = sqlite.isTransaction && text !== "COMMIT";
      if (isGuarded) sqlite.exec("SAVEPOINT statement");
      try {
        sqlite.exec(text);
        return "done";
      } catch (error) {
        if (!String(error).includes("constraint failed")) throw error;
        if (isGuarded) sqlite.exec("ROLLBACK TO statement");
        return VIOLATED;
      }
    };
    const generated = new Set<number>();
    let transaction: Awaited<ReturnType<typeof session.begin>> | undefined;
    for (let step = 0; step < STATEMENTS; step++) {
      if (transaction === undefined && random.oneIn(6)) {
        transaction = await session.begin();
        history.push("BEGIN");
        sqlite.exec("BEGIN");
      }
      const { text, forSqlite }: Change =
        step % REFILL_EVERY < REFILL.length
          ? { text: REFILL[step % REFILL_EVERY]! }
          : generateChange(random, step);
      history.push(text);
      const result = await run(text, { transaction }).catch((error) =>
        codeOf(error) === VIOLATED ? VIOLATED : error,
      );
      const keys: number[] = Array.isArray(result) ? result.map(({ id }) => id) : [];
      const outcome = typeof result === "number" || keys.length > 0 ? "done" : result;
      expect(outcome, history.join(";\n")).toBe(inSqlite(forSqlite?.(keys) ?? text));
      expect(keys.filter((key) => key < GENERATED || generated.has(key))).toEqual([]);
      for (const key of keys) generated.add(key);
      if (transaction !== undefined && (random.oneIn(4) || step === STATEMENTS - 1)) {
        history.push("COMMIT");
        expect(await transaction.commit().then(() => "done", codeOf), history.join(";\n")).toBe(
          inSqlite("COMMIT"),
        );
        if (sqlite.isTransaction) sqlite.exec("ROLLBACK");
        transaction = undefined;
      }
      const rowsOf = (table: string, columns: string) => `SELECT '${table}' AS t, ${columns} FROM ${table}`;
      const all = `${rowsOf("p", "id, u, n")} UNION ALL ${rowsOf("c", "id, p, up")} UNION ALL ${rowsOf("g", "CAST(c AS INT), u, 0")}
        ORDER BY 1, 2 NULLS LAST, 3 NULLS LAST`;
      expect(await run(all, { transaction }), history.join(";\n")).toEqual(sqlite.prepare(all).all());
    }
  });
});
