/** The options of `Khonsu.open`. */

import type { Value } from "../engine/value.ts";
import type { IsolationLevel } from "../isolation/open-transactions.ts";
import type { VersionStore } from "../isolation/version-store.ts";
import type { Runtime } from "../runtime.ts";
import type { LoadProgress, Storage } from "../storage/storage.ts";
import type { ConflictResolution } from "../transaction/conflict-policy.ts";

export interface OpenOptions {
  /** Where commits are stored. Default: none, so the store is in memory only. */
  readonly storage?: Storage | undefined;
  /** Default: "serializable". */
  readonly isolation?: IsolationLevel | undefined;
  /** Default: "fail". */
  readonly onConflict?: ConflictResolution | undefined;
  /** Default: "id", for batches that have such a column. `null`: none. */
  readonly keyColumn?: string | null | undefined;
  /** The default for `transact`. Default: 100. */
  readonly maxRetries?: number | undefined;
  /**
   * How many commits the store keeps for a `watch` that begins in the past. By default it keeps 1,024, or
   * fewer if the data that they have replaced exceeds 64 MiB. A number given here holds whatever their size.
   */
  readonly watchHistoryCommits?: number | undefined;
  /**
   * Reports transactions that were begun manually and never ended. Default: true unless NODE_ENV is
   * "production".
   */
  readonly detectLeaks?: boolean | undefined;
  /** Called for each leaked transaction. Default: a warning on the console. */
  readonly onLeak?: ((leak: LeakReport) => void) | undefined;
  readonly onLoadProgress?: ((progress: LoadProgress) => void) | undefined;
  /** The clock, timers and random numbers. Default: those of the platform. */
  readonly runtime?: Runtime | undefined;
  /** Where the versions of keys are kept. Default: in memory. @internal */
  readonly versionStore?: VersionStore<Value> | undefined;
}

/** @internal */
export const OPEN_OPTIONS: readonly (keyof OpenOptions)[] = [
  "storage",
  "isolation",
  "onConflict",
  "keyColumn",
  "maxRetries",
  "watchHistoryCommits",
  "detectLeaks",
  "onLeak",
  "onLoadProgress",
  "runtime",
  "versionStore",
];

/** A transaction that was open when the garbage collector freed its handle. It has been rolled back. */
export interface LeakReport {
  readonly transactionId: string;
  /** The stack trace of the call that began it. */
  readonly begunAt: string;
}
