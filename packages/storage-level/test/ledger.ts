/**
 * A workload for crash tests. Its contents show whether a transaction was lost, torn or out of order. Each
 * worker counts its steps, and step n is one transaction. It sets the worker's counter to n, and appends n to
 * a common log together with the counter of another worker. It also moves money between two accounts, and
 * makes sure that exactly one of two keys is present. A table has a row for each of the worker's last steps.
 */
import assert from "node:assert/strict";
import { type Khonsu, rowType, type Transaction } from "@khonsu/core";
import { Int32, type RecordBatch, tableFromArrays } from "apache-arrow";

export const WORKERS = 8;
const ACCOUNTS = 5;
const MONEY = 1000;
/** The number of a worker's latest steps that have a row. */
const STEPS_KEPT = 64;

const Step = rowType({ id: new Int32(), step: new Int32() }, { key: "id" });

const numberBatch = (value: number): RecordBatch =>
  tableFromArrays({ value: Int32Array.of(value) }).batches[0]!;
const numberIn = (batch: RecordBatch | undefined): number => Number(batch?.getChild("value")?.get(0) ?? 0);

/** Creates the accounts, unless they exist. */
export async function openAccounts(db: Khonsu): Promise<void> {
  await db.transact((tx) => {
    if (tx.has("account/0")) return;
    for (let account = 0; account < ACCOUNTS; account++) tx.write(`account/${account}`, numberBatch(MONEY));
  });
}

/** The next step of `worker`. */
export async function takeStep(db: Khonsu, worker: number, random: () => number): Promise<number> {
  const other = Math.floor(random() * WORKERS);
  const from = Math.floor(random() * ACCOUNTS);
  const to = (from + 1 + Math.floor(random() * (ACCOUNTS - 1))) % ACCOUNTS;
  return db.transact((tx) => {
    const step = numberIn(tx.read(`counter/${worker}`)) + 1;
    const seen = numberIn(tx.read(`counter/${other}`));
    tx.write(`counter/${worker}`, numberBatch(step));
    tx.append("log", logRow(worker, step, other, seen), { onConflict: "append", keyColumn: null });
    tx.write(`account/${from}`, numberBatch(numberIn(tx.read(`account/${from}`)) - 1));
    tx.write(`account/${to}`, numberBatch(numberIn(tx.read(`account/${to}`)) + 1));
    tx.write(step % 2 === 0 ? `even/${worker}` : `odd/${worker}`, numberBatch(step));
    tx.delete(step % 2 === 0 ? `odd/${worker}` : `even/${worker}`);
    takeRow(tx, worker, step);
    return step;
  });
}

/** Writes the row of a step, replacing an old one, and deletes another at every fourth step. */
function takeRow(tx: Transaction, worker: number, step: number): void {
  const table = tx.table("steps", Step);
  const idOf = (one: number) => worker * STEPS_KEPT + (one % STEPS_KEPT);
  table.upsert({ id: idOf(step), step });
  if (step % 4 === 0) table.delete(idOf(step - 2));
}

function logRow(worker: number, step: number, other: number, seen: number): RecordBatch {
  const [workers, steps, others, seens] = [worker, step, other, seen].map((value) => Int32Array.of(value));
  return tableFromArrays({ worker: workers!, step: steps!, other: others!, seen: seens! }).batches[0]!;
}

/** Checks the contents, and returns the steps that each worker has taken. */
export async function audit(db: Khonsu): Promise<number[]> {
  return db.transact(auditWithin, { readOnly: true });
}

function auditWithin(tx: Transaction): number[] {
  const steps = stepsInLog(tx.read("log"));
  for (const [worker, step] of steps.entries()) {
    assert.equal(
      numberIn(tx.read(`counter/${worker}`)),
      step,
      `worker ${worker} has as many steps as log entries`,
    );
    assert.equal(
      numberIn(tx.read(`odd/${worker}`)),
      step % 2 === 1 ? step : 0,
      `odd/${worker} after step ${step}`,
    );
    assert.equal(
      numberIn(tx.read(`even/${worker}`)),
      step % 2 === 0 ? step : 0,
      `even/${worker} after step ${step}`,
    );
  }
  const rows = Array.from(tx.table("steps", Step).rows(), ({ step }) => step);
  const expected = steps.flatMap(rowsAfter);
  assert.deepEqual(rows.sort(byNumber), expected.sort(byNumber), "the rows of the last steps");
  const balances = [...tx.scan({ prefix: "account/" })].map(([, batch]) => numberIn(batch));
  const sum = balances.reduce((a, b) => a + b, 0);
  assert(balances.length === 0 || sum === ACCOUNTS * MONEY, `the accounts hold ${balances.join(", ")}`);
  return steps;
}

/**
 * The log has the steps of each worker in order, none missing, and every step that a step observed precedes
 * it.
 */
function stepsInLog(log: RecordBatch | undefined): number[] {
  const steps = new Array<number>(WORKERS).fill(0);
  const column = (name: string, row: number) => Number(log!.getChild(name)!.get(row));
  for (let row = 0; row < (log?.numRows ?? 0); row++) {
    const worker = column("worker", row);
    const other = column("other", row);
    assert.equal(
      column("step", row),
      steps[worker]! + 1,
      `row ${row} of the log is the next step of worker ${worker}`,
    );
    assert(
      column("seen", row) <= steps[other]!,
      `row ${row} of the log saw a step of worker ${other} that comes later`,
    );
    steps[worker]!++;
  }
  return steps;
}

/** The steps that have rows after step `last`: one in four was deleted two steps later. */
function rowsAfter(last: number): number[] {
  const steps = Array.from({ length: Math.min(last, STEPS_KEPT) }, (_, i) => last - i);
  return steps.filter((step) => step % 4 !== 2 || step + 2 > last);
}

function byNumber(a: number, b: number): number {
  return a - b;
}
