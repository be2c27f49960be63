/**
 * Random schedules of transactions on the rows of one table, on the whole table, and on another key. They run
 * on the real store.
 */
import { Int32, type RecordBatch } from "apache-arrow";
import type { Random } from "../../../testkit/src/values/random.ts";
import { Khonsu, rowType, type Transaction, type TransactionOptions } from "../../src/index.ts";
import { valuesIn } from "../batches.ts";
import { cell } from "./on-store.ts";
import { randomSchedule } from "./random-schedule.ts";

export const ROWS = [1, 2, 3];
export const TABLE = "t";
export const OTHER = "x";

const Cell = rowType({ id: new Int32(), value: new Int32() }, { key: "id" });

/** The value of each row; undefined if the table is absent. */
export type Contents = ReadonlyMap<number, number> | undefined;

export interface State {
  readonly table: Contents;
  readonly other: number;
}

export type RowOpKind =
  /** read, write or delete a row */
  | "get"
  | "put"
  | "delete"
  /** read the table, replace it with one row, or delete it */
  | "all"
  | "replace"
  | "remove"
  /** read or write the other key */
  | "see"
  | "set";

export interface RowOp {
  readonly kind: RowOpKind;
  readonly row: number;
  readonly value: number;
}

export interface RowClient {
  readonly ops: readonly RowOp[];
  /** The results of the reads, in order. */
  readonly seen: readonly string[];
  readonly isCommitted: boolean;
  readonly ignored: readonly string[];
  readonly begunAt: number;
  readonly endedAt: number;
  /** Whether rows had names when the transaction began. */
  readonly hasNames: boolean | undefined;
}

export interface RowRun {
  readonly initial: State;
  readonly clients: readonly RowClient[];
  readonly final: State;
}

const KINDS: readonly RowOpKind[] = [
  ...["get", "get", "get", "put", "put", "put", "delete"],
  ...["all", "all", "replace", "remove", "see", "set"],
] as RowOpKind[];

export const isRead = ({ kind }: RowOp): boolean => kind === "get" || kind === "all" || kind === "see";

/** The state after an operation when the transaction runs alone. */
export function apply({ table, other }: State, { kind, row, value }: RowOp): State {
  if (kind === "set") return { table, other: value };
  if (kind === "remove") return { table: undefined, other };
  if (kind === "replace") return { table: new Map([[row, value]]), other };
  if (kind !== "put" && (kind !== "delete" || table === undefined)) return { table, other };
  const changed = new Map(table);
  if (kind === "put") changed.set(row, value);
  else changed.delete(row);
  return { table: changed, other };
}

/** The result of a read on the state. */
export function observe({ table, other }: State, { kind, row }: RowOp): string {
  if (kind === "see") return String(other);
  return kind === "get" ? String(table?.get(row)) : show(table);
}

/**
 * Rows in the order of their keys: their order in the table does not matter (RW-8). A table without rows is
 * shown as an absent one. It remains after the last row was deleted, but not if a transaction has added its
 * first row and deleted it again.
 */
export function show(table: Contents): string {
  return table === undefined || table.size === 0
    ? "no rows"
    : JSON.stringify([...table].sort(([a], [b]) => a - b));
}

interface Running {
  readonly tx: Transaction;
  readonly ops: RowOp[];
  readonly seen: string[];
  readonly begunAt: number;
  readonly hasNames: boolean | undefined;
  endedAt: number;
}

export async function runRows(random: Random, options: TransactionOptions, count: number): Promise<RowRun> {
  const db = await Khonsu.open({ detectLeaks: false });
  let value = 0;
  const first = ROWS.filter(() => random.chance());
  await db.transact((tx) => {
    tx.write(OTHER, cell(0));
    if (random.chance(4)) return;
    const rows = tx.table(TABLE, Cell);
    rows.upsert({ id: 9, value: 0 });
    for (const id of first) rows.upsert({ id, value: --value });
  });
  // A change by key gives the rows names.
  if (random.chance(4)) await db.transact((tx) => tx.update(TABLE, (batch) => batch));
  await db.transact((tx) => tx.table(TABLE, Cell).delete(9));
  const initial = await stateOf(db);
  let hasNames: boolean | undefined = initial.table !== undefined;
  const clients: Running[] = [];
  let time = 0;
  for (const [event, number] of randomSchedule(random, count, 3)) {
    time++;
    if (event === "begin") {
      clients.push({ tx: db.begin(options), ops: [], seen: [], begunAt: time, hasNames, endedAt: 0 });
      continue;
    }
    const client = clients[number]!;
    if (event === "step") {
      take(client, { kind: random.pick(KINDS), row: random.pick(ROWS), value: ++value });
      continue;
    }
    client.endedAt = time;
    // In memory a commit is decided synchronously, and the status shows its failure.
    client.tx.commit().catch(() => {});
    if (client.tx.status === "committed") {
      // An absent table has no names: the first row writes it whole.
      const isThere = db.begin({ isolation: "repeatable-read", readOnly: true }).read(TABLE) !== undefined;
      hasNames = isThere && namesAfter(client.ops, hasNames);
    }
  }
  return { initial, clients: clients.map(resultOf), final: await stateOf(db) };
}

/**
 * Rows have names once the table is declared, which its first change by key does. Undefined: that depends on
 * whether the table existed for a deletion of a row.
 */
function namesAfter(ops: readonly RowOp[], before: boolean | undefined): boolean | undefined {
  let hasNames = before;
  for (const { kind } of ops) {
    if (kind === "remove") hasNames = false;
    else if (kind === "put") hasNames = true;
    else if (kind === "delete" && hasNames === false) hasNames = undefined;
  }
  return hasNames;
}

function take({ tx, ops, seen }: Running, op: RowOp): void {
  ops.push(op);
  const { kind, row, value } = op;
  const rows = tx.table(TABLE, Cell);
  if (kind === "get") seen.push(String(rows.get(row)?.value));
  else if (kind === "all") seen.push(show(contentsOf(tx.read(TABLE))));
  else if (kind === "see") seen.push(String(valuesIn(tx.read(OTHER)!)[0]));
  else if (kind === "put") rows.upsert({ id: row, value });
  else if (kind === "delete") rows.delete(row);
  else if (kind === "replace") tx.write(TABLE, Cell.toBatch([{ id: row, value }]));
  else if (kind === "remove") tx.delete(TABLE);
  else tx.write(OTHER, cell(value));
}

function resultOf({ tx, ops, seen, begunAt, endedAt, hasNames }: Running): RowClient {
  const isCommitted = tx.status === "committed";
  return { ops, seen, isCommitted, ignored: tx.ignoredKeys, begunAt, endedAt, hasNames };
}

function stateOf(db: Khonsu): Promise<State> {
  return db.transact((tx) => ({
    table: contentsOf(tx.read(TABLE)),
    other: valuesIn(tx.read(OTHER)!)[0]!,
  }));
}

function contentsOf(batch: RecordBatch | undefined): Contents {
  return batch && new Map(Cell.rows(batch).map(({ id, value }) => [id, value]));
}
