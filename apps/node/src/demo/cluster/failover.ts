/**
 * Kills the node that leads the most shards during the traffic and measures how long clients wait for each of
 * these shards. Then starts the node again and waits until it has caught up.
 */
import { CommandError } from "../../failure.ts";
import { untilStatuses } from "../../launcher/loopback-cluster.ts";
import type { NodeProcess } from "../../launcher/node-process.ts";
import type { NodeStatus } from "../../node/node-status.ts";
import type { Acknowledged, Traffic } from "../traffic.ts";
import type { Clients } from "./clients.ts";

/** A shard that does not serve within this time counts as lost. */
const TIMEOUT_MS = 90_000;

export interface Failover {
  readonly node: number;
  /** The shards that the node led when it was killed. */
  readonly ledShards: readonly number[];
  /**
   * Milliseconds from the kill until each of these shards has committed a transaction that began after the
   * kill.
   */
  readonly pauseMs: number;
  /** The longest time after the kill during which no client received an acknowledgement. */
  readonly silenceMs: number;
  /** How many commits were acknowledged while the node was down. */
  readonly commitsMeanwhile: number;
}

export interface Recovery {
  /** Milliseconds from the start of the process until it reports that it serves. */
  readonly startMs: number;
  /**
   * Milliseconds from the start of the process until it has applied everything that the others had applied at
   * that start.
   */
  readonly caughtUpMs: number;
  /** How many log entries the node had to catch up on. */
  readonly missedEntries: number;
}

interface KilledNode {
  readonly failover: Failover;
  /** How many entries the node had applied, over all shards. */
  readonly appliedBefore: number;
}

/**
 * @param forMs the minimum time for which the node stays down. It also stays down until other nodes serve its
 *   shards.
 */
export async function killLeader(
  nodes: readonly NodeProcess[],
  clients: Clients,
  traffic: Traffic,
  forMs: number,
): Promise<KilledNode> {
  const [before] = await untilStatuses(nodes, "some node leads", (statuses) => statuses.some(leads)).then(
    busiestFirst,
  );
  const { node } = before!;
  const ledShards = ledBy(before!);
  const appliedBefore = appliedBy(before!);
  const from = traffic.acknowledged.length;
  const killedAt = performance.now();
  await nodes[node - 1]!.end("SIGKILL");
  const pauseMs = await untilServed(clients, traffic, ledShards, killedAt);
  await traffic.until(() => performance.now() - killedAt >= forMs);
  const meanwhile = traffic.acknowledged.slice(from);
  const silenceMs = longestGap(meanwhile, killedAt);
  return {
    failover: { node, ledShards, pauseMs, silenceMs, commitsMeanwhile: meanwhile.length },
    appliedBefore,
  };
}

/** Starts a killed node and waits until it has caught up with the others. */
export async function restart(
  nodes: readonly NodeProcess[],
  node: number,
  appliedBefore: number,
): Promise<Recovery> {
  const others = nodes.filter((each) => each.node !== node);
  const statuses = (await Promise.all(others.map((each) => each.status()))).filter(
    (status) => status !== undefined,
  );
  const goal = highestApplied(statuses);
  const startedAt = performance.now();
  await nodes[node - 1]!.serve();
  const startMs = performance.now() - startedAt;
  await untilStatuses(nodes, `node ${node} catches up`, (all) => {
    const own = all.find((status) => status.node === node);
    return own?.ready === true && isAsFarAs(own, goal);
  });
  const entries = [...goal.values()].reduce((sum, applied) => sum + applied, 0);
  return {
    startMs,
    caughtUpMs: performance.now() - startedAt,
    missedEntries: Math.max(0, entries - appliedBefore),
  };
}

/** The shards that a node leads according to its own status. */
function ledBy({ shards }: NodeStatus): number[] {
  return shards.filter(({ here }) => here?.role === "leader").map(({ shard }) => shard);
}

function leads(status: NodeStatus): boolean {
  return ledBy(status).length > 0;
}

function busiestFirst(statuses: readonly NodeStatus[]): NodeStatus[] {
  return [...statuses].sort((a, b) => ledBy(b).length - ledBy(a).length || a.node - b.node);
}

/** Waits until each of the shards has committed a transaction that began after the kill. */
async function untilServed(
  clients: Clients,
  traffic: Traffic,
  shards: readonly number[],
  killedAt: number,
): Promise<number> {
  const waiting = new Set(shards);
  const from = traffic.acknowledged.length;
  let next = from;
  let servedAt = killedAt;
  await traffic.until(() => {
    for (; next < traffic.acknowledged.length; next++) {
      const commit = traffic.acknowledged[next]!;
      if (commit.begunAt <= killedAt) continue;
      for (const shard of clients.shardsOf(commit)) if (waiting.delete(shard)) servedAt = commit.at;
    }
    return waiting.size === 0 || performance.now() - killedAt > TIMEOUT_MS;
  });
  if (waiting.size === 0) return servedAt - killedAt;
  const message = `Shards ${[...waiting].join(", ")} are unavailable after their leader was killed`;
  const others = `${next - from} commits elsewhere, ${clients.retries} retries, given up: ${JSON.stringify(clients.givenUp)}`;
  throw new CommandError(`${message} (${others})`);
}

function longestGap(acknowledged: readonly Acknowledged[], from: number): number {
  let longest = 0;
  let last = from;
  for (const { at } of acknowledged) {
    longest = Math.max(longest, at - last);
    last = at;
  }
  return longest;
}

function appliedBy({ shards }: NodeStatus): number {
  return shards.reduce((sum, { here }) => sum + (here?.applied ?? 0), 0);
}

function highestApplied(statuses: readonly NodeStatus[]): ReadonlyMap<number, number> {
  const highest = new Map<number, number>();
  for (const { shards } of statuses) {
    for (const { shard, here } of shards) {
      highest.set(shard, Math.max(highest.get(shard) ?? 0, here?.applied ?? 0));
    }
  }
  return highest;
}

function isAsFarAs({ shards }: NodeStatus, goal: ReadonlyMap<number, number>): boolean {
  return shards.every(({ shard, here }) => here === null || here.applied >= (goal.get(shard) ?? 0));
}
