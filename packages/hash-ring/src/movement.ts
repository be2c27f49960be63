/**
 * Plans the steps from one placement of replicas to another.
 *
 * HR-8: the steps run in order, one at a time, and lead each shard to its replicas in the new placement. A
 * new replica is added before an old one is removed, so a shard never has fewer replicas than the smaller of
 * its two placements.
 */
import type { Placement } from "./placement.ts";
import type { NodeId } from "./ring-node.ts";
import type { ShardId } from "./shard.ts";

/** One membership change of a Paxos group. */
export type MovementStep =
  { readonly kind: "add"; readonly node: NodeId } | { readonly kind: "remove"; readonly node: NodeId };

/** All changes of one shard. */
export interface ShardMovement {
  readonly shard: ShardId;
  /**
   * The replicas that move: from the node `from` to the node `to`. Without `from` the shard gains a replica,
   * without `to` it loses one.
   */
  readonly moves: readonly { readonly from: NodeId | undefined; readonly to: NodeId | undefined }[];
  /**
   * The membership changes in order. Each new replica is added before the one that it replaces is removed.
   */
  readonly steps: readonly MovementStep[];
  /** The new leader, if it changes. The caller transfers leadership before it removes the old leader. */
  readonly leader: NodeId | undefined;
}

/**
 * The movements from `before` to `after`, ordered by shard and omitting unchanged shards. They are
 * independent, so the caller may run several concurrently.
 *
 * @throws RangeError if the placements differ in their number of shards
 */
export function planMovement(before: Placement, after: Placement): readonly ShardMovement[] {
  if (before.length !== after.length) {
    throw new RangeError(`Cannot move between ${before.length} and ${after.length} shards`);
  }
  return before.flatMap((old, shard) => {
    const movement = shardMovement(shard, old, after[shard]!);
    return movement.moves.length > 0 || movement.leader !== undefined ? [movement] : [];
  });
}

function shardMovement(shard: ShardId, old: readonly NodeId[], next: readonly NodeId[]): ShardMovement {
  const leaving = old.filter((node) => !next.includes(node));
  const joining = next.filter((node) => !old.includes(node));
  const count = Math.max(leaving.length, joining.length);
  const moves = Array.from({ length: count }, (_, index) => ({ from: leaving[index], to: joining[index] }));
  const steps = moves.flatMap(({ from, to }): MovementStep[] => [
    ...(to === undefined ? [] : [{ kind: "add" as const, node: to }]),
    ...(from === undefined ? [] : [{ kind: "remove" as const, node: from }]),
  ]);
  return { shard, moves, steps, leader: old[0] === next[0] ? undefined : next[0] };
}
