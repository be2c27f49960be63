/**
 * Generated statements on partitioned and copied tables give the results of SQLite, also while the tables are
 * converted (SQ-21, SQ-22). `KHONSU_SEED` is the first seed.
 */
import { DatabaseSync } from "node:sqlite";
import { codeOf } from "@khonsu/core/errors";
import { howMany } from "@khonsu/properties/how-many";
import { describe, expect, test } from "vitest";
import { Random } from "../../../../packages/sql/test/duckdb/random.ts";
import { inMemory, oneNode } from "../model/subjects.ts";
import { withSql } from "./stores.ts";

const SEEDS = Array.from({ length: howMany(2, 40) }, (_, i) => Number(process.env.KHONSU_SEED) + i);
const STEPS = 40;
const VIOLATED = "KHONSU_CONSTRAINT_VIOLATED";

const node = await oneNode(false);
const client = await node.connect();
const memory = withSql("memory", await inMemory());
const stores = [
  { ...memory, convert: memory.run },
  // The client of the statements does not learn of the conversions.
  {
    ...withSql("a node", node),
    convert: withSql("", { ...node, store: client, close: () => client.close() }).run,
  },
];

const TABLES = [
  "o (shop INT NOT NULL, id INT NOT NULL, u INT, n INT DEFAULT 1, PRIMARY KEY (shop, id), UNIQUE (u, id, shop))",
  "l (id INT NOT NULL, shop INT NOT NULL, n INT, PRIMARY KEY (id, shop))",
];
const LAYOUTS = [
  "PARTITION BY HASH (shop) PARTITIONS 4",
  "PARTITION BY HASH (shop) PARTITIONS 4",
  "PARTITION BY HASH (id) PARTITIONS 4",
  "PARTITION BY HASH (id, shop) PARTITIONS 2",
  "PARTITION BY COPY PARTITIONS 2",
  "REMOVE PARTITIONING",
];

function generator(random: Random) {
  const n = () => random.below(5);
  const some = (row: () => unknown) => Array.from({ length: 1 + random.below(5) }, () => `(${row()})`);
  const term = (t = "") =>
    random.pick([
      `${t}shop = ${n()}`,
      `${t}shop IN (${n()}, ${n()})`,
      `${t}id = ${n()}`,
      `${t}id IN (${n()}, ${n()})`,
      `${t}id > ${n()}`,
      `${t}n = ${n()}`,
      `${t}shop = ${n()} OR ${t}n = ${n()}`,
    ]);
  const where = (t = "") => `WHERE ${random.oneIn(2) ? term(t) : `${term(t)} AND ${term(t)}`}`;
  const table = () => random.pick(["o", "l"]);
  const change = (step: number) =>
    random.pick([
      `INSERT INTO o VALUES (${[n(), n(), n(), n()]})`,
      `INSERT OR IGNORE INTO ${table()} (shop, id, n) VALUES ${some(() => [n(), n(), n()])}`,
      `INSERT OR IGNORE INTO ${table()} (shop, id, n) VALUES ${some(() => [n(), n(), n()])}`,
      `INSERT OR REPLACE INTO l VALUES (${[n(), n(), n()]})`,
      `INSERT INTO o (shop, id) VALUES (${[n(), n()]}) ON CONFLICT (shop, id) DO UPDATE SET n = o.n + 1`,
      `INSERT OR IGNORE INTO l SELECT id, shop, n FROM o ${where()}`,
      `UPDATE ${table()} SET n = ${random.pick([n(), "n + 1", "abs(n - 3)"])} ${where()}`,
      `UPDATE ${table()} SET shop = ${n()} WHERE shop = ${n()} AND id = ${n()}`,
      // SQLite changes one row at a time, so the new keys must be free.
      `UPDATE ${table()} SET shop = shop + ${step + 1}000 WHERE shop IN (${n()}, ${n()}) AND n > 2`,
      `UPDATE o SET n = l.n FROM l WHERE l.shop = o.shop AND l.id = o.id AND l.shop = ${n()}`,
      `DELETE FROM ${table()} ${where()}`,
    ]);
  const on = () =>
    random.pick([
      "o.shop = l.shop",
      "l.shop = o.shop AND o.id = l.id",
      "l.shop = o.id",
      `o.id = l.id AND ${term(random.pick(["o.", "l."]))}`,
    ]);
  const query = () =>
    random.pick([
      `SELECT shop, id, n FROM ${table()} ${where()} ORDER BY 1, 2`,
      `SELECT o.shop, o.id, l.shop AS s, l.id AS i FROM o ${random.pick(["", "LEFT"])} JOIN l ON ${on()}
        ${where(random.pick(["o.", "l."]))} ORDER BY 1, 2, 3, 4`,
    ]);
  return { change, query };
}

describe.for(stores)("$name", ({ run, session, convert }) => {
  test.for(SEEDS)(
    "statements give the results of SQLite with seed %i",
    { timeout: 120_000 },
    async (seed) => {
      const random = new Random(seed);
      const { change, query } = generator(random);
      using sqlite = new DatabaseSync(":memory:");
      const history: string[] = [];
      await run("DROP TABLE IF EXISTS o, l");
      for (const table of TABLES) {
        sqlite.exec(`CREATE TABLE ${table}`);
        await run(`CREATE TABLE ${table} ${LAYOUTS[0]}`);
      }
      await run("CREATE INDEX by_n ON o (n)");
      const inSqlite = (text: string) => {
        try {
          return sqlite.prepare(text).run().changes;
        } catch (error) {
          if (!String(error).includes("constraint failed")) throw error;
          return VIOLATED;
        }
      };
      let transaction: Awaited<ReturnType<typeof session.begin>> | undefined;
      for (let step = 0; step < STEPS; step++) {
        if (random.oneIn(6)) {
          history.push(`ALTER TABLE ${random.pick(["o", "l"])} ${random.pick(LAYOUTS)}`);
          await (transaction === undefined ? convert : run)(history.at(-1)!, { transaction });
        }
        if (transaction === undefined && random.oneIn(6)) {
          transaction = await session.begin();
          history.push("BEGIN");
        }
        const text = change(step);
        history.push(text);
        const changed = await run(text, { transaction }).catch((error) =>
          codeOf(error) === VIOLATED ? VIOLATED : error,
        );
        expect(changed, history.join(";\n")).toBe(inSqlite(text));
        if (transaction !== undefined && (random.oneIn(4) || step === STEPS - 1)) {
          history.push("COMMIT");
          await transaction.commit();
          transaction = undefined;
        }
        const all =
          "SELECT 0 AS t, shop, id, n FROM o UNION ALL SELECT 1, shop, id, n FROM l ORDER BY 1, 2, 3";
        for (const each of [query(), all])
          expect(await run(each, { transaction }), [...history, each].join(";\n")).toEqual(
            sqlite.prepare(each).all(),
          );
      }
    },
  );
});
