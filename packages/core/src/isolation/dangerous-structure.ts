/**
 * The conflict check of serializable snapshot isolation. T1 -rw-> T2 means that T1 has read a version that
 * the concurrent T2 overwrites. If transactions on snapshots are not serializable, there is a dangerous
 * structure T1 -rw-> T2 -rw-> T3 among them in which T3 commits first (Fekete et al. 2005, Theorem 2.1;
 * Cahill 2008). If T1 only reads, T3 has also committed before T1's snapshot (Ports & Grittner 2012, Theorem
 * 3).
 *
 * Each transaction is checked at its commit, and commits run one at a time:
 * - As T3 it completes no structure, because T1 and T2 commit later and are tested then.
 * - As T2, the pivot, it looks for committed readers of the versions that it overwrites (`readStamp`), and
 *   for commits that have overwritten its reads.
 * - As T1 it looks for commits that have overwritten its reads and have an out-conflict themselves
 *   (`overwriterOut`).
 *
 * The transaction that would complete the structure aborts. When it runs again, the other two are no longer
 * concurrent with it, so the same structure cannot recur. As in the theorem, only the transaction that
 * installed the very next version counts as the one that has overwritten a read.
 */

import { SEQUENCES } from "../system-tables.ts";
import { type CommitConflict, conflictOn } from "./commit-conflict.ts";
import { NONE } from "./growing-list.ts";
import type { ActiveTransaction } from "./open-transactions.ts";
import type { RangeRead, RangeTracker } from "./range-tracker.ts";
import type { OverwriterVisitor, RowTracker, RowWrites } from "./row-tracker.ts";
import type { Version } from "./version-chain.ts";

export type ReadConflict = CommitConflict["detail"];

/**
 * Calls `visit` for each commit that has overwritten a read of `transaction`, until `visit` returns false.
 * Returns whether it has visited all.
 *
 * @param withSummaries whether to suspect summarized changes too (RW-19). Without them, reads of a snapshot
 *   count as current if they would give the same rows now, so the transaction can be ordered at its commit.
 */
function eachOutConflict<V>(
  transaction: ActiveTransaction<V>,
  ranges: RangeTracker,
  visit: OverwriterVisitor,
  withSummaries = transaction.isReadCommitted,
): boolean {
  const reads = transaction.reads;
  const versions = reads?.versions ?? NONE;
  for (let i = 0; i < versions.length; i++) {
    const version = versions[i]!;
    if (version.overwrittenAt === 0) continue;
    const kind = version.value === undefined ? "phantom" : "read-write";
    if (!visit(kind, version.key, version.overwrittenAt, version.overwriterOut)) return false;
  }
  for (let rows = transaction.rowReads; rows !== undefined; rows = rows.next)
    if (!rows.eachOverwriter(visit) || (withSummaries && !rows.visitSummary(visit))) return false;
  return reads?.ranges === undefined || eachPhantom(reads.ranges, ranges, visit);
}

function eachPhantom(reads: readonly RangeRead[], ranges: RangeTracker, visit: OverwriterVisitor): boolean {
  let goesOn = true;
  for (let i = 0; goesOn && i < reads.length; i++) {
    ranges.eachInsertInto(reads[i]!, (key, mark) => {
      goesOn = visit("phantom", key, mark.timestamp, mark.earliestOut);
      return goesOn;
    });
  }
  return goesOn;
}

const STOP: OverwriterVisitor = () => false;

export function areReadsCurrent<V>(transaction: ActiveTransaction<V>, ranges: RangeTracker): boolean {
  return eachOutConflict(transaction, ranges, STOP);
}

/**
 * The first key or range that `transaction` has read and that has changed since; undefined if all reads are
 * current. The marks of sequences do not count, since it may have changed them itself (TB-20).
 */
export function firstOutdatedRead<V>(
  transaction: ActiveTransaction<V>,
  ranges: RangeTracker,
): ReadConflict | undefined {
  let found: ReadConflict | undefined;
  eachOutConflict(transaction, ranges, (kind, key, _overwrittenAt, _overwriterOut, row) => {
    if (key === SEQUENCES) return true;
    found = conflictOn(kind, key, row);
    return false;
  });
  return found;
}

/** The dangerous structure that `transaction`, which has no writes, would complete as T1. */
export function dangerAsReader<V>(
  transaction: ActiveTransaction<V>,
  ranges: RangeTracker,
): ReadConflict | undefined {
  const snapshot = transaction.snapshotAt;
  let found: ReadConflict | undefined;
  eachOutConflict(transaction, ranges, (kind, key, _overwrittenAt, overwriterOut, row) => {
    if (overwriterOut === 0 || overwriterOut > snapshot) return true;
    found = conflictOn(kind, key, row);
    return false;
  });
  return found;
}

export interface WriterVerdict {
  /** For the transaction's own `CommitMark`. */
  readonly earliestOut: number;
  readonly danger: ReadConflict | undefined;
}

/** As in `WriteEntry`. */
interface ValidatedWrite<V> {
  readonly key: string;
  readonly replaced: Version<V> | undefined;
  readonly result: V | undefined;
  readonly rows: RowWrites | undefined;
  readonly isDropped: boolean;
}

const NO_OUT_CONFLICT: WriterVerdict = { earliestOut: 0, danger: undefined };

/** The dangerous structure that `transaction` would complete as T1 or as the pivot T2. */
export function dangerAsWriter<V>(
  transaction: ActiveTransaction<V>,
  writes: readonly ValidatedWrite<V>[],
  ranges: RangeTracker,
  rows: RowTracker,
): WriterVerdict {
  let earliestOut = 0;
  let danger: ReadConflict | undefined;
  let nearest: ReadConflict | undefined;
  const visit: OverwriterVisitor = (kind, key, overwrittenAt, overwriterOut, row) => {
    if (overwriterOut !== 0) {
      danger = conflictOn(kind, key, row);
      return false;
    }
    if (earliestOut === 0 || overwrittenAt < earliestOut) {
      earliestOut = overwrittenAt;
      nearest = conflictOn(kind, key, row);
    }
    return true;
  };
  eachOutConflict(transaction, ranges, visit, true);
  if (danger !== undefined) return { earliestOut, danger };
  if (earliestOut === 0) return NO_OUT_CONFLICT;
  return { earliestOut, danger: isPivot(writes, ranges, rows, earliestOut) ? nearest : undefined };
}

/**
 * Whether a transaction that committed at or after `earliestOut` has read a version that `writes` overwrite.
 */
function isPivot<V>(
  writes: readonly ValidatedWrite<V>[],
  ranges: RangeTracker,
  rows: RowTracker,
  earliestOut: number,
): boolean {
  for (const entry of writes) {
    const overwritten = entry.replaced;
    if (entry.rows !== undefined && rows.wasReadSince(overwritten!, entry.rows, earliestOut)) return true;
    if (entry.isDropped || entry.rows !== undefined) continue;
    if (overwritten !== undefined && overwritten.readStamp >= earliestOut) return true;
    const isInsert = overwritten?.value === undefined && entry.result !== undefined;
    if (isInsert && ranges.wasReadSince(entry.key, earliestOut)) return true;
  }
  return false;
}
