/** The options of a transaction, a scan and a write, and their validation. */

import { KhonsuError } from "../errors.ts";
import type { IsolationLevel } from "../isolation/open-transactions.ts";
import type { KeyRange } from "../isolation/predicate.ts";
import { refuseUnknownBounds, toRange } from "../key.ts";
import { warnOfUnknownOptions } from "../unknown-options.ts";
import type { ConflictPolicy, ConflictResolution } from "./conflict-policy.ts";
import type { MergeOptions, ScanOptions, WriteOptions } from "./transaction-context.ts";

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

const LEVELS: readonly unknown[] = ["read-committed", "repeatable-read", "serializable"];
const RESOLUTIONS: readonly unknown[] = ["fail", "ignore", "replace", "append"];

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
  warnOfUnknownOptions("scan", options, SCAN_OPTIONS);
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
