/**
 * Growth: shards are split, merged and removed without an operator (docs/cluster.md, "Shards").
 *
 * `usage.ts` measures size and load. `triggers.ts` decides what is due, and `split-point.ts` where to split.
 * `growth.ts` starts the migration once a trigger has persisted. `shard-removal.ts` removes shards without
 * keys.
 */
export type { GrowthReport, PlannedAction } from "./growth.ts";
