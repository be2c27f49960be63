/** The messages between a suite and the process that runs its clients. */
import type { ClusterKind } from "./test-cluster.ts";

export type ClientOperation = "write" | "writeBoth" | "updateBoth" | "updateRows" | "read";

export type ToClient =
  /** Connects and writes the first `keys` keys. Operations pick among these, but among at least 10,000. */
  | {
      readonly kind: "open";
      readonly cluster: ClusterKind;
      readonly addresses: readonly string[];
      readonly keys: number;
    }
  /**
   * Runs `operations` operations, at most `inFlight` at a time, on the keys of all shards or only of some.
   */
  | {
      readonly kind: "run";
      readonly operation: ClientOperation;
      readonly count: number;
      readonly inFlight: number;
      readonly shards?: readonly number[] | undefined;
    }
  /** Writes one key in a loop until the response to `gap`. */
  | { readonly kind: "probe"; readonly key: string }
  /**
   * Requests the longest time without an acknowledgement, from this message until writes are acknowledged
   * again.
   */
  | { readonly kind: "gap" }
  /** Requests the longest time without an acknowledgement since the probe began, and ends the probe. */
  | { readonly kind: "longest" }
  | { readonly kind: "close" };

export interface RanOperations {
  readonly kind: "ran";
  /** The latency of each operation, in microseconds. */
  readonly latencies: readonly number[];
  /** The CPU time that all threads of the clients' process used for the operations. */
  readonly cpuSeconds: number;
}

export type FromClient =
  | { readonly kind: "done" }
  | RanOperations
  /** The longest gap, in milliseconds. */
  | { readonly kind: "gap"; readonly milliseconds: number };
