/** The callers of the suite `calls`, in a process of their own, as pgbench is. */
import { setTimeout } from "node:timers/promises";
import { type ConnectedApp, connectApp } from "@khonsu/app/client";
import { Zipf } from "@khonsu/testkit/internal";
import { Prng } from "@khonsu/testkit/simulator";
import { replyToParent } from "../child.ts";
import type { TimedRun } from "../timed.ts";
import { ACCOUNTS, OPENING_BALANCE } from "./accounts.ts";
import type bank from "./bank-app.ts";

export type ToCallers =
  | { readonly kind: "open"; readonly addresses: readonly string[] }
  /** The callers are spread evenly over the nodes. A skew of 0 is uniform. */
  | { readonly kind: "transfer"; readonly seconds: number; readonly callers: number; readonly skew: number }
  /** Replaces the subscribers. Each watches another account, and a few share a connection. */
  | { readonly kind: "subscribe"; readonly count: number }
  /** Each job rewrites an account. They fall due together, this long after they have been added. */
  | { readonly kind: "addJobs"; readonly count: number; readonly afterMs: number }
  /** Fails unless the accounts still hold their total. */
  | { readonly kind: "audit" | "close" };

export interface Transferred extends TimedRun {
  readonly kind: "transferred";
  readonly cpuSeconds: number;
  /** The messages that the callers have sent. */
  readonly messages: number;
  /** How often a transfer has changed an account with a subscriber, and how often a live query has run. */
  readonly affected: number;
  readonly reruns: number;
  readonly jobRuns: number;
}

export type FromCallers = Transferred | { readonly kind: "done" };

const SUBSCRIBERS_PER_CONNECTION = 10;
const CALLS_PER_LATENCY = 16;
const JOBS_PER_CALL = 2000;
/** More than it takes to add one job, in milliseconds. */
const ADDING_MS = 0.1;

const prng = new Prng("calls");
let addresses: readonly string[] = [];
let apis: ConnectedApp<typeof bank>[] = [];
let subscribers: ConnectedApp<typeof bank>[] = [];
const watched = new Set<number>();
let messages = 0;

class CountingSocket extends WebSocket {
  override send(message: string): void {
    messages++;
    super.send(message);
  }
}

replyToParent<ToCallers, FromCallers>(async (request) => {
  if (request.kind === "transfer") return transfer(request);
  if (request.kind === "open") {
    addresses = request.addresses;
    const webSocket = (url: string) => new CountingSocket(url);
    apis = addresses.map((address) => connectApp<typeof bank>({ addresses: [address], webSocket }));
  } else if (request.kind === "subscribe") await subscribe(request.count);
  else if (request.kind === "addJobs") await addJobs(request);
  else if (request.kind === "audit") {
    const total = await apis[0]!.total();
    if (total !== ACCOUNTS * OPENING_BALANCE) throw new Error(`The accounts hold ${total}`);
  }
  return { kind: "done" };
});

async function transfer({ callers, seconds, skew }: ToCallers & { kind: "transfer" }): Promise<Transferred> {
  const zipf = skew === 0 ? undefined : new Zipf(ACCOUNTS, skew);
  const draw = () => zipf?.draw(prng) ?? prng.integer(0, ACCOUNTS - 1);
  const latencies: number[] = [];
  let [count, affected] = [0, 0];
  const [runsBefore, jobRunsBefore] = [await apis[0]!.balanceRuns(), await apis[0]!.jobRuns()];
  const [messagesBefore, cpuBefore, startedAt] = [messages, process.cpuUsage(), performance.now()];
  const caller = async (_: unknown, index: number) => {
    const { transfer } = apis[index % apis.length]!;
    for (let now = startedAt; now < startedAt + seconds * 1000;) {
      const [from, other, sentAt] = [draw(), draw(), now];
      const to = other === from ? (from + 1) % ACCOUNTS : other;
      await transfer({ from, to, amount: 1 });
      now = performance.now();
      if (count++ % CALLS_PER_LATENCY === 0) latencies.push((now - sentAt) * 1000);
      affected += Number(watched.has(from)) + Number(watched.has(to));
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  const { system, user } = process.cpuUsage(cpuBefore);
  return {
    kind: "transferred",
    count,
    seconds: (performance.now() - startedAt) / 1000,
    latencies,
    cpuSeconds: (system + user) / 1e6,
    messages: messages - messagesBefore,
    affected,
    reruns: (await apis[0]!.balanceRuns()) - runsBefore,
    jobRuns: (await apis[0]!.jobRuns()) - jobRunsBefore,
  };
}

async function addJobs({ afterMs, count }: ToCallers & { kind: "addJobs" }): Promise<void> {
  const addedAt = Date.now() + count * ADDING_MS;
  for (let first = 0; first < count; first += JOBS_PER_CALL)
    await apis[0]!.addJobs({
      first,
      count: Math.min(JOBS_PER_CALL, count - first),
      at: new Date(addedAt + afterMs),
    });
  await setTimeout(Math.max(0, addedAt - Date.now()));
}

async function subscribe(count: number): Promise<void> {
  for (const api of subscribers) api.close();
  watched.clear();
  const length = Math.ceil(count / SUBSCRIBERS_PER_CONNECTION);
  subscribers = Array.from({ length }, () => connectApp<typeof bank>({ addresses }));
  const subscriber = (_: unknown, index: number) =>
    new Promise<void>((resolve, reject) => {
      const account = Math.floor((index * ACCOUNTS) / count);
      watched.add(account);
      subscribers[index % length]!.balance.subscribe(account, (state) => {
        if (state.status === "ready") resolve();
        else if (state.error !== undefined) reject(state.error);
      });
    });
  await Promise.all(Array.from({ length: count }, subscriber));
}
