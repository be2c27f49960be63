/**
 * The demo on three processes. Its fault is a leader that is killed during the traffic and started again. At
 * the end the store is checked through every node.
 */
import { availableParallelism, loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterSession } from "@khonsu/cluster";
import { connectCluster } from "@khonsu/transport-connect";
import { killNodes, startNodes, untilStatuses } from "../../launcher/loopback-cluster.ts";
import type { NodeProcess } from "../../launcher/node-process.ts";
import type { NodeStatus } from "../../node/node-status.ts";
import { TemporaryDirectory } from "../../temporary-directory.ts";
import { type Check, check } from "../check.ts";
import { type LoadResult, loadFlights } from "../load.ts";
import type { DemoOptions } from "../options.ts";
import { Random } from "../random.ts";
import { type AuditCounts, checkAudits, sumFlights, Traffic, type TrafficSummary } from "../traffic.ts";
import { type Expected, type Inspection, inspect, verify } from "../verify.ts";
import { Clients, withRetries } from "./clients.ts";
import { type Failover, killLeader, type Recovery, restart } from "./failover.ts";

const NODES = 3;
/**
 * The length of a tick. A leader that is silent for ten ticks is replaced. On a busy machine leaders respond
 * late without being dead, and frequent replacements would stop all progress, so ticks are longer there.
 */
const TICK_MS = { usual: 40, busy: 150 };
/** The number of runnable processes per CPU at which the machine counts as busy. */
const BUSY_LOAD = 3;
/** The pause after an audit. An audit reads everything, so more audits would load the cluster. */
const AUDIT_PAUSE_MS = 500;
/** A snapshot is serializable, includes everything that its session has seen, and never restarts. */
const SNAPSHOT = { consistency: "snapshot" } as const;

export interface ClusterResults {
  readonly kind: "cluster";
  readonly checks: readonly Check[];
  readonly cluster: {
    readonly nodes: number;
    readonly shards: number;
    readonly replicas: number;
    /** From the start of the processes until all of them served. */
    readonly startMs: number;
  };
  readonly load: LoadResult;
  readonly traffic: ClusterTraffic;
  readonly failover: Failover;
  readonly recovery: Recovery;
  readonly audits: AuditCounts;
}

export interface ClusterTraffic extends TrafficSummary {
  /** In the last third, when the traffic before it has warmed the processes up. */
  readonly warmCommitsPerSecond: number;
  /** How many of these commits wrote to more than one shard. */
  readonly crossShardCommits: number;
  /** The commits by the node that their client had chosen. */
  readonly commitsByNode: Readonly<Record<string, number>>;
  /** How many transactions were retried after a conflict. */
  readonly retries: number;
  /**
   * The commits without a response at the time of the kill. Clients looked their outcomes up by transaction
   * id.
   */
  readonly inDoubt: { readonly committed: number; readonly aborted: number; readonly unresolved: number };
  /** The number of transactions that clients abandoned, by error code. None of them was applied. */
  readonly givenUp: Readonly<Record<string, number>>;
}

export async function run(options: DemoOptions): Promise<ClusterResults> {
  using directory = new TemporaryDirectory("khonsu-demo-");
  options.progress.begin("Starting three nodes");
  const started = performance.now();
  const tickMs = loadavg()[0]! / availableParallelism() > BUSY_LOAD ? TICK_MS.busy : TICK_MS.usual;
  const nodes = await startNodes(directory.path, NODES, { cluster: "demo", timing: { tickMs } });
  try {
    return await runOn(nodes, performance.now() - started, options);
  } finally {
    await killNodes(nodes);
  }
}

async function runOn(
  nodes: readonly NodeProcess[],
  startMs: number,
  options: DemoOptions,
): Promise<ClusterResults> {
  const { progress, workers, seconds, seed } = options;
  const thirdMs = (seconds / 3) * 1000;
  await using clients = await Clients.connect(nodes);
  const loader = clients.session(0);
  const load = await loadFlights((body) => withRetries(() => loader.transact(body)), options);
  const before = await inspectThrough(loader);

  progress.begin("Rescheduling flights, with all three nodes");
  using traffic = new Traffic(clients.mover, before, workers, new Random(seed).split("cluster"));
  let auditsBegun = 0;
  const audits = traffic.audit(load.totals, async () => {
    // Audits use all nodes in turn, even while one is down. A broken connection ends an audit.
    const session = clients.session(auditsBegun++);
    session.observe(loader.observed);
    const totals = await session.transact(sumFlights, SNAPSHOT).catch(() => undefined);
    return sleep(AUDIT_PAUSE_MS, totals);
  });
  await traffic.runFor(thirdMs);
  progress.begin("Killing the leader; the others continue");
  const { failover, appliedBefore } = await killLeader(nodes, clients, traffic, thirdMs);
  progress.begin("Starting it again");
  const recovery = await restart(nodes, failover.node, appliedBefore);
  progress.begin("Rescheduling flights, with all three nodes again");
  const warmCommitsPerSecond = await traffic.runFor(thirdMs);
  progress.begin("Letting clients finish");
  const summary = await traffic.stop();

  progress.begin("Checking all nodes");
  const acknowledged = traffic.acknowledged.map(({ move }) => move.id);
  const isInDoubt = (id: number) => clients.unresolved.has(id);
  const { commitsMeanwhile } = failover;
  return {
    kind: "cluster",
    checks: [
      check("Service continued without the leader", commitsMeanwhile > 0, `${commitsMeanwhile} commits`),
      checkAudits(audits),
      ...(await verifyNodes(nodes, clients, { totals: load.totals, before, acknowledged, isInDoubt })),
    ],
    cluster: { nodes: NODES, shards: clients.shardCount, replicas: NODES, startMs },
    load,
    traffic: { ...summary, warmCommitsPerSecond, ...countsOf(clients, traffic) },
    failover,
    recovery,
    audits,
  };
}

function inspectThrough(session: ClusterSession): Promise<Inspection> {
  return withRetries(() => session.transact(inspect, SNAPSHOT));
}

function countsOf(clients: Clients, { acknowledged }: Traffic) {
  const commitsByNode: Record<string, number> = {};
  for (const { worker } of acknowledged) {
    const node = (worker % NODES) + 1;
    commitsByNode[node] = (commitsByNode[node] ?? 0) + 1;
  }
  return {
    crossShardCommits: acknowledged.filter((commit) => clients.shardsOf(commit).size > 1).length,
    commitsByNode,
    retries: clients.retries,
    inDoubt: { ...clients.resolved, unresolved: clients.unresolved.size },
    givenUp: clients.givenUp,
  };
}

/** @returns the checks of each node, made after all nodes have applied the same entries */
async function verifyNodes(
  nodes: readonly NodeProcess[],
  clients: Clients,
  expected: Expected,
): Promise<Check[]> {
  const statuses = await untilStatuses(nodes, "all replicas have applied the same entries", isSettled);
  const inDoubt = statuses
    .flatMap(({ shards }) => shards)
    .reduce((sum, { here }) => sum + (here?.inDoubt ?? 0), 0);
  const checks = [
    check(
      "All replicas of each shard have applied the same entries, and none is behind",
      isSettled(statuses),
      "",
    ),
    check("No transaction is left in doubt", inDoubt === 0, `${inDoubt} are`),
  ];
  for (const { node, address } of nodes) {
    await using client = await connectCluster({ addresses: [address] });
    const session = client.session();
    session.observe(clients.observed);
    const seen = await inspectThrough(session);
    checks.push(
      check(
        `Through node ${node}: this node served the request`,
        client.address === address,
        String(client.address),
      ),
      ...verify(`Through node ${node}`, seen, expected).checks,
    );
  }
  return checks;
}

function isSettled(statuses: readonly NodeStatus[]): boolean {
  const applied = new Map<number, number>();
  return statuses.every(
    ({ ready, shards }) =>
      ready &&
      shards.every(({ shard, here }) => {
        if (here === null || here.lag > 0 || here.inDoubt > 0) return false;
        const other = applied.getOrInsert(shard, here.applied);
        return other === here.applied;
      }),
  );
}
