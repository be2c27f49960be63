/** The messages between a suite and a process that runs a workload. */
import type { IsolationLevel } from "@khonsu/core";
import type { SmallBankOptions } from "../workloads/smallbank.ts";
import type { YcsbLetter } from "../workloads/ycsb.ts";

export type WorkloadSpec =
  | { readonly kind: "smallbank"; readonly options: SmallBankOptions }
  | { readonly kind: "ycsb"; readonly letter: YcsbLetter; readonly records: number };

export type StoreSpec =
  | { readonly kind: "embedded"; readonly isolation: IsolationLevel }
  | { readonly kind: "cluster"; readonly addresses: readonly string[] }
  /** Stores other than Khonsu. */
  | { readonly kind: "etcd"; readonly addresses: readonly string[] }
  | { readonly kind: "sqlite" }
  | { readonly kind: "lmdb" };

export type ToDriver =
  /** Opens the store and loads the workload into it. */
  | { readonly kind: "open"; readonly store: StoreSpec; readonly workload: WorkloadSpec }
  /** Runs `count` transactions with `callers` callers. */
  | { readonly kind: "run"; readonly count: number; readonly callers: number }
  /** Checks that the store meets the workload's conditions. */
  | { readonly kind: "check" }
  | { readonly kind: "close" };

export interface Ran {
  readonly kind: "ran";
  /** The latency of each transaction, in microseconds. */
  readonly latencies: readonly number[];
}

export type FromDriver = { readonly kind: "done" } | Ran;
