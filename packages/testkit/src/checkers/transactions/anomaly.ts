// The anomalies that a check of transactions reports. docs/internals/spec/anomalies.md defines each kind and
// names its source (AN-1 to AN-16).
import type { Key } from "../../history/operation.ts";

/** The kinds of cycles in the dependency graph, from the most to the least serious. */
export const CYCLE_KINDS = ["G0", "G1c", "G-single", "G-nonadjacent", "G2-item", "G2"] as const;
export type CycleKind = (typeof CYCLE_KINDS)[number];

/** Anomalies that are visible without a cycle. */
export type DirectKind =
  | "internal"
  | "non-repeatable-read"
  | "G1a"
  | "G1b"
  | "lost-update"
  | "concurrent-update"
  | "duplicate-elements"
  | "phantom-value"
  | "incompatible-order";

/**
 * `-process`: a contradiction only if the order within sessions counts. `-realtime`: only if real time
 * counts.
 */
export type AnomalyKind = DirectKind | CycleKind | `${CycleKind}-process` | `${CycleKind}-realtime`;

export type DependencyKind = "ww" | "wr" | "rw" | "predicate-rw" | "process" | "realtime";

/** One edge of a reported cycle. `from` comes before `to`, for the given reason. */
export interface Dependency {
  readonly from: number;
  readonly to: number;
  readonly kind: DependencyKind;
  /** The key that connects the two transactions; absent for edges by process or real time. */
  readonly key?: Key;
  /** Whether the order of the two versions follows from real time alone. */
  readonly isByRealTime: boolean;
  readonly explanation: string;
}

export interface Anomaly {
  readonly kind: AnomalyKind;
  /** Whether the requested model forbids the anomaly. */
  readonly isProscribed: boolean;
  /** Positions in the history. For a cycle they are in its order. */
  readonly transactions: readonly number[];
  /** The edges of a cycle, of which the last leads back to the first transaction; otherwise empty. */
  readonly cycle: readonly Dependency[];
  readonly key?: Key;
  /** Several sentences, one per line. */
  readonly explanation: string;
}
