/**
 * Certification (TX-5 to TX-8): decides from the applied state alone whether a transaction may commit, so
 * that every replica makes the same decision. The transaction must have read the newest versions. Each write
 * must replace the version that it was based on, or resolve the conflict. No other prepared transaction may
 * hold one of the keys.
 */

import type { TransactionId } from "@khonsu/2pc";
import { compareTransactionIds } from "@khonsu/2pc/internal";
import type { KhonsuError } from "@khonsu/core";
import { decideConflict } from "@khonsu/core/internal";
import { BEFORE_ANY, type CommitTimestamp, TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { finish, isSameKeyName, ownKeyOf, type Steps } from "@khonsu/core/tables";
import { append, NO_ITEMS } from "../protobuf/lists.ts";
import { GUARDS_VERSION, TABLES_VERSION, WIDENING_VERSION } from "./feature-versions.ts";
import { footprintBeside } from "./footprint.ts";
import type { LockTable, Obstacle } from "./lock-table.ts";
import type { Refusal } from "./refusal.ts";
import {
  conflictingRows,
  type DroppedRows,
  isOutdated,
  isRedefinedAfter,
  type RowsOperation,
} from "./row-conflicts.ts";
import { RowError } from "./row-error.ts";
import type { RowsChange } from "./rows-change.ts";
import { withOwnKey } from "./tables/own-key.ts";
import { hasUnfitRecord } from "./tables/partial-records.ts";
import { isLargeChange, LARGE_BYTES, precomputed, precomputing } from "./tables/precomputed.ts";
import { hasRoomForAll } from "./tables/prepared-rows.ts";
import { tableWithBrokenGuard, tableWithOtherRules } from "./tables/rule-guards.ts";
import {
  fittingChanges,
  merged,
  precomputingRows,
  replaced,
  type WriteMode,
  withRows,
} from "./tables/table-writes.ts";
import { tableToDeclare } from "./tables/working-keys.ts";
import type { ChangeMode, ShardTransaction, Write } from "./transaction.ts";
import { ShardValue } from "./values/shard-value.ts";
import type { Versions } from "./versions.ts";

type ConflictDecision = ReturnType<typeof decideConflict>;

const SHOWN_LENGTH_MAX = 200;

/** The effect of the commit on a key. */
export interface Install {
  readonly key: string;
  /** Undefined: the key is deleted. */
  readonly value: ShardValue | undefined;
  /** False for an `ensure`, which installs the same value as a new version. */
  readonly isChange: boolean;
  /** Row-level changes, which other transactions may make concurrently. Undefined: none. */
  readonly changes?: readonly RowsChange[] | undefined;
}

/** @internal */
export interface Certified {
  readonly kind: "certified";
  readonly installs: readonly Install[];
  /** Keys that another transaction had changed, and whose conflict was resolved. In ascending order. */
  readonly conflicts: readonly string[];
  /** The keys whose writes were dropped, as a whole or for some rows. In ascending order. */
  readonly ignored: readonly string[];
  /** The rows that were dropped, in the order of the writes. */
  readonly dropped: readonly DroppedRows[];
}

/** The conflicts that were resolved when a transaction was certified. @internal */
export type Resolved = Pick<Certified, "conflicts" | "dropped">;

export interface CertifyContext {
  readonly versions: Versions;
  readonly locks: LockTable;
  readonly clock: CommitTimestamp;
  /** The feature version of the shard. */
  readonly featureVersion: number;
  /** The installs of a prepared transaction. */
  readonly installsOf: (id: TransactionId) => readonly Install[];
}

/**
 * The commit timestamp, above every timestamp that the transaction, its session and the shard have seen
 * (TX-8). Undefined if it would exceed the limit (TX-4).
 */
export function assignTimestamp(
  { proposed, snapshot, observed }: ShardTransaction,
  clock: CommitTimestamp,
): CommitTimestamp | undefined {
  const timestamp = Math.max(proposed, snapshot + 1, observed + 1, clock + 1);
  return timestamp > TIMESTAMP_MAX ? undefined : (timestamp as CommitTimestamp);
}

/** Checks TX-5 to TX-7, in this order. */
export function certify(transaction: ShardTransaction, context: CertifyContext): Certified | Refusal {
  const resolved = resolveConflicts(transaction, context);
  if ("kind" in resolved) return resolved;
  // TB-6: a prepared transaction may be about to remove the duplicate, or to add the row or the column that
  // is missing, and may be acknowledged already. Earlier feature versions refuse the rows first.
  const resolve = () => resolveWrites(transaction, resolved, context.versions, voteMode(context));
  const early = context.featureVersion < TABLES_VERSION ? resolve() : undefined;
  if (early !== undefined && early.kind !== "certified") return early;
  const obstacle = obstacleTo(transaction, context);
  if (obstacle !== undefined) return { kind: "busy", ...obstacle };
  const verdict = early ?? resolve();
  return verdict.kind === "certified" ? (refuseCrowded(verdict, context) ?? verdict) : verdict;
}

/** Checks TX-5 and TX-6. */
export function resolveConflicts(transaction: ShardTransaction, context: CertifyContext): Resolved | Refusal {
  const broken = context.featureVersion >= GUARDS_VERSION ? brokenGuard(transaction, context) : undefined;
  if (broken !== undefined) return broken;
  const outdated = transaction.isolation === "serializable" ? outdatedRead(transaction, context) : undefined;
  if (outdated !== undefined) return outdated;
  const conflicts: string[] = [];
  const dropped: DroppedRows[] = [];
  for (const given of transaction.writes) {
    const write = withOwnKey(given, context.versions);
    if (write.operation.kind === "rows") {
      try {
        const refusal = certifyRows(transaction, write.key, write.operation, dropped, context);
        if (refusal !== undefined) return refusal;
      } catch (error) {
        return unmergeable(write.key, error);
      }
      continue;
    }
    if (!isConflicting(write, transaction.snapshot, context.versions)) continue;
    if (decisionOn(transaction, write) === "abort")
      return conflict(write.isConditional ? "version" : "write-write", write.key, context);
    conflicts.push(write.key);
  }
  return { conflicts, dropped };
}

/** TB-19, TB-23, TB-34. Clients before 0.4.0 know the first refusal, and do not retry after it. */
function brokenGuard(transaction: ShardTransaction, context: CertifyContext): Refusal | undefined {
  const { versions } = context;
  const redefined = tableWithOtherRules(transaction, versions) ?? tableToDeclare(transaction, versions);
  if (redefined !== undefined) return { kind: "unmergeable", key: redefined, code: "KHONSU_STORAGE_FORMAT" };
  const changed = tableWithBrokenGuard(transaction, versions);
  return changed === undefined ? undefined : conflict("read-write", changed, context);
}

function obstacleTo(
  transaction: ShardTransaction,
  { locks, versions }: CertifyContext,
): Obstacle | undefined {
  return locks.isEmpty ? undefined : locks.obstacleTo(footprintBeside(locks, transaction, versions));
}

function voteMode({ featureVersion }: CertifyContext): ChangeMode {
  return { version: featureVersion, isVote: true };
}

/** Whether the transaction may build an index or add many rows to one. It decodes no rows. */
export function isExpensive({ uploads, writes }: ShardTransaction, versions: Versions): boolean {
  if (uploads !== undefined || writes.some(isLargeChange)) return true;
  for (const { definition, key, operation } of writes) {
    const isDeclared = () => (definition ?? versions.newest(key)?.value?.definition ?? "") !== "";
    if (operation.kind === "put" && operation.value.length >= LARGE_BYTES && isDeclared()) return true;
    if (operation.kind !== "merge") continue;
    for (const { change, rows } of operation.steps) {
      if (change !== undefined || (rows.length >= LARGE_BYTES && isDeclared())) return true;
    }
  }
  return false;
}

/**
 * TB-13: computes the values that `certify` will need for large writes. It changes no state.
 *
 * @param isDecided whether the same entry installs them
 */
export function* precomputeVote(
  transaction: ShardTransaction,
  context: CertifyContext,
  isDecided: boolean,
): Steps<void> {
  const resolved = resolveConflicts(transaction, context);
  if ("kind" in resolved || obstacleTo(transaction, context) !== undefined) return;
  const isNext = isDecided && hasOneLargeChange(transaction, resolved, context);
  yield* precomputeWrites(transaction, resolved, context.versions, voteMode(context), isNext);
}

/** Whether one write changes many rows, and no other write can refuse the transaction after that. */
function hasOneLargeChange(
  transaction: ShardTransaction,
  resolved: Resolved,
  context: CertifyContext,
): boolean {
  const writes = transaction.writes.filter((write) => !isLargeChange(write));
  if (writes.length !== transaction.writes.length - 1) return false;
  if (writes.length === 0) return true;
  const others = { ...transaction, writes };
  if (isExpensive(others, context.versions)) return false;
  return resolveWrites(others, resolved, context.versions, voteMode(context)).kind === "certified";
}

/**
 * Like `precomputeVote`, for `resolveWrites` with the same arguments.
 *
 * @param isNext as for `precomputingRows`
 */
export function* precomputeWrites(
  transaction: ShardTransaction,
  { conflicts, dropped }: Resolved,
  versions: Versions,
  changeMode: ChangeMode,
  isNext = false,
): Steps<void> {
  const { supportsTables = false, takesDefaults = false } = transaction;
  const mode = { ...changeMode, supportsTables, takesDefaults };
  for (const given of transaction.writes) {
    const write = withOwnKey(given, versions);
    const { key, operation } = write;
    const decision = conflicts.includes(key) ? decisionOn(transaction, write) : "write";
    if (decision === "drop" || (operation.kind === "rows" && !isLargeChange(write))) continue;
    const base = versions.newest(key)?.value;
    const steps = function* (): Steps<unknown> {
      const early = precomputed(given, base, true);
      if (operation.kind !== "rows") return early ?? (yield* written(write, decision, base, mode));
      const changes =
        (early as readonly RowsChange[] | undefined) ?? fittingChanges(base, write, operation, dropped, mode);
      yield;
      yield* precomputingRows(base, changes, key, isNext);
      return changes;
    };
    if (!(yield* precomputing(given, base, steps()))) return;
    yield;
  }
}

/** TX-40: the refusal if a table may not hold these rows together with those of prepared transactions. */
function refuseCrowded({ installs }: Certified, context: CertifyContext): Refusal | undefined {
  const { installsOf, locks, featureVersion, versions } = context;
  if (locks.isEmpty || featureVersion < WIDENING_VERSION) return undefined;
  for (const { changes, key } of installs) {
    if (changes === undefined) continue;
    const holders = [...locks.writersOf(key)];
    const prepared = holders.map(
      (id) => installsOf(id).find((install) => install.key === key)?.changes ?? [],
    );
    if (holders.length === 0 || hasRoomForAll(versions.newest(key)!.value!, [changes, ...prepared])) continue;
    return { kind: "busy", key, holder: holders.sort(compareTransactionIds)[0]! };
  }
  return undefined;
}

/** The first read that is no longer the newest version (TX-5). */
function outdatedRead(
  { reads, ranges, rows = [], snapshot }: ShardTransaction,
  context: CertifyContext,
): Refusal | undefined {
  const { versions } = context;
  for (const read of rows) {
    if (isOutdated(versions, read, snapshot)) return conflict("read-write", read.key, context);
  }
  for (const { key, version } of reads) {
    if (versions.identity(key) !== version) {
      return conflict(version === BEFORE_ANY ? "phantom" : "read-write", key, context);
    }
  }
  for (const range of ranges) {
    const newer = versions.newerIn(range, snapshot);
    if (newer !== undefined) return conflict("phantom", newer.key, context);
  }
  return undefined;
}

/**
 * Whether another transaction has changed the key (TX-6). Versions are compared by identity, or with the
 * snapshot, and never by a clock. A write with `ifAbsent` accepts any absence of the key, whichever deletion
 * caused it.
 */
function isConflicting(
  { key, baseline, isConditional }: Write,
  snapshot: CommitTimestamp,
  versions: Versions,
): boolean {
  if (baseline === "snapshot") return (versions.newest(key)?.timestamp ?? BEFORE_ANY) > snapshot;
  if (isConditional && baseline === BEFORE_ANY) return versions.newest(key)?.value !== undefined;
  return baseline !== undefined && versions.identity(key) !== baseline;
}

/** What becomes of a write that conflicts. It depends only on the transaction, so a restore repeats it. */
function decisionOn(
  { isolation, readBack }: ShardTransaction,
  { key, onConflict, operation, isConditional }: Write,
): ConflictDecision {
  if (isConditional) return "abort";
  // Reads before the write are certified with the other reads, so only reads after it remain to be checked.
  const isSeen = isolation === "serializable" && readBack.includes(key);
  return decideConflict(onConflict, operation.kind, isSeen);
}

/**
 * Resolves the conflicts of individual rows. Those that `ignore` drops are added to `dropped`.
 *
 * @returns the refusal if a conflict cannot be resolved
 */
function certifyRows(
  transaction: ShardTransaction,
  key: string,
  operation: RowsOperation,
  dropped: DroppedRows[],
  context: CertifyContext,
): Refusal | undefined {
  if (hasUnfitRecord(context.versions.newest(key)?.value, operation))
    return conflict("write-write", key, context);
  for (let number = 0; number < operation.steps.length; number++) {
    const step = operation.steps[number]!;
    const rows = conflictingRows(context.versions, transaction, key, operation, step, context.featureVersion);
    if (rows.length === 0) continue;
    const { deleted, isReadBack, onConflict } = step;
    const isSeen = isReadBack && transaction.isolation === "serializable";
    const decision = decideConflict(onConflict, deleted === undefined ? "put" : "delete", isSeen);
    const isRefused =
      decision === "abort" ||
      (decision === "drop" && isRedefinedAfter(context.versions, transaction, key, step));
    if (isRefused) return conflict("write-write", key, context);
    if (decision === "drop") dropped.push({ key, step: number, rows });
  }
  return undefined;
}

/**
 * The result of the writes, given the conflicts that are resolved. It is recomputed when a checkpoint
 * restores a prepared transaction: the values below it are unchanged, but once the GC threshold has advanced,
 * the versions no longer show which keys conflicted.
 */
export function resolveWrites(
  transaction: ShardTransaction,
  { conflicts, dropped }: Resolved,
  versions: Versions,
  { version, isVote = false }: ChangeMode,
): Certified | Extract<Refusal, { kind: "unmergeable" }> {
  const { supportsTables = false, takesDefaults = false, writes } = transaction;
  const mode = { version, isVote, supportsTables, takesDefaults };
  let installs: readonly Install[] = NO_ITEMS;
  const ignored: string[] = [];
  for (const given of writes) {
    const write = withOwnKey(given, versions);
    const { key, operation } = write;
    const decision = conflicts.includes(key) ? decisionOn(transaction, write) : "write";
    if (decision === "drop") {
      ignored.push(key);
      continue;
    }
    if (dropped.some((rows) => rows.key === key)) ignored.push(key);
    try {
      const base = versions.newest(key)?.value;
      if (operation.kind === "rows") {
        const changes =
          precomputed<readonly RowsChange[]>(given, base) ??
          fittingChanges(base, write, operation, dropped, mode);
        if (changes.length === 0) continue;
        const isByKey = isSameKeyName(base?.keyColumn, operation.keyColumn);
        const value = ShardValue.change(base, changes, key, mode);
        installs = append(installs, { key, value, isChange: true, changes: isByKey ? changes : undefined });
        continue;
      }
      const value = precomputed<ShardValue>(given, base) ?? finish(written(write, decision, base, mode));
      installs = append(installs, { key, value, isChange: operation.kind !== "ensure" });
    } catch (error) {
      return unmergeable(key, error, supportsTables);
    }
  }
  return { kind: "certified", installs, conflicts, ignored, dropped };
}

/**
 * The refusal for an error in rows, which is the same on every replica. Any other error stops the replica.
 */
export function unmergeable(
  key: string,
  error: unknown,
  supportsTables = false,
): Extract<Refusal, { kind: "unmergeable" }> {
  if (!(error instanceof RowError)) throw error;
  const { code, index, value } = error.cause as KhonsuError & { index?: string; value?: string };
  const refusal = { kind: "unmergeable", key, code } as const;
  if (!supportsTables || index === undefined) return refusal;
  // Outcomes are kept for a while, and the value of a key can be long.
  return { ...refusal, index: index.toWellFormed(), value: value!.slice(0, SHOWN_LENGTH_MAX).toWellFormed() };
}

function* written(
  write: Write,
  decision: ConflictDecision,
  base: ShardValue | undefined,
  mode: WriteMode,
): Steps<ShardValue | undefined> {
  const { key, operation, mergeBy } = write;
  switch (operation.kind) {
    case "delete":
      return undefined;
    // The new version makes the `ensure` conflict with other writes of the key.
    case "ensure":
    case "rows":
      return base;
    case "merge":
      return yield* merged(base, write, operation.steps, mode);
    case "put": {
      if (decision !== "merge") return yield* replaced(base, write, operation, mode);
      const working = mergeBy?.isDefaultKey === true ? ownKeyOf(base) : undefined;
      const own = base?.definition === undefined ? working : base.keyColumn;
      const by = own === undefined ? mergeBy : { keyColumn: own, isRequired: true };
      return yield* withRows(base, operation.value, by, key, mode);
    }
  }
}

function conflict(
  kind: Extract<Refusal, { kind: "conflict" }>["conflict"],
  key: string,
  { versions, clock }: CertifyContext,
): Refusal {
  return { kind: "conflict", conflict: kind, key, committedAt: versions.identity(key), clock };
}
