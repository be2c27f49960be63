/** A thread of the suite `threads`. It opens its store, and runs transactions in the windows it is sent. */
import { setTimeout as sleep } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { computing } from "./compute.ts";
import { openAccounts, type StoreOrder } from "./stores.ts";

/** All threads count in the same window of `Date.now()`, so one that waits for a lock gains nothing. */
export interface Window {
  readonly start: number;
  readonly milliseconds: number;
  readonly writeShare: number;
  readonly steps: number;
}

export interface Counted {
  readonly transactions: number;
  readonly cpuMicroseconds: number;
  /** The duration of one transaction in each `BURST`. */
  readonly microseconds: readonly number[];
}

const BURST = 64;

const order = workerData as StoreOrder;
const accounts = await openAccounts(order);

async function count({ start, milliseconds, writeShare, steps }: Window): Promise<Counted> {
  const { rows } = order;
  const compute = computing(steps);
  const microseconds: number[] = [];
  await sleep(Math.max(0, start - Date.now()));
  const cpu = process.threadCpuUsage();
  while (Date.now() < start + milliseconds) {
    let before = 0;
    for (let i = 1; i <= BURST; i++) {
      if (i === BURST) before = performance.now();
      const from = Math.floor(Math.random() * rows);
      const to = (from + 1 + Math.floor(Math.random() * (rows - 1))) % rows;
      const running = accounts.transfer(from, to, Math.random() < writeShare, compute);
      if (running !== undefined) await running;
    }
    microseconds.push(1000 * (performance.now() - before));
  }
  const { user, system } = process.threadCpuUsage(cpu);
  return { transactions: BURST * microseconds.length, cpuMicroseconds: user + system, microseconds };
}

parentPort!.on("message", async (message: Window | "total" | "close") => {
  if (message === "close") parentPort!.postMessage(await accounts.close());
  else parentPort!.postMessage(await (message === "total" ? accounts.total() : count(message)));
});
parentPort!.postMessage(accounts.handle);
