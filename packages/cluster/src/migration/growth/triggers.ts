/**
 * Decides whether a shard should be split or merged, from the directory and a snapshot of the nodes' usage. A
 * split makes transactions need two-phase commit, so a new node alone does not justify one. The thresholds
 * for merging are far below those for splitting, so that a shard does not oscillate.
 */
import { applyCommand } from "../../directory/apply.ts";
import { migrationsOf } from "../../directory/migration-changes.ts";
import { targetNodes } from "../../directory/rebalance/target.ts";
import type { NodeUsage, ReplicaUsage } from "../../directory/request.ts";
import { activeMembers, type DirectoryState } from "../../directory/state.ts";
import { planMigration } from "../plan-migration.ts";

export interface Situation {
  /** No key migration is in progress in this state. */
  readonly state: DirectoryState;
  /** The shards with keys. */
  readonly shards: readonly number[];
  readonly bytesMax: number;
  /** The node that leads the shard in question. */
  readonly self: number;
  /** By node. A node that has not responded is missing. */
  readonly usage: ReadonlyMap<number, NodeUsage>;
}

export type Trigger =
  | { readonly kind: "bytes" }
  | { readonly kind: "load" }
  | { readonly kind: "merge"; readonly into: number }
  /** A split would be due, but something prevents it. */
  | { readonly kind: "held"; readonly why: "too-many-shards" | "no-idle-node" };

/** The limit is reduced to this fraction while the new shard would go to a node with little data. */
const SPREADING_SHARE = 1 / 4;
/** Two shards are merged below this fraction of the limit. */
const MERGING_SHARE = 1 / 8;
/**
 * Fractions of one CPU: for a busy node, for one that can take more work, and for two shards to be merged.
 */
const BUSY_LOAD = 0.75;
const IDLE_LOAD = 0.4;
const MERGING_LOAD = 0.2;
const SHARDS_PER_NODE = 4;

/** Whether a trigger may hold. It needs only this node's usage, so that most rounds send no requests. */
export function mayTrigger(replica: ReplicaUsage, situation: Situation): boolean {
  const isLarge = replica.bytes > SPREADING_SHARE * situation.bytesMax;
  return isLarge || isBusy(replica, situation) || mayMerge([replica], situation);
}

/** The triggers that hold for the shard of a leader, the best first. */
export function triggersOf(replica: ReplicaUsage, situation: Situation): readonly Trigger[] {
  const { shards, state } = situation;
  const triggers: Trigger[] = [];
  if (isTooLarge(replica, situation)) triggers.push({ kind: "bytes" });
  if (isBusy(replica, situation)) {
    triggers.push(
      findsIdleLeader(replica, situation) ? { kind: "load" } : { kind: "held", why: "no-idle-node" },
    );
  }
  if (triggers.length === 0) return mergesOf(replica, situation);
  const hasRoom = shards.length < SHARDS_PER_NODE * activeMembers(state).length;
  return hasRoom ? triggers : [{ kind: "held", why: "too-many-shards" }];
}

function isTooLarge({ bytes, shard }: ReplicaUsage, situation: Situation): boolean {
  const { bytesMax, state } = situation;
  if (bytes > bytesMax) return true;
  if (bytes <= SPREADING_SHARE * bytesMax) return false;
  const sparse = sparseNodes(situation);
  return (
    sparse.length > 0 &&
    nodesOfHalves(state, shard)
      .flat()
      .some((node) => sparse.includes(node))
  );
}

/** The nodes with less than half of the data that their weight calls for. */
function sparseNodes({ state, usage }: Situation): readonly number[] {
  // A replica that is being moved may be all that a node lacks.
  if ([...state.groups.values()].some(({ move }) => move !== undefined)) return [];
  const members = activeMembers(state).filter(({ node }) => usage.has(node));
  const bytesOn = (node: number) => sum(usage.get(node)!.replicas.map(({ bytes }) => bytes));
  const mean = sum(members.map(({ node }) => bytesOn(node))) / sum(members.map(({ weight }) => weight));
  return members.filter(({ node, weight }) => bytesOn(node) < (mean * weight) / 2).map(({ node }) => node);
}

function isBusy(replica: ReplicaUsage, { self, usage }: Situation): boolean {
  const { load } = usage.get(self)!;
  return load > BUSY_LOAD && replica.load > load / 2;
}

function findsIdleLeader({ shard }: ReplicaUsage, { state, usage }: Situation): boolean {
  return nodesOfHalves(state, shard).some(([leader]) => (usage.get(leader!)?.load ?? 1) < IDLE_LOAD);
}

/** The nodes that would have the two halves of a shard, each list with the leader first. */
function nodesOfHalves(state: DirectoryState, shard: number): readonly (readonly number[])[] {
  const after = applyCommand(state, planMigration(state, { kind: "split", shard })!).state!;
  const { inFlight } = migrationsOf(after);
  if (inFlight === undefined) return [];
  const targets = targetNodes(after);
  return [targets.get(shard)!, targets.get(inFlight.target)!];
}

/**
 * Keys go to the shard with the lower number, so that two leaders do not both start a merge, and shard 0
 * stays.
 */
function mergesOf(replica: ReplicaUsage, situation: Situation): readonly Trigger[] {
  return [...situation.usage.values()]
    .flatMap(({ replicas }) => replicas)
    .filter(({ isLeader, shard }) => isLeader && shard < replica.shard && situation.shards.includes(shard))
    .filter((other) => mayMerge([replica, other], situation))
    .sort((a, b) => a.bytes - b.bytes || a.shard - b.shard)
    .map(({ shard }) => ({ kind: "merge", into: shard }));
}

function mayMerge(replicas: readonly ReplicaUsage[], { bytesMax, shards, state }: Situation): boolean {
  // The shard count at bootstrap was chosen deliberately, so only an operator can let the cluster go below
  // it.
  const fewest = state.growth?.isAutomatic === true ? 1 : state.shardCount;
  return (
    shards.length > fewest &&
    sum(replicas.map(({ bytes }) => bytes)) < MERGING_SHARE * bytesMax &&
    sum(replicas.map(({ load }) => load)) < MERGING_LOAD
  );
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
