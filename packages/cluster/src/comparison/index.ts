/**
 * Compares the contents of a shard's replicas in the background (docs/internals/spec/replica-comparison.md).
 */
export {
  type ComparisonReport,
  ReplicaComparison,
  type ReplicaComparisonOptions,
  type ReplicaMismatch,
} from "./replica-comparison.ts";
