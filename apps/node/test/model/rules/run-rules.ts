/**
 * Runs seeded writes on tables with rules, in a store and in SQLite, and compares their outcomes and rows.
 */
import { DatabaseSync } from "node:sqlite";
import type { AlterOptions, TransactionContext } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { defineTables } from "@khonsu/core/tables";
import { sql } from "@khonsu/sql";
import { Random } from "@khonsu/testkit/internal";
import { expect } from "vitest";
import { layoutFaults } from "../../../../../packages/testkit/src/transaction-suite/tables/shops.ts";
import { Calls } from "../calls.ts";
import { VIOLATED } from "../sqlite-model.ts";
import type { Subject } from "../subjects.ts";
import { defineSeats, expectedSeats, SEATS_IN_SQLITE, seatsIn, takeSeat } from "./seats.ts";
import { batchOfValues, KEYS, type Name, runSteps, type Step, TYPES, type Values } from "./steps.ts";

const NAMES = Object.keys(TYPES) as Name[];
const IDS = 8;

const TABLES = `
  PRAGMA foreign_keys = ON;
  CREATE TABLE "t/parents" (
    id INTEGER PRIMARY KEY, code INTEGER UNIQUE, size INTEGER NOT NULL DEFAULT 5 CHECK (size < 9)
  );
  CREATE TABLE "u/children" (
    id INTEGER PRIMARY KEY,
    code INTEGER REFERENCES "t/parents" (code) ON DELETE CASCADE ON UPDATE CASCADE DEFERRABLE INITIALLY DEFERRED,
    boss INTEGER REFERENCES "u/children" ON DELETE SET NULL DEFERRABLE INITIALLY DEFERRED,
    CHECK (code <> boss OR id IN (0, 1))
  );
  CREATE TABLE "v/leaves" (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    child INTEGER REFERENCES "u/children" DEFERRABLE INITIALLY DEFERRED,
    size INTEGER NOT NULL DEFAULT 1
  );
`;

function stepOf(random: Random): Step {
  const id = () => random.below(IDS);
  const orNull = () => (random.chance(4) ? null : id());
  const table = NAMES[random.below(NAMES.length)]!;
  const size = random.chance();
  const values = (): Values => ({
    ...(table === "leaves" ? { child: orNull() } : { code: orNull() }),
    ...(table === "children" ? { boss: random.chance() ? null : id() } : size && { size: random.below(10) }),
  });
  const row = (): Values => (table === "leaves" ? values() : { id: id(), ...values() });
  const choice = random.below(20);
  if (choice < 6) return { table, kind: "insert", row: row() };
  if (choice < 8) return { table, kind: "append", rows: [row(), row()] };
  if (table === "leaves") return { table, kind: "prune", child: id() };
  if (choice < 12) return { table, kind: "upsert", row: row() };
  if (choice < 16) return { table, kind: "update", id: id(), row: values() };
  if (choice < 19 || table === "parents") return { table, kind: "delete", id: id() };
  const ids = Array.from({ length: IDS }, (_, at) => at).filter((at) => at === 0 || !random.chance(3));
  return { table, kind: "write", rows: ids.map((id) => ({ id, code: null, boss: null })) };
}

/** Khonsu's SQL takes the same text. */
function statementsOf(step: Step): string[] {
  const table = `"${KEYS[step.table]}"`;
  const insert = (rows: readonly Values[]) =>
    `INSERT INTO ${table} (${Object.keys(rows[0]!)}) VALUES ${rows.map((row) => `(${Object.values(row).map(String)})`)}`;
  const upsert = (rows: readonly Values[]) => {
    const columns = Object.keys(rows[0]!).filter((name) => name !== "id");
    return `${insert(rows)} ON CONFLICT (id) DO UPDATE SET ${columns.map((name) => `${name} = excluded.${name}`)}`;
  };
  switch (step.kind) {
    case "insert":
      return [insert([step.row])];
    case "append":
      return [insert(step.rows)];
    case "upsert":
      return [upsert([step.row])];
    case "update": {
      const changes = Object.entries(step.row).map(([name, value]) => `${name} = ${value}`);
      return [`UPDATE ${table} SET ${changes} WHERE id = ${step.id}`];
    }
    case "delete":
      return [`DELETE FROM ${table} WHERE id = ${step.id}`];
    case "prune":
      return [`DELETE FROM ${table} WHERE child = ${step.child}`];
    case "write":
      return [upsert(step.rows), `DELETE FROM ${table} WHERE id NOT IN (${step.rows.map(({ id }) => id)})`];
  }
}

function outcomeInSqlite(db: DatabaseSync, steps: readonly Step[]): typeof VIOLATED | undefined {
  try {
    db.exec(["BEGIN", ...steps.flatMap(statementsOf), "COMMIT"].join(";"));
    return undefined;
  } catch (error) {
    if (!/constraint failed/.test(String(error))) throw error;
    db.exec("ROLLBACK");
    return VIOLATED;
  }
}

/** Khonsu may find a duplicate of these only at the commit, so a later step must not remove it. */
const isVerifiedLate = ({ kind }: Step) => kind === "upsert" || kind === "append";

function transactionOf(random: Random): Step[] {
  const steps = [stepOf(random)];
  while (!isVerifiedLate(steps.at(-1)!) && random.chance(3)) steps.push(stepOf(random));
  return steps;
}

/** The keys of leaves differ by the gaps of the sequence, so these rows are compared without them. */
function comparable(name: Name, rows: readonly object[]): string[] {
  return rows.map((row) => JSON.stringify({ ...row, ...(name === "leaves" && { id: undefined }) })).sort();
}

/** The unique index of the parents lacks their key, so that table can only be copied (PT-5). */
function layoutFor(random: Random, name: Name): AlterOptions {
  if (random.chance(6)) return { partitionBy: null };
  const isCopied = name === "parents" || random.chance(4);
  return { partitionBy: isCopied ? [] : ["id"], partitions: random.pick([1, 2, 4, 4]) };
}

interface RulesOptions {
  readonly seed: number;
  readonly length: number;
  /** Whether each table gets partitions, which change now and then. */
  readonly isPartitioned: boolean;
  /** Runs a transaction in an app of another process. */
  readonly call?: (steps: readonly Step[]) => Promise<unknown>;
}

export async function runRules(
  subject: Subject,
  { seed, length, isPartitioned, call }: RulesOptions,
): Promise<void> {
  const random = new Random(seed);
  using db = new DatabaseSync(":memory:");
  db.exec(TABLES + SEATS_IN_SQLITE);
  const transact = <T>(body: (tx: TransactionContext) => Promise<T>) =>
    subject.settle(subject.store.transact(body, {}));
  const types = NAMES.map((name) => [KEYS[name], TYPES[name]] as const);
  await transact((tx) => defineTables(tx, types));
  await transact((tx) => defineSeats(tx, isPartitioned));
  const seating = new Random(seed + 1);
  const calls = new Calls(subject);

  function perform(steps: readonly Step[]): Promise<unknown> {
    const [step] = steps as [Step];
    const way = random.below(4);
    const isAlone = steps.length === 1;
    if (isAlone && step.kind === "append" && subject.load !== undefined)
      return subject.load(KEYS[step.table], batchOfValues(step.rows), "append");
    if (isAlone && step.kind !== "write" && way === 0)
      return subject.settle(sql(subject.store, statementsOf(step)[0]!), true);
    if (call !== undefined) return call(steps);
    return way === 1 ? calls.transact((tx) => runSteps(tx, steps)) : transact((tx) => runSteps(tx, steps));
  }

  const seen = { violations: 0, leaves: new Set<number>(), gone: new Set<number>() };
  for (let number = 1; number <= length; number++) {
    for (const name of isPartitioned ? NAMES : []) {
      if (number > 1 && !random.chance(16)) continue;
      const options = layoutFor(random, name);
      expect(await transact((tx) => layoutFaults(tx, KEYS[name]))).toEqual([]);
      await transact(async (tx) => tx.alterTable(KEYS[name], options));
    }
    const seat = seating.chance(4) ? takeSeat(db, seating) : undefined;
    if (seat !== undefined) await transact(seat);
    const steps = transactionOf(random);
    const label = `seed ${seed}, transaction ${number}: ${steps.flatMap(statementsOf).join("; ")}`;
    const outcome = await perform(steps).then(
      () => undefined,
      (error: unknown) => (codeOf(error) === VIOLATED ? VIOLATED : error),
    );
    expect(outcome, label).toBe(outcomeInSqlite(db, steps));
    if (outcome !== undefined) seen.violations++;
    if (number % Math.ceil(length / 3) === 0) await subject.restart().then(() => calls.resendAll());
    const tables = await transact((tx) =>
      Promise.all(NAMES.map(async (name) => (await tx.table(KEYS[name]).page()).rows)),
    );
    for (const [i, name] of NAMES.entries()) {
      const expected = db.prepare(`SELECT * FROM "${KEYS[name]}"`).all();
      expect(comparable(name, tables[i]!), label).toEqual(comparable(name, expected));
    }
    expect(await transact(seatsIn), label).toEqual(expectedSeats(db));
    const leaves = new Set(tables[2]!.map(({ id }) => id as number));
    for (const id of seen.leaves) if (!leaves.has(id)) seen.gone.add(id);
    seen.leaves = leaves;
    expect(
      [...leaves].filter((id) => seen.gone.has(id)),
      label,
    ).toEqual([]);
  }
  for (const name of NAMES) expect(await transact((tx) => layoutFaults(tx, KEYS[name]))).toEqual([]);
  expect(seen.violations).toBeGreaterThan(0);
  expect(seen.violations).toBeLessThan(length);
}
