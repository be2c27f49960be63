/** Runs callers without think times, and counts the transactions that the store acknowledges. */
import { isAppError } from "@khonsu/app";
import { type Caller, callFor } from "../../concurrently.ts";
import type { TimedRun } from "../../timed.ts";
import { Terminal, type Terminals } from "./terminal.ts";
import { type OrderRequest, UNKNOWN_ITEM } from "./transactions.ts";

export interface Run extends Terminals {
  readonly seconds: number;
  /** Whether the latencies are only those of the calls within one warehouse. Default: they are of all. */
  readonly timesLocalCalls?: boolean | undefined;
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
  const callers = own.map((caller): Caller<OrderRequest> => {
    const terminal = new Terminal(run, caller);
    return { next: () => terminal.next(), send: (request) => send(call, request, caller, acknowledged) };
  });
  const ran = await callFor(run.seconds, callers, run.timesLocalCalls ? isLocal : undefined);
  return { ...acknowledged, ...ran };
}

function isLocal({ input }: OrderRequest): boolean {
  if ("lines" in input) return input.lines.every(({ supplier }) => supplier === input.w);
  return !("customerW" in input) || input.customerW === input.w;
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
