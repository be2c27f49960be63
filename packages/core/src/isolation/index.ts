/**
 * Concurrency control on versions of keys. It deals only with keys and timestamps, not with Arrow. Start at
 * `transaction-manager.ts`, which certifies a commit and installs its writes.
 *
 * The exports are for stores that have their own rules for commits, such as a shard of a cluster: ranges of
 * keys, timestamps, and the versions of each key.
 */

export { LargeMap } from "./large-map.ts";
export type { KeyCursor } from "./ordered-keys.ts";
export { contains, type KeyRange, prefixRange } from "./predicate.ts";
export {
  anyRowOf,
  describeName,
  indexNamesOf,
  isName,
  nameOfRow,
  namesOf,
  type RowKey,
} from "./row-names.ts";
export { BEFORE_ANY, type CommitTimestamp, TIMESTAMP_MAX } from "./timestamp.ts";
export { type RowCommits, Version, VersionChain } from "./version-chain.ts";
export { MemoryVersionStore, type VersionStore } from "./version-store.ts";
