/**
 * Concurrency control on versions of keys. It deals only with keys and timestamps, not with Arrow. Start at
 * `transaction-manager.ts`, which certifies a commit and installs its writes.
 *
 * The exports are for stores that have their own rules for commits, such as a shard of a cluster: ranges of
 * keys, timestamps, and the versions of each key. They may change in any release.
 */

export { LargeMap } from "./large-map.ts";
export type { KeyCursor } from "./ordered-keys.ts";
export { contains, type KeyRange, prefixRange } from "./predicate.ts";
export { anyRowOf, indexNamesOf, nameOfRow } from "./row-names.ts";
export { BEFORE_ANY, type CommitTimestamp, TIMESTAMP_MAX } from "./timestamp.ts";
export { Version, VersionChain } from "./version-chain.ts";
export { MemoryVersionStore } from "./version-store.ts";
