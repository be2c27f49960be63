/**
 * Placement: which shard owns a key, and which nodes host a shard.
 *
 * `placement.ts` is the interface. `key-map.ts` maps keys to shards, and `live-key-map.ts` follows key
 * migrations. `shard-map-placement.ts` maps shards to nodes if the members of the cluster never change. If
 * they can change, the directory does this (`directory/directory-placement.ts`).
 */
export { KeyMap, type KeyMapOptions } from "./key-map.ts";
export { LiveKeyMap } from "./live-key-map.ts";
export { ShardMapPlacement, type ShardMapPlacementOptions } from "./shard-map-placement.ts";
