/**
 * Shifts: keys that move from one shard, the source shard, to another, the target shard, while both serve
 * (docs/internals/spec/key-migration.md).
 *
 * `copy-keys.ts` takes the steps of a shift at the leader of the source shard. `pieces.ts` makes the versions
 * that it sends. `digest.ts` and `received-digest.ts` compare what both shards have afterwards. The state
 * machine of the shard keeps the rules (`shard/shard-migration.ts`).
 */
export { type CopyOptions, copyKeys } from "./copy-keys.ts";
