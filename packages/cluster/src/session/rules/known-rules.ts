/**
 * The tables that a client has seen with rules. A write of such a table first reads its definition, and a
 * blind write of any other fetches nothing. If this is out of date, a shard refuses the commit (TB-19).
 */
import type { TableRules } from "@khonsu/core";
import { memoize } from "@khonsu/core/internal";
import type { ShardAccess } from "../../ports/shard-access.ts";

/** The sessions of a client or of a node share it. */
export const knownRulesOf: (shards: ShardAccess) => Map<string, TableRules> = memoize(() => new Map());

export function noteRules(shards: ShardAccess, key: string, rules: TableRules | undefined): void {
  if (rules === undefined) knownRulesOf(shards).delete(key);
  else knownRulesOf(shards).set(key, rules);
}
