/**
 * The entry point `@khonsu/core/replication`, for a store whose commit point is a log that several replicas
 * share. Start at `replica-host.ts`. The entry point is not meant for applications, and may change in any
 * release.
 */
export { batchOfColumns } from "../arrow/batch-of-columns.ts";
export { encodeStream } from "../ipc/ipc.ts";
export { changedAt } from "../isolation/write-set.ts";
export { StorageFailure } from "../storage/commit-log.ts";
export { withUniformIndexTypes } from "../storage/uniform-index-types.ts";
export { type LoadedStore, loadStore } from "../store/load-store.ts";
export { OPEN_OPTIONS } from "../store/open-options.ts";
export type { AbortScope } from "../transaction/abort-scope.ts";
export type { Entry } from "../transaction/conflict-policy.ts";
export { MergeOperation, type MergeStep } from "../transaction/merge-operation.ts";
export { checkLimits } from "../transaction/options.ts";
export type { Manager, TransactionState } from "../transaction/transaction-state.ts";
export { effectOfRecord, effectsOf, evaluate, recordsOf, repeatRecords } from "./effects.ts";
export { type KeyVersion, ReplicaHost } from "./replica-host.ts";
