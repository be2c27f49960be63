/** Runs callers without think times, and counts the transactions that the store acknowledges. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { isAppError } from "@khonsu/app";
import type { TimedRun } from "../../timed.ts";
import { Terminal, type Terminals } from "./terminal.ts";
import { type OrderRequest, UNKNOWN_ITEM } from "./transactions.ts";

/** A store in memory never waits for I/O, so its timers and background work would not run otherwise. */
const CALLS_BETWEEN_YIELDS = 64;

export interface Run extends Terminals {
  readonly seconds: number;
}

/** The committed transactions that the audit counts. */
export interface Acknowledged {
  orders: number;
  payments: number;
}

/** Its count includes the orders that were rolled back on purpose, as in TPC-C. */
export interface Ran extends TimedRun, Acknowledged {}

/** Runs one transaction, and resolves with its result. */
export type Call = (request: OrderRequest, caller: number) => Promise<unknown>;

/**
 * Any error other than the intended rollback fails the run.
 * @param own the callers that run in this thread. Default: all
 */
export async function drive(
  call: Call,
  run: Run,
  own = Array.from({ length: run.callers }, (_, caller) => caller),
): Promise<Ran> {
  const acknowledged = { orders: 0, payments: 0 };
  const latencies: number[] = [];
  const startedAt = performance.now();
  const endsAt = startedAt + run.seconds * 1000;
  const callUntilEnd = async (caller: number) => {
    const terminal = new Terminal(run, caller);
    for (let calls = 1, now = startedAt; now < endsAt; calls++) {
      if (calls % CALLS_BETWEEN_YIELDS === 0) await nextTurn();
      const request = terminal.next();
      const sentAt = performance.now();
      await send(call, request, caller, acknowledged);
      now = performance.now();
      latencies.push((now - sentAt) * 1000);
    }
  };
  await Promise.all(own.map(callUntilEnd));
  const seconds = (performance.now() - startedAt) / 1000;
  return { ...acknowledged, count: latencies.length, seconds, latencies };
}

/** Runs the given requests one after another. */
export async function execute(call: Call, requests: readonly OrderRequest[]): Promise<Acknowledged> {
  const acknowledged = { orders: 0, payments: 0 };
  for (const request of requests) await send(call, request, 0, acknowledged);
  return acknowledged;
}

async function send(call: Call, request: OrderRequest, caller: number, counts: Acknowledged): Promise<void> {
  try {
    await call(request, caller);
    if (request.kind === "newOrder") counts.orders++;
    else if (request.kind === "payment") counts.payments++;
  } catch (error) {
    if (!isAppError(error, UNKNOWN_ITEM)) throw error;
  }
}
