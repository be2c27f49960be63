/** Chooses which keys to migrate when a shard is split, and the nodes of a new shard. */

import type { DirectoryCommand } from "../directory/command.ts";
import { keysOf, migrationsOf, shardsOf } from "../directory/migration-changes.ts";
import { assignShards } from "../directory/rebalance/target.ts";
import { activeMembers, afterMove, type DirectoryState, type GrowthPolicy } from "../directory/state.ts";
import { ClusterError } from "../errors.ts";
import type { Span } from "../placement/key-layout.ts";

export type ShardChange =
  /** Moves keys of a shard to a shard without keys, or to a new one. */
  | {
      readonly kind: "split";
      readonly shard: number;
      /** The hashes to move. Default: the uppermost of `parts` equal parts. */
      readonly spans?: readonly Span[];
      /** Default 2. */
      readonly parts?: number | undefined;
      /** The expected shard epoch, so that a repeated request does not split the shard again. */
      readonly epoch?: number | undefined;
    }
  /** Moves all keys of a shard to another one. */
  | { readonly kind: "merge"; readonly shard: number; readonly into: number }
  /** Cancels the migration in progress. */
  | { readonly kind: "cancel" }
  /** Sets when shards are split and merged automatically. */
  | ({ readonly kind: "setGrowth" } & GrowthPolicy);

/** @returns the command for the directory; undefined if there is nothing to do */
export function planMigration(state: DirectoryState, change: ShardChange): DirectoryCommand | undefined {
  if (change.kind === "setGrowth") return change;
  const { inFlight } = migrationsOf(state);
  if (change.kind === "cancel") {
    return inFlight === undefined ? undefined : { kind: "cancelMigration", migrationNumber: inFlight.number };
  }
  const keys = keysOf(state);
  const spans = keys.spansOf(change.shard);
  if (change.kind === "merge") {
    if (spans.length === 0) return undefined;
    return { kind: "beginMigration", source: change.shard, target: change.into, spans, founders: [] };
  }
  const known = keys.epochOf(change.shard);
  const { epoch = known, parts = 2 } = change;
  if (epoch < known) return undefined;
  if (epoch > known) {
    const message = `This node does not know yet which keys shard ${change.shard} has now`;
    throw new ClusterError("KHONSU_UNAVAILABLE", message, { retryable: true });
  }
  if (spans.length === 0) {
    throw new ClusterError("KHONSU_SHIFT_REFUSED", `Shard ${change.shard} cannot be split: it has no keys`);
  }
  const target = shardsOf(state).find((shard) => !keys.shards.includes(shard));
  const founders = target === undefined ? nodesForOneMore(state) : [];
  return {
    kind: "beginMigration",
    source: change.shard,
    target,
    spans: change.spans ?? upperPart(spans, parts),
    founders,
  };
}

/** The uppermost of `parts` equal parts of the hashes. */
function upperPart(spans: readonly Span[], parts: number): Span[] {
  let left = Math.floor((spans.reduce((sum, { from, to }) => sum + to - from, 0) * (parts - 1)) / parts);
  const upper: Span[] = [];
  for (const { from, to } of spans) {
    const skipped = Math.min(left, to - from);
    left -= skipped;
    if (from + skipped < to) upper.push({ from: from + skipped, to });
  }
  return upper;
}

/** The nodes on which the ring places an additional shard while all others stay in place. */
function nodesForOneMore(state: DirectoryState): readonly number[] {
  const previous = shardsOf(state).map((shard) =>
    afterMove(state.groups.get(shard)!).map(({ node }) => node),
  );
  return assignShards(activeMembers(state), state.replicas, previous.length + 1, [...previous, []]).at(-1)!;
}
