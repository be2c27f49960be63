/**
 * Runs a cluster of processes under load while a script acts on it, then checks what the clients saw. The
 * histories must be strictly serializable, the bank must balance, and no transaction may stay in doubt.
 */
import { setTimeout as pause } from "node:timers/promises";
import { KeyMap } from "@khonsu/cluster/internal";
import { checkTransactions } from "@khonsu/testkit/checkers";
import type { Operation } from "@khonsu/testkit/history";
import { checkBankTotal } from "@khonsu/testkit/internal";
import { Prng } from "@khonsu/testkit/simulator";
import { Workload } from "@khonsu/testkit/workloads";
import { type ClusterClient, connectCluster } from "@khonsu/transport-connect";
import type { NodeConfigInput } from "../../src/node/config/schema.ts";
import { ACCOUNTS, executeBank, executeList, openAccounts, probe, TOTAL } from "./clients.ts";
import { PauseProbe } from "./pause-probe.ts";
import { ProcessCluster } from "./process-cluster.ts";

export interface LoadOptions {
  readonly seed: string;
  /** The number of clients that append to lists. The same number of other clients move money. */
  readonly clients: number;
  /**
   * The milliseconds that a client waits between two transactions. Default: 0. Without a pause the clients
   * keep the CPUs busy, and the nodes take longer to start again.
   */
  readonly betweenMs?: number;
  /** The settings of the nodes. Default: those of the product, whose interruptions the long runs measure. */
  readonly settings?: Partial<NodeConfigInput>;
}

/** The actions on the cluster during the load. */
export type Script = (cluster: ProcessCluster, probing: PauseProbe) => Promise<void>;

export interface LoadReport {
  readonly outcomes: Readonly<Record<"lists" | "bank", Readonly<Record<string, number>>>>;
  readonly probes: number;
  /** The violated conditions; empty if all hold. */
  readonly violations: readonly string[];
}

const SHARDS = 4;

export async function runUnderLoad(options: LoadOptions, script: Script): Promise<LoadReport> {
  const cluster = await ProcessCluster.open(3, { placement: { shards: SHARDS }, ...options.settings });
  const clients: ClusterClient[] = [];
  const connect = async (index: number): Promise<ClusterClient> => {
    const { addresses } = cluster;
    const from = index % addresses.length;
    const client = await connectCluster({
      addresses: [...addresses.slice(from), ...addresses.slice(0, from)],
    });
    clients.push(client);
    return client;
  };
  try {
    return await run(cluster, connect, options, script);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await cluster.close();
  }
}

type Connect = (index: number) => Promise<ClusterClient>;

async function run(
  cluster: ProcessCluster,
  connect: Connect,
  options: LoadOptions,
  script: Script,
): Promise<LoadReport> {
  await openAccounts((await connect(0)).session());
  let isOver = false;
  const lists: Operation[] = [];
  const bank: Operation[] = [];
  const load = Promise.all([
    ...loadLists(connect, options, lists, () => isOver),
    ...loadBank(connect, options, bank, () => isOver),
  ]);
  const probing = new PauseProbe(await probesOf(connect), options.betweenMs);
  try {
    await Promise.race([script(cluster, probing), failed(load)]);
  } finally {
    isOver = true;
    await Promise.allSettled([load, probing.close()]);
  }
  await cluster.until(
    ({ ready, shards }) => ready && shards.every(({ here }) => here === null || here.inDoubt === 0),
  );
  await finalReads(connect, cluster.addresses.length, lists, bank);
  return {
    outcomes: { lists: countOutcomes(lists), bank: countOutcomes(bank) },
    probes: probing.acknowledged,
    violations: violationsIn(lists, bank),
  };
}

/** Rejects if `load` does, because a client got a result that must not happen. */
function failed(load: Promise<unknown>): Promise<never> {
  return new Promise((_, reject) => load.catch(reject));
}

/** A clock shared by all clients of this process. */
const now = (): number => performance.now();

function loadLists(
  connect: Connect,
  { betweenMs = 0, clients, seed }: LoadOptions,
  history: Operation[],
  isOver: () => boolean,
): Promise<void>[] {
  const workload = new Workload({
    seed: `kills/${seed}/lists`,
    keys: 6,
    mix: { reads: 4, writes: 4, absentReads: 0.5, scans: 0.1 },
  });
  return Array.from({ length: clients }, async (_, process) => {
    const session = (await connect(process)).session();
    while (!isOver()) {
      const transaction = workload.next();
      const invoke = now();
      const { outcome, ops } = await executeList(session, transaction);
      history.push({ process, invoke, complete: now(), outcome, ops });
      if (betweenMs > 0) await pause(betweenMs);
    }
  });
}

function loadBank(
  connect: Connect,
  { betweenMs = 0, clients, seed }: LoadOptions,
  history: Operation[],
  isOver: () => boolean,
): Promise<void>[] {
  return Array.from({ length: clients }, async (_, process) => {
    const random = new Prng(`kills/${seed}/bank/${process}`);
    const session = (await connect(process)).session();
    while (!isOver()) {
      const invoke = now();
      const { outcome, ops } = await executeBank(session, random);
      history.push({ process, invoke, complete: now(), outcome, ops });
      if (betweenMs > 0) await pause(betweenMs);
    }
  });
}

/** One probe for each shard. */
async function probesOf(connect: Connect): Promise<(() => Promise<void>)[]> {
  const keys = new KeyMap({ shardCount: SHARDS });
  const keyOf = (shard: number): string => {
    for (let i = 0; ; i++) if (keys.shardOf(`probe/${i}`) === shard) return `probe/${i}`;
  };
  return Promise.all(
    Array.from({ length: SHARDS }, async (_, shard) => {
      const session = (await connect(shard)).session();
      const key = keyOf(shard);
      return () => probe(session, key);
    }),
  );
}

/** The final content of every node, as the last operations of the histories. */
async function finalReads(
  connect: Connect,
  nodes: number,
  lists: Operation[],
  bank: Operation[],
): Promise<void> {
  const keys = [
    ...new Set(lists.flatMap(({ ops }) => ops.flatMap((op) => (op[0] === "append" ? [op[1]] : [])))),
  ];
  for (let node = 0; node < nodes; node++) {
    const session = (await connect(node)).session();
    const process = 1_000_000 + node;
    const ops = keys.map((key) => ["r", key] as const);
    await untilRead(process, lists, () =>
      executeList(session, { number: 0, isolation: "serializable", ops }),
    );
    await untilRead(process, bank, () => executeBank(session, new Prng("audit"), true));
  }
}

/** Repeats a read until it succeeds. On a busy machine one attempt may exceed the client's timeout. */
async function untilRead(
  process: number,
  history: Operation[],
  read: () => Promise<Pick<Operation, "outcome" | "ops">>,
): Promise<void> {
  for (let isRead = false; !isRead;) {
    const invoke = now();
    const done = await read();
    history.push({ process, invoke, complete: now(), ...done });
    isRead = done.outcome === "ok";
  }
}

function violationsIn(lists: Operation[], bank: Operation[]): string[] {
  const { anomalies, givenUp } = checkTransactions(lists, { model: "strict-serializable" });
  const { violations } = checkBankTotal(bank, { total: TOTAL, accounts: ACCOUNTS });
  return [
    ...anomalies
      .filter(({ isProscribed }) => isProscribed)
      .map(({ explanation, kind }) => `${kind}: ${explanation}`),
    ...givenUp.map((kind) => `the search for ${kind} was given up`),
    ...violations.map(({ explanation }) => explanation),
  ];
}

function countOutcomes(history: readonly Operation[]): Record<string, number> {
  const counts: Record<string, number> = { ok: 0, fail: 0, unknown: 0 };
  for (const { outcome } of history) counts[outcome]! += 1;
  return counts;
}
