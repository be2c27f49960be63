/** The interface of a benchmark suite: a function that measures, and an estimate of its duration. */
import type { Progress } from "../progress.ts";
import type { SuiteResult } from "../report/row.ts";

/** The options of the suite `orders`. */
export interface OrdersOptions {
  /** Default: 2. */
  readonly warehouses?: number | undefined;
  /** Measures one node with more and more callers, instead of the groups. */
  readonly sweep?: boolean | undefined;
  /** Runs one node for this many minutes, instead of the groups. */
  readonly soak?: number | undefined;
}

export interface SuiteOptions extends OrdersOptions {
  /** Runs fewer rounds and operations. The figures are a rough indication and not for publication. */
  readonly quick: boolean;
  /** How many times `failover` kills each leader. Default: 100, or 5 if quick. */
  readonly kills?: number | undefined;
  /** The group of workloads to run, in a suite that has groups. Default: all. */
  readonly only?: string | undefined;
  /** The size of the tables of these suites. */
  readonly rows?: number | undefined;
  readonly progress: Progress;
}

export type Measure = (options: SuiteOptions) => Promise<SuiteResult>;

export interface PlanOptions extends OrdersOptions {
  readonly quick?: boolean | undefined;
  readonly kills?: number | undefined;
}

export interface Suite {
  readonly measure: Measure;
  /** The estimated duration on an idle machine with two CPUs. */
  readonly minutes: (options: PlanOptions) => number;
}
