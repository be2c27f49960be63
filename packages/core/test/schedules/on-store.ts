/** Runs a schedule of small transactions on the real store, and records what each one reads. */
import { Int32, type RecordBatch, tableFromArrays, Utf8 } from "apache-arrow";
import { Khonsu, rowType, type Transaction, type TransactionOptions } from "../../src/index.ts";
import { valuesIn } from "../batches.ts";
import {
  type Executed,
  type Execution,
  isReadOnly,
  type Observation,
  type Program,
  type Rows,
  type Schedule,
  writtenBy,
} from "./program.ts";

export type Initial = ReadonlyMap<string, number>;

interface Running {
  readonly observed: Observation[];
  transaction: Transaction | undefined;
  begunAt: number;
  endedAt: number;
  step: number;
}

const cells = new Map<number, RecordBatch>();

/** A batch with the single number `value`, without a key column. */
export function cell(value: number): RecordBatch {
  let batch = cells.get(value);
  if (batch === undefined) {
    batch = tableFromArrays({ value: Int32Array.of(value) }).batches[0]!;
    cells.set(value, batch);
  }
  return batch;
}

/** What the keys of a program are in the store. */
export interface Access {
  define?(tx: Transaction): void;
  read(tx: Transaction, key: string): Rows;
  scan(tx: Transaction): Map<string, readonly number[]>;
  write(tx: Transaction, key: string, value: number): void;
  delete(tx: Transaction, key: string): void;
}

export const AS_KEYS: Access = {
  read(tx, key) {
    const batch = tx.read(key);
    return batch && valuesIn(batch);
  },
  scan: (tx) => new Map([...tx.scan()].map(([key, batch]) => [key, valuesIn(batch)])),
  write: (tx, key, value) => tx.write(key, cell(value)),
  delete: (tx, key) => tx.delete(key),
};

const Item = rowType(
  { key: new Utf8(), value: new Int32() },
  { key: "key", indexes: { byValue: { on: ["value"] } } },
);
const items = (tx: Transaction) => tx.table("items", Item);

/** Each write moves its row in the index that a scan reads. A row has no `append`. */
export const AS_ROWS: Access = {
  define: (tx) => tx.defineTable("items", Item),
  read(tx, key) {
    const row = items(tx).get(key);
    return row && [row.value];
  },
  scan(tx) {
    const { rows } = items(tx)
      .by("byValue")
      .page({ from: [0] });
    return new Map(rows.map(({ key, value }) => [key, [value]]));
  },
  write: (tx, key, value) => items(tx).upsert({ key, value }),
  delete: (tx, key) => items(tx).delete(key),
};

/** @param declaresReadOnly whether a transaction without writes is begun as read-only. */
export async function runOnStore(
  transactions: readonly Program[],
  schedule: Schedule,
  initial: Initial,
  options: TransactionOptions,
  declaresReadOnly: boolean,
  access = AS_KEYS,
): Promise<Execution> {
  const db = await Khonsu.open({ detectLeaks: false });
  await db.transact((tx) => {
    access.define?.(tx);
    for (const [key, value] of initial) access.write(tx, key, value);
  });
  const running: Running[] = transactions.map(() => ({
    observed: [],
    transaction: undefined,
    begunAt: 0,
    endedAt: 0,
    step: 0,
  }));
  for (const [position, index] of schedule.entries()) {
    const each = running[index]!;
    const program = transactions[index]!;
    if (each.transaction === undefined) {
      each.begunAt = position;
      each.transaction = db.begin(
        declaresReadOnly && isReadOnly(program) ? { ...options, readOnly: true } : options,
      );
    }
    takeStep(access, each, each.transaction, program, index, position);
  }
  const final = await db.transact((tx) => access.scan(tx));
  return { transactions: running.map((each, index) => executed(each, transactions[index]!)), final };
}

function takeStep(
  access: Access,
  running: Running,
  tx: Transaction,
  program: Program,
  index: number,
  position: number,
): void {
  const step = running.step++;
  const op = program[step];
  if (op === undefined) {
    running.endedAt = position;
    // In memory a commit is decided synchronously, and the status shows its failure.
    tx.commit().catch(() => {});
  } else if (op.kind === "read") {
    running.observed.push(access.read(tx, op.key));
  } else if (op.kind === "scan") {
    running.observed.push(access.scan(tx));
  } else if (op.kind === "delete") {
    access.delete(tx, op.key);
  } else if (op.kind === "write") {
    access.write(tx, op.key, writtenBy(index, step));
  } else {
    tx.append(op.key, cell(writtenBy(index, step)));
  }
}

function executed({ transaction, observed, begunAt, endedAt }: Running, program: Program): Executed {
  const isCommitted = transaction?.status === "committed";
  return { program, isCommitted, observed, ignored: transaction?.ignoredKeys ?? [], begunAt, endedAt };
}
