/**
 * The identities of nodes and replicas. A node is a process with a disk. A replica is a member of one group:
 * a node, and the incarnation of its disk.
 *
 * A node that lost its disk or was removed rejoins under a higher incarnation, so that no member mistakes it
 * for the earlier replica, whose votes it does not remember (PX-12). Both numbers are packed into one safe
 * integer. Identities therefore compare with `===`, and sort by node, then incarnation.
 */

declare const nodeIdBrand: unique symbol;
declare const replicaIdBrand: unique symbol;

/** The number of a node, from 1 to 2 097 151 (2^21 - 1). */
export type NodeId = number & { readonly [nodeIdBrand]: true };

/** A member of a group. `replicaId` creates one; `nodeOf` and `incarnationOf` return its parts. */
export type ReplicaId = number & { readonly [replicaIdBrand]: true };

const INCARNATIONS = 2 ** 32;
const NODES = 2 ** 21;

/** @throws RangeError if `value` is not an integer from 1 to 2 097 151. */
export function nodeId(value: number): NodeId {
  if (!Number.isInteger(value) || value < 1 || value >= NODES) {
    throw new RangeError(`Cannot use as a node id: ${value} is not an integer from 1 to ${NODES - 1}`);
  }
  return value as NodeId;
}

/**
 * The identity of `node` in an incarnation.
 * @param incarnation from 0 to 2^32 - 1, default 1. A node with an empty disk must use one that it never used
 * before.
 * @throws RangeError if either number is out of range.
 */
export function replicaId(node: number, incarnation = 1): ReplicaId {
  if (!Number.isInteger(incarnation) || incarnation < 0 || incarnation >= INCARNATIONS) {
    throw new RangeError(`Cannot use as an incarnation: ${incarnation} is not an integer below 2^32`);
  }
  return (nodeId(node) * INCARNATIONS + incarnation) as ReplicaId;
}

export function nodeOf(replica: ReplicaId): NodeId {
  return Math.floor(replica / INCARNATIONS) as NodeId;
}

export function incarnationOf(replica: ReplicaId): number {
  return replica % INCARNATIONS;
}

/** Formats a replica for display: `2` is the first incarnation of node 2, `2#3` the third. */
export function formatReplica(replica: ReplicaId): string {
  const incarnation = incarnationOf(replica);
  return incarnation === 1 ? `${nodeOf(replica)}` : `${nodeOf(replica)}#${incarnation}`;
}

export function compareReplicas(a: ReplicaId, b: ReplicaId): number {
  return a - b;
}
