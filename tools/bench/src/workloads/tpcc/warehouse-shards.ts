/** Places warehouses in a cluster by the prefix of their keys, each in a shard of its own. */
import { KeyMap } from "@khonsu/cluster";
import { tableName } from "./schema.ts";

export const DELIMITER = "/";

/**
 * @returns the smallest power of two that, as a number of shards, gives each warehouse from 1 to `warehouses`
 *   its own shard
 */
export function shardsFor(warehouses: number): number {
  for (let shards = 1; ; shards *= 2) {
    const map = new KeyMap({ shardCount: shards, delimiter: DELIMITER });
    const used = new Set(Array.from({ length: warehouses }, (_, w) => map.shardOf(tableName(w + 1, "site"))));
    if (used.size === warehouses) return shards;
  }
}
