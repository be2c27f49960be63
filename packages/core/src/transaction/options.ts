/** The options of a transaction, a scan and a write, and their validation. */

import { KhonsuError } from "../errors.ts";
import type { IsolationLevel } from "../isolation/open-transactions.ts";
import type { KeyRange } from "../isolation/predicate.ts";
import { refuseUnknownBounds, toRange } from "../key.ts";
import { refuseUnknownOptions } from "../unknown-options.ts";
import type { ConflictPolicy, ConflictResolution } from "./conflict-policy.ts";
import type { MergeOptions, ScanOptions, WriteOptions } from "./transaction-context.ts";

/**
 * The guarantee of a transaction that only reads. "strict" shows every commit that ended before the
 * transaction began. "snapshot" shows a consistent earlier state, no older than anything the session has
 * seen. "available" is a stale read from the reachable replicas. An embedded store is always current.
 */
export type Consistency = "strict" | "snapshot" | "available";

/** The options of a transaction. The store's options are the defaults. */
export interface TransactionOptions {
  readonly isolation?: IsolationLevel | undefined;
  readonly onConflict?: ConflictResolution | undefined;
  /** The column by which `append` and `upsert` identify rows; `null`: none. */
  readonly keyColumn?: string | null | undefined;
  /**
   * Rejects writes. Such a transaction often needs no tracking, and then its commit cannot fail. Default:
   * false.
   */
  readonly readOnly?: boolean | undefined;
  /**
   * "snapshot" is read-only. It shows a serializable state that includes everything the session has seen. In
   * a cluster any replica can serve it, and it is never retried.
   *
   * "available" is a read-only stale read. It shows the data of a cluster's reachable replicas, even without
   * a quorum: each commit entirely or not at all, and nothing older than the session has seen.
   * `ClusterTransaction.age` reports how old it may be. Default: "strict".
   */
  readonly consistency?: Consistency | undefined;
  /**
   * With `consistency: "available"`: the reads fail with `KHONSU_DATA_TOO_OLD` if the data may be older than
   * this, in milliseconds. Default: no limit.
   */
  readonly maxAge?: number | undefined;
}

export interface TransactOptions extends TransactionOptions {
  /**
   * Waits for a safe snapshot, on which a read-only serializable transaction never aborts and needs no
   * tracking. Default: false.
   */
  readonly deferrable?: boolean | undefined;
  /** How many times the body may be retried after a conflict. Default: 100. Calls of `retry` do not count. */
  readonly maxRetries?: number | undefined;
  /** The time limit in milliseconds for all attempts, including pauses and waits. Default: no limit. */
  readonly timeout?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** The default of `options`, which needs no check. @internal */
export const NO_OPTIONS: TransactOptions = {};

const LEVELS: readonly unknown[] = ["read-committed", "repeatable-read", "serializable"];
const RESOLUTIONS: readonly unknown[] = ["fail", "ignore", "replace", "append"];
const CONSISTENCIES: readonly unknown[] = ["strict", "snapshot", "available"];

const BEGIN_OPTIONS = ["readOnly", "isolation", "onConflict", "keyColumn", "consistency", "maxAge"];
const TRANSACT_OPTIONS = [...BEGIN_OPTIONS, "maxRetries", "timeout", "signal", "deferrable"];
/** Apps and commands pass these to every kind of store, and only a cluster acts on them. */
const CLUSTER_HINTS = ["after", "lockWaitMs", "isRescue"];
const MERGE_OPTIONS = ["onConflict", "keyColumn"];
const WRITE_OPTIONS = [...MERGE_OPTIONS, "ifVersion", "ifAbsent"];
const TABLE_OPTIONS = ["onConflict"];
const LOAD_OPTIONS = ["mode", ...WRITE_OPTIONS];

/** @internal */
export function checkBeginOptions(options: TransactionOptions): void {
  refuseUnknownOptions("begin", options, BEGIN_OPTIONS, CLUSTER_HINTS);
  checkConsistency(options);
}

/** @internal */
export function checkTransactOptions(options: TransactOptions): void {
  refuseUnknownOptions("transact", options, TRANSACT_OPTIONS, CLUSTER_HINTS);
  checkConsistency(options);
  checkLimits(options);
}

/** @internal */
export function checkLimits({ maxRetries, timeout }: Pick<TransactOptions, "maxRetries" | "timeout">): void {
  if (maxRetries !== undefined && !(maxRetries >= 0))
    throw invalidOption("maxRetries", "a number from 0", maxRetries);
  if (timeout !== undefined && !(timeout >= 0))
    throw invalidOption("timeout", "milliseconds from 0", timeout);
}

function checkConsistency(options: TransactOptions): void {
  const { consistency = "strict", deferrable, maxAge } = options;
  if (maxAge !== undefined && (consistency !== "available" || !(maxAge >= 0)))
    throw invalidOption("maxAge", 'a number of milliseconds, and needs consistency "available"', maxAge);
  if (consistency === "strict" && deferrable !== true) return;
  if (!CONSISTENCIES.includes(consistency))
    throw invalidOption("consistency", CONSISTENCIES.join(", "), consistency);
  if ((options.isolation ?? "serializable") === "serializable" && options.readOnly !== false) return;
  const option = deferrable === true ? "deferrable" : `consistency ${JSON.stringify(consistency)}`;
  const message = `A transaction with ${option} only reads: it allows neither writes nor another isolation`;
  throw new KhonsuError("KHONSU_INVALID_OPTION", message);
}

/** Whether a transaction with these options refuses writes. @internal */
export function onlyReads({ consistency = "strict", readOnly }: TransactionOptions): boolean {
  return readOnly === true || consistency !== "strict";
}

/** The options of `append` and `upsert`. @internal */
export function checkMergeOptions(method: string, options: MergeOptions | undefined): void {
  if (options !== undefined) refuseUnknownOptions(method, options, MERGE_OPTIONS);
}

/** The options of `write`, `delete` and `update`. @internal */
export function checkWriteOptions(method: string, options: WriteOptions | undefined): void {
  if (options === undefined) return;
  refuseUnknownOptions(method, options, WRITE_OPTIONS);
  checkExpectation(options);
  // A shard's encoding would round any other number, or make an entry that cannot be decoded.
  if (options.ifVersion !== undefined) checkCount("ifVersion", Number(options.ifVersion));
}

/** @internal */
export function checkTableOptions(options: Pick<MergeOptions, "onConflict"> | undefined): void {
  if (options !== undefined) refuseUnknownOptions("table", options, TABLE_OPTIONS);
}

/** @internal */
export function checkLoadOptions(options: WriteOptions): void {
  refuseUnknownOptions("load", options, LOAD_OPTIONS, ["definition", "isRestore"]);
  checkExpectation(options);
}

/** @internal */
export function checkIsolation(level: unknown): asserts level is IsolationLevel {
  if (!LEVELS.includes(level)) throw invalidOption("isolation", LEVELS.join(", "), level);
}

export function checkCount(name: string, value: number): number {
  if (!Number.isSafeInteger(value) || value < 0) throw invalidOption(name, "a whole number from 0", value);
  return value;
}

/** @throws KhonsuError `KHONSU_INVALID_OPTION` if a write has both expectations. @internal */
export function checkExpectation({ ifVersion, ifAbsent }: WriteOptions): void {
  if (ifVersion === undefined || ifAbsent !== true) return;
  throw new KhonsuError("KHONSU_INVALID_OPTION", "ifVersion and ifAbsent exclude each other");
}

/** The keys that a scan visits, and their order. @internal */
export interface ScanPlan {
  readonly range: KeyRange;
  readonly isReverse: boolean;
  readonly limit: number;
}

const SCAN_OPTIONS: readonly string[] = ["key", "prefix", "from", "to", "reverse", "limit"];

/** @internal */
export function scanPlan(options: ScanOptions): ScanPlan {
  const range = toRange(options);
  refuseUnknownBounds(options, SCAN_OPTIONS);
  refuseUnknownOptions("scan", options, SCAN_OPTIONS);
  const { limit = Number.POSITIVE_INFINITY, reverse = false } = options;
  if (limit !== Number.POSITIVE_INFINITY) checkCount("limit", limit);
  return { range, isReverse: reverse, limit };
}

/** @internal */
export type UpsertPolicy = ConflictPolicy & { readonly keyColumn: string };

/** The policy of an upsert, which needs a key column. @internal */
export function upsertPolicy(base: ConflictPolicy, options: MergeOptions | undefined): UpsertPolicy {
  const policy = mergePolicy(base, options);
  if (policy.keyColumn !== undefined) return policy as UpsertPolicy;
  throw new KhonsuError("KHONSU_INVALID_OPTION", "An upsert needs a key column");
}

/** Returns `base` overridden by `options`. @internal */
export function mergePolicy(base: ConflictPolicy, options: MergeOptions | undefined): ConflictPolicy {
  if (options === undefined || (options.onConflict === undefined && options.keyColumn === undefined))
    return base;
  return overridden(base, options);
}

function overridden(
  base: ConflictPolicy,
  { onConflict = base.onConflict, keyColumn }: MergeOptions,
): ConflictPolicy {
  if (!RESOLUTIONS.includes(onConflict) && typeof onConflict !== "function") {
    throw invalidOption("onConflict", `${RESOLUTIONS.join(", ")}, or a function`, onConflict);
  }
  if (keyColumn === undefined) return { ...base, onConflict };
  if (
    keyColumn !== null &&
    (typeof keyColumn !== "string" || keyColumn === "" || !keyColumn.isWellFormed())
  ) {
    throw invalidOption("keyColumn", "the name of a column, or null", keyColumn);
  }
  return { onConflict, keyColumn: keyColumn ?? undefined, isKeyColumnRequired: keyColumn !== null };
}

/** @internal */
export const DEFAULT_POLICY: ConflictPolicy = {
  onConflict: "fail",
  keyColumn: "id",
  isKeyColumnRequired: false,
};

export function invalidOption(name: string, allowed: string, value: unknown): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_OPTION", `${name} is ${allowed}: ${String(value)}`);
}
