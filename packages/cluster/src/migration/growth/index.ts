/**
 * Growth: shards are divided, merged and removed without an operator (docs/cluster.md, "Shards").
 *
 * `usage.ts` measures size and load. `triggers.ts` says what is due, and `fair-cut.ts` where to divide.
 * `growth.ts` begins the shift once the reason has lasted. `shard-removal.ts` ends shards without keys.
 */
export type { GrowthReport, Outlook } from "./growth.ts";
export type { NodeUsage, ReplicaUsage } from "./usage.ts";
