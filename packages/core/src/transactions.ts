/**
 * The entry point `@khonsu/core/transactions`, for implementing another kind of store. It exports the code
 * that embedded and cluster transactions share: the retry loop, scopes, and option validation. It is not
 * meant for applications, and may change in any release.
 */

export { WriteSet } from "./isolation/write-set.ts";
export { awaitChange, type LiveHost } from "./live/live-host.ts";
export { live } from "./live/live-query.ts";
export { rowPolicy } from "./row-api/keyed-table.ts";
export { TransactionHandle } from "./store/transaction-handle.ts";
export { AbortScope } from "./transaction/abort-scope.ts";
export type { ConflictPolicy, RowPolicy } from "./transaction/conflict-policy.ts";
export {
  checkBeginOptions,
  checkIsolation,
  checkLoadOptions,
  checkMergeOptions,
  checkTableOptions,
  checkWriteOptions,
  DEFAULT_POLICY,
  mergePolicy,
  onlyReads,
  type ScanPlan,
  scanPlan,
  upsertPolicy,
} from "./transaction/options.ts";
export { callResolver } from "./transaction/resolver.ts";
export { type Conflict, type TransactHost, transact } from "./transaction/transact.ts";
export { type ScopedHost, ScopedState } from "./transaction/transaction-state.ts";
