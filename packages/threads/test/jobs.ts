/** The work that tests give to other threads. */
import { setImmediate } from "node:timers/promises";
import { parentPort } from "node:worker_threads";
import { check, MemoryStorage, rowType, type Storage, type Transaction } from "@khonsu/core";
import type { MicroOp } from "@khonsu/testkit/history";
import type { AbstractTransaction } from "@khonsu/testkit/workloads";
import { Utf8 } from "apache-arrow";
import { type SharedHandle, SharedKhonsu, type SharedOpenOptions } from "../src/index.ts";
import { commitNow, deposit, filled, look, numberAt } from "./data.ts";
import { beforeEachStep, beforeSwaps } from "./interception.ts";

export const List = rowType({ key: new Utf8(), items: new Utf8() }, { key: "key" });

/** A worker reports each transaction before it begins and after it ends. */
export interface Report {
  readonly at: number;
  readonly ops: readonly MicroOp[];
  readonly outcome?: "ok" | "fail";
}

export function now(): number {
  return Number(process.hrtime.bigint() / 1000n);
}

/** Where the lists of a workload are kept: as rows of one table, or as one key each. */
export type Shape = "rows" | "keys";

export function runStep(tx: Transaction, shape: Shape, op: MicroOp): MicroOp {
  const key = op[1] as string;
  const lists = tx.table("lists", List);
  if (shape === "keys") {
    if (op[0] === "r") return ["r", key, [...(tx.read(key)?.getChild("value") ?? [])]];
    tx.append(key, filled(op[2] as number));
    return op;
  }
  const items: number[] = JSON.parse(lists.get(key)?.items ?? "[]");
  if (op[0] === "r") return ["r", key, items];
  lists.upsert({ key, items: JSON.stringify([...items, op[2]]) });
  return op;
}

const pause = (milliseconds: number) =>
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);

let db: SharedKhonsu;

export const jobs = {
  async open(options: SharedOpenOptions, storage: "memory" | "stuck"): Promise<SharedHandle> {
    const stuck: Storage = { write: () => new Promise(() => {}) };
    db = await SharedKhonsu.open({ ...options, storage: storage === "stuck" ? stuck : new MemoryStorage() });
    return db.handle;
  },

  async join(handle: SharedHandle): Promise<void> {
    db = await SharedKhonsu.join(handle);
  },

  close: () => db.close(),
  look: (key: string) => look(db, key),
  write: (key: string, value: number, rows: number) =>
    db.transact((tx) => tx.write(key, filled(value, rows))),

  /** Appends entries that change nothing, until the store is closed. */
  contend(): void {
    const own = db;
    const loop = async () => {
      for (;;) {
        await own.transact((tx) => tx.ensure("\u{10ffff}"));
        await setImmediate();
      }
    };
    loop().catch(() => {});
  },

  /** Increments a key without a pause, until it is negative. */
  async increment(key: string): Promise<void> {
    const body = (tx: Transaction) => {
      const value = numberAt(tx, key) ?? 0;
      if (value >= 0) tx.write(key, filled(value + 1));
      return value >= 0;
    };
    while (await db.transact(body, { maxRetries: Number.POSITIVE_INFINITY }));
  },

  async transfer(count: number, accounts: number, first: number): Promise<void> {
    for (let i = first; i < first + count; i++) {
      const body = (tx: Transaction) => {
        deposit(tx, i % accounts, -1);
        deposit(tx, (i * 7 + 1) % accounts, 1);
      };
      await db.transact(body, { maxRetries: Number.POSITIVE_INFINITY });
    }
  },

  /** Waits with `retry` for every second value of a counter, and increments it. */
  async takeTurns(parity: number, turns: number): Promise<void> {
    for (let turn = 0; turn < turns; turn++) {
      await db.transact((tx) => {
        const count = numberAt(tx, "turn") ?? 0;
        check(tx, count % 2 === parity);
        tx.write("turn", filled(count + 1));
      });
    }
  },

  /** Blocks the thread inside a transaction. `gate[0]` becomes 1, and another thread sets it to 2. */
  compute: (gate: Int32Array<SharedArrayBuffer>, key: string) =>
    db.transact((tx) => {
      Atomics.store(gate, 0, 1);
      Atomics.wait(gate, 0, 1);
      return numberAt(tx, key);
    }),

  /** Commits a small and a large value, and ends the thread before the given step of the commit. */
  commitAndDie(value: number, step: number): void {
    const tx = db.begin();
    tx.write("small", filled(value));
    tx.write("large", filled(value, 10_000));
    let steps = 0;
    beforeEachStep(() => void (steps++ === step && process.exit()));
    void tx.commit();
    steps = Number.NaN;
  },

  async runWorkload(transactions: readonly AbstractTransaction[], shape: Shape): Promise<void> {
    const report = (message: Report) => parentPort!.postMessage({ report: message });
    let swaps = 0;
    // The pauses make races at the commit point frequent, even on one core.
    using _ = beforeSwaps(() => void (swaps++ % 3 === 0 && pause(0.1)));
    for (const transaction of transactions) {
      let { ops } = transaction;
      report({ at: now(), ops });
      try {
        await commitNow(db, (tx) => {
          ops = ops.map((op) => runStep(tx, shape, op));
        });
        report({ at: now(), ops, outcome: "ok" });
      } catch (error) {
        if ((error as { retryable?: boolean }).retryable !== true) throw error;
        report({ at: now(), ops, outcome: "fail" });
      }
    }
  },
};
