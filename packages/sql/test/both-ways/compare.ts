/**
 * Runs each generated statement in the engine on whole tables, in the engine on the rows that keys find, and
 * as the planner chooses. Results, types, errors and the stored tables must agree (SQ-4, SQ-8, SQ-21).
 */
import { inspect } from "node:util";
import type { TransactionContext } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { cellsOfRow } from "@khonsu/core/tables";
import type { RecordBatch } from "apache-arrow";
import { expect, onTestFinished, vi } from "vitest";
import { Engine } from "../../src/engine/engine.ts";
import { type Parameter, type SqlStore, sql, sqlRows } from "../../src/index.ts";
import { Random } from "../duckdb/random.ts";
import { type Generated, StatementGenerator } from "./statements.ts";
import { generateTables, withoutRows } from "./tables.ts";

/** The planner leaves a statement with WITH alone, and gives one with a function to the engine. */
const [ON_WHOLE_TABLES, IN_ENGINE] = ["WITH unused AS (SELECT 1) ", " AND abs(1) = 1"];
const FILLINGS = 8;

interface Outcome {
  readonly result:
    | { readonly types?: string; readonly rows: readonly string[] }
    | { readonly error: unknown };
  readonly tables: readonly (readonly string[])[];
}

const show = (value: unknown) => inspect(value, { depth: 4, breakLength: Number.POSITIVE_INFINITY });

function linesOf(batches: readonly RecordBatch[]): string[] {
  // A NaN has other bits if a cast has made it.
  const line = (batch: RecordBatch, row: number) =>
    show(
      cellsOfRow(batch.schema, batch, row).map((cell, i) =>
        typeof cell === "bigint" && /Float/.test(`${batch.schema.fields[i]!.type}`) ? "NaN" : cell,
      ),
    );
  return batches.flatMap((batch) => Array.from({ length: batch.numRows }, (_, row) => line(batch, row)));
}

function storedTables(tx: TransactionContext): Promise<string[][]> {
  return Promise.all(["p", "c"].map(async (name) => linesOf((await tx.readTable(name))!.batches).sort()));
}

/** @returns the number of statements that ran without the engine and had rows or changed some */
export async function compareBothWays(store: SqlStore, seed: number, statements: number): Promise<number> {
  const random = new Random(seed);
  const tables = generateTables(random);
  const generator = new StatementGenerator(random, tables);
  const history = [
    `-- seed ${seed}`,
    ...[tables.parent, tables.child].map(
      ({ name, columns }) =>
        `-- ${name}: ${Object.entries(columns)
          .map(([column, { arrow }]) => `${column} ${arrow}`)
          .join(", ")}`,
    ),
  ];
  const call = vi.spyOn(Engine.prototype, "call");
  onTestFinished(() => call.mockRestore());

  await sql(store, "DROP TABLE IF EXISTS c, p");
  await store.transact((tx) => {
    for (const table of [tables.parent, tables.child]) tx.write(table.name, withoutRows(table));
  }, {});
  for (const text of tables.definitions) await sql(store, text);
  history.push(...tables.definitions);
  expect(await sqlRows(store, `EXPLAIN ${ON_WHOLE_TABLES}DELETE FROM p WHERE k IS NULL`)).toMatchObject([
    { explain_value: expect.stringMatching(/in DuckDB.*whole table/s) },
  ]);
  const fill = async () => {
    for (const table of [tables.parent, tables.child, tables.child])
      for (let i = 0; i < FILLINGS; i++)
        await sql(store, generator.filling(table)).catch((error) =>
          expect(codeOf(error)).toMatch(/INVALID|VIOLATED/),
        );
  };

  let direct = 0;
  for (let i = 0; i < statements; i++) {
    if (i % 15 === 0) await fill();
    const statement = generator.next();
    const isPlain = random.oneIn(2);
    const resultOf = async (text: string, tx?: TransactionContext): Promise<Outcome["result"]> => {
      const inOrder = (rows: string[]) => (statement.isOrdered ? rows : rows.sort());
      try {
        if (isPlain)
          return { rows: inOrder((await sqlRows(store, text, statement.values, { tx })).map(show)) };
        const { schema, batches } = await sql(store, text, statement.values, { tx });
        const types = show(schema.fields.map(({ name, type, metadata }) => [name, `${type}`, metadata]));
        return { types, rows: inOrder(linesOf(batches)) };
      } catch (error) {
        if (!/^KHONSU_(SQL_INVALID|SQL_UNSUPPORTED|CONSTRAINT_VIOLATED)$/.test(codeOf(error) ?? ""))
          throw new Error([...history, text, show(statement.values)].join(";\n"), { cause: error });
        return { error: codeOf(error) };
      }
    };
    const inTransaction = async (text: string, commits: boolean): Promise<Outcome> => {
      const tx = store.begin({
        isolation: random.pick(["serializable", "repeatable-read", "read-committed"] as const),
      });
      try {
        const outcome = { result: await resultOf(text, tx), tables: await storedTables(tx) };
        if (commits) await tx.commit();
        return outcome;
      } finally {
        tx.rollback();
      }
    };
    const before = await store.transact(storedTables, {});
    const expected = await inTransaction(ON_WHOLE_TABLES + statement.text(), false);
    const keyed =
      statement.text(IN_ENGINE) === statement.text()
        ? expected
        : await inTransaction(statement.text(IN_ENGINE), false);
    call.mockClear();
    const found = random.oneIn(2)
      ? await inTransaction(statement.text(), true)
      : { result: await resultOf(statement.text()), tables: await store.transact(storedTables, {}) };
    const isDirect = !call.mock.calls.some(([kind]) => kind === "run");
    const context = [
      ...history,
      show(before),
      statement.text(),
      show(statement.values as Parameter[]),
      `direct: ${isDirect}`,
    ].join(";\n");
    if (!mayDiffer(statement, expected, keyed, false)) expect(keyed, `${context} (by key)`).toEqual(expected);
    if (!mayDiffer(statement, expected, found, isDirect)) expect(found, context).toEqual(expected);
    if (isDirect && "rows" in found.result && !/^(\[ 0 \]|\{ count: 0n \}|)$/.test(found.result.rows.join()))
      direct++;
  }
  return direct;
}

/**
 * SQL leaves open whether a condition fails for a row that another one excludes. The direct path converts all
 * constants before it reads a row, so only its arithmetic can differ in that.
 */
function mayDiffer(statement: Generated, expected: Outcome, found: Outcome, isDirect: boolean): boolean {
  const fails = ({ result }: Outcome) => "error" in result && result.error === "KHONSU_SQL_INVALID";
  if (isDirect) return statement.computes && fails(expected);
  return / (WHERE|ON|USING) /.test(statement.text()) && fails(expected) !== fails(found);
}
