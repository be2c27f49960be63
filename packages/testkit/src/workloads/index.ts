// Seeded workloads for any store, and functions to record their histories.
export {
  type RecordOptions,
  recordHistory,
  type TransactionReport,
  type TransactionRunner,
} from "./record.ts";
export { type AbstractTransaction, type StepKind, Workload, type WorkloadOptions } from "./workload.ts";
