/** A workload with its size, and the number of transactions that each suite runs of it. */
import type { WorkloadSpec } from "../../driven/messages.ts";

export interface WorkloadCase {
  /** The name of the workload and its size, for the name of the case. */
  readonly name: string;
  readonly spec: WorkloadSpec;
  /** Transactions of a subject in a round on the embedded store. */
  readonly embedded: number;
  /** Transactions of a subject in a round on the cluster, by the number of callers. */
  readonly cluster: Readonly<Record<number, number>>;
  /** Transactions on the cluster before the first case, 64 at a time. They are not measured. */
  readonly warm: number;
}
