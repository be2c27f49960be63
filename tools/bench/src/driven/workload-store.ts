/**
 * A store that several callers of a workload can share, and whose transactions can be begun manually to
 * record them.
 */
import type { Manual } from "../aborts/attempts.ts";
import type { TransactionStore } from "../workloads/workload.ts";

export interface WorkloadStore {
  /** The store for one caller. The same caller always gets the same one. */
  forCaller(caller: number): TransactionStore;
  manual(caller: number): Manual;
  close(): Promise<void>;
}
