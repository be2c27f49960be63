/**
 * The entry point `@khonsu/core/transactions`, for implementing another kind of store. It exports the code
 * that embedded and cluster transactions share: the retry loop, scopes, and option validation.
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
  checkExpectation,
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
  type UpsertPolicy,
  upsertPolicy,
} from "./transaction/options.ts";
export { callResolver, type ErrorClass } from "./transaction/resolver.ts";
export { type HandleOf, requestRetry, runNested, runOrElse } from "./transaction/scopes.ts";
export { type Conflict, type TransactHost, transact } from "./transaction/transact.ts";
export {
  RETRY,
  type Savepoint,
  type Scope,
  type ScopedHost,
  ScopedState,
  type TransactionStatus,
  type UndoableWrites,
} from "./transaction/transaction-state.ts";
