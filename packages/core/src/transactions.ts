/**
 * The entry point `@khonsu/core/transactions`, for implementing another kind of store. It exports the code
 * that embedded and cluster transactions share: the retry loop, scopes, and option validation.
 */

export { refuseUnknownBounds } from "./key.ts";
export { awaitChange, type LiveHost } from "./live/live-host.ts";
export { live } from "./live/live-query.ts";
export { rowOf } from "./row-api/row-access.ts";
export { checkKeyUnchanged } from "./row-api/row-changes.ts";
export { type Baselines, RowChange, RowsOperation } from "./row-api/rows-operation.ts";
export {
  checkExpectation,
  checkIsolation,
  DEFAULT_POLICY,
  mergePolicy,
  rowPolicy,
  type ScanPlan,
  scanPlan,
  type UpsertPolicy,
  upsertPolicy,
} from "./store/options.ts";
export { ChangedRow, DELETED } from "./table/changed-row.ts";
export type { RowWrite } from "./table/row-write.ts";
export { AbortScope } from "./transaction/abort-scope.ts";
export type { ConflictPolicy } from "./transaction/conflict-policy.ts";
export { callResolver, type ErrorClass } from "./transaction/resolver.ts";
export {
  RETRY,
  type Savepoint,
  type Scope,
  type ScopedHost,
  ScopedState,
  type TransactionStatus,
  type UndoableWrites,
} from "./transaction/scoped-state.ts";
export { type HandleOf, requestRetry, runNested, runOrElse } from "./transaction/scopes.ts";
export { type Conflict, type TransactHost, transact } from "./transaction/transact.ts";
export { TransactionHandle } from "./transaction/transaction-handle.ts";
