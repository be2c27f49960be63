/**
 * Under read committed, a write conflicts with the commits after its baseline: the moment of the read on
 * which the program can have based it (RW-11).
 */
import type { KeyValue } from "../arrow/key-value.ts";
import type { Baselines } from "../engine/row-buffer.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import { ANY_COMMIT, baselineOf, changedAt, lastSeenAt, laterRead } from "../isolation/write-set.ts";
import { RowReadTimes } from "./row-read-times.ts";
import type { TransactionState } from "./transaction-state.ts";

export function readTimesOf(state: TransactionState, key: string): RowReadTimes {
  state.rowReadTimes ??= new Map();
  const times = state.rowReadTimes.get(key) ?? new RowReadTimes();
  state.rowReadTimes.set(key, times);
  return times;
}

/** @param isLookup whether the program does not get the committed row. An earlier read then still counts. */
export function noteRowRead(
  state: TransactionState,
  name: string,
  keyColumn: string,
  key: KeyValue,
  isLookup: boolean,
): void {
  const times = readTimesOf(state, name);
  const byKey = times.useKeyColumn(keyColumn);
  const earlier = isLookup
    ? (byKey.get(key) ?? times.ofRow(keyColumn, key, baselineOf(state.active, name)))
    : ANY_COMMIT;
  byKey.set(key, Math.min(earlier, state.snapshot));
}

/**
 * The baseline of a write of the whole key: its last read. Without one, it is the earlier of the first read
 * of its rows and its last lookup, or `ANY_COMMIT`.
 */
export function lastReadOf({ active, rowReadTimes }: TransactionState, key: string): CommitTimestamp {
  const whole = baselineOf(active, key);
  if (whole !== ANY_COMMIT) return whole;
  const lookup = lastSeenAt(active, key, true) ?? whole;
  return Math.min(rowReadTimes?.get(key)?.first ?? whole, lookup) as CommitTimestamp;
}

/** The result gives the key its present baseline again, if it has one. */
export function baselineRestorer(state: TransactionState, key: string): () => void {
  const earlier = lastReadOf(state, key);
  return () => {
    const latest = baselineOf(state.active, key);
    if (latest === ANY_COMMIT || latest <= earlier) return;
    state.active.reads!.lastReadAt?.set(key, earlier);
    readTimesOf(state, key).isRestored = true;
  };
}

/** Whether a row may have been read after its baseline. `ignore` must not drop it then. */
export function hasUncertainBaselines({ rowReadTimes }: TransactionState, key: string): boolean {
  const times = rowReadTimes?.get(key);
  return times !== undefined && (times.isRestored || times.hasSeveralKeyColumns);
}

/** Whether the program may have seen the part of a value that has changed since a baseline. */
export function mayHaveSeenChange(state: TransactionState, key: string, baseline: number): boolean {
  const lookup = lastSeenAt(state.active, key, true) ?? 0;
  const rowRead = state.rowReadTimes?.get(key)?.last ?? 0;
  if (Math.max(lookup, rowRead) <= baseline) return false;
  const version = state.visible(key);
  return version !== undefined && changedAt(version) > baseline;
}

/**
 * Returns the baselines of the write.
 *
 * @param isWritten whether the transaction has written the row before
 */
export function noteRowWrite(
  { active, rowReadTimes }: TransactionState,
  name: string,
  keyColumn: string,
  key: KeyValue | null,
  isWritten: boolean,
): Baselines {
  const times = rowReadTimes?.get(name);
  const whole = baselineOf(active, name);
  const table = laterRead(times?.last, laterRead(lastSeenAt(active, name, true), whole));
  if (key === null) return { row: ANY_COMMIT, table };
  times?.useKeyColumn(keyColumn);
  // A read of all rows has returned the transaction's own row in place of the committed one.
  const ofAll = isWritten ? ANY_COMMIT : whole;
  return { row: times?.ofRow(keyColumn, key, ofAll) ?? ofAll, table };
}
