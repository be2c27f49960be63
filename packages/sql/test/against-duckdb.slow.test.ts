/**
 * Generated statements give the results of plain DuckDB on the same rows (SQ-1, SQ-2). `KHONSU_SEED` is
 * the first seed.
 */

import { howMany } from "@khonsu/properties/how-many";
import type { RecordBatch } from "apache-arrow";
import { expect, test } from "vitest";
import type { SqlCall } from "../src/index.ts";
import { linesOf } from "./duckdb/lines.ts";
import { PlainDuckDb } from "./duckdb/plain-duckdb.ts";
import { Random } from "./duckdb/random.ts";
import { type Statement, StatementGenerator } from "./duckdb/statements.ts";
import { generateTable } from "./duckdb/tables.ts";
import { fixture } from "./fixture.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED);
const SEEDS = howMany(6, 30);
const STATEMENTS = 12;

const { db, session } = await fixture();
const plain = await PlainDuckDb.open();

async function ours(
  { text, values }: Pick<Statement, "text" | "values">,
  call: SqlCall,
): Promise<readonly string[]> {
  const { rows, changed } = await session.execute(text, values, call);
  if (rows === undefined) return [`[${changed}]`];
  const batches: RecordBatch[] = [];
  for await (const batch of rows) batches.push(batch);
  return linesOf(batches);
}

/** @returns whether DuckDB has accepted the statement */
async function compare(
  statement: Pick<Statement, "text" | "values">,
  context: string,
  call: SqlCall,
): Promise<boolean> {
  const { text, values } = statement;
  const expected = await plain.run(text, values).then(linesOf, () => undefined);
  const actual = await ours(statement, call).catch((error: Error) => error);
  const label = `${context}\n${text} with ${JSON.stringify(values)}`;
  if (expected === undefined) expect(actual, label).toMatchObject({ code: expect.stringMatching(/_SQL_/) });
  else expect(actual, label).toEqual(expected);
  return expected !== undefined;
}

test.for(Array.from({ length: SEEDS }, (_, i) => FIRST_SEED + i))(
  "statements give the results of plain DuckDB with seed %i",
  { timeout: 120_000 },
  async (seed) => {
    const random = new Random(seed);
    const tables = ["t", "u", "v"].map((name) => generateTable(random, name));
    for (const { name, batches, create } of tables) {
      await plain.exec(create);
      await db.transact((tx) => tx.write(name, batches[0]!));
      for (const batch of batches.slice(1)) await db.transact((tx) => tx.append(name, batch));
    }
    const context = tables
      .map(({ name, columns }) => `${name}(${columns.map(({ kind }) => kind.arrow).join(", ")})`)
      .join(" ");
    const generator = new StatementGenerator(random, tables);
    let accepted = 0;
    for (let count = 0; count < STATEMENTS; count++) {
      // A new version of a table is not in the engine's cache.
      if (random.oneIn(2))
        await db.transact((tx) => {
          for (const { name } of tables) tx.write(name, tx.read(name)!);
        });
      const statement = generator.next();
      // Within a transaction the second statement reads uncommitted rows.
      const call = { transaction: random.oneIn(4) ? await session.begin() : undefined };
      if (await compare(statement, context, call)) accepted++;
      if (statement.target !== undefined) {
        const contents = { text: `FROM ${statement.target.name}`, values: [] };
        await compare(contents, `${context}\n${statement.text}`, call);
      } else if (random.oneIn(4)) {
        // The engine keeps the plan of a query from its second run on.
        for (const _ of [2, 3]) await compare(statement, `${context}, again`, call);
      }
      await call.transaction?.commit();
    }
    expect(accepted).toBeGreaterThan(STATEMENTS / 2);
  },
);
