// biome-ignore-all assist/source/organizeImports: end-user symbols first, then those for implementers.

/**
 * `@khonsu/hash-ring`: consistent hashing, from keys to shards and from shards to nodes.
 *
 * Start at `hash-ring.ts` for the ring, and at `placement.ts` for how replicas are placed on its nodes.
 * `shard.ts` maps keys to shards, and `movement.ts` plans the moves between two placements.
 */

// Mapping keys to shards and shards to nodes, and planning moves when nodes change.
export { type ShardId, ShardMap, type ShardMapOptions } from "./shard.ts";
export { HashRing, type HashRingOptions } from "./hash-ring.ts";
export type { Member, NodeId, RingNode } from "./ring-node.ts";
export { type Placement, type PlacementOptions, placeShards } from "./placement.ts";
export { type MovementStep, planMovement, type ShardMovement } from "./movement.ts";

// The points of the ring.
export type { Token } from "./hash.ts";
export type { VirtualNodes } from "./virtual-node.ts";
