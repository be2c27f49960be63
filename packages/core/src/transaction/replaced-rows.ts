/**
 * Finds the conflicts of single rows where no undo log has them, because the key has got another version: the
 * first change of a row makes a table of a plain value (RW-9). A row then conflicts if its cells differ.
 */
import type { KeyValue } from "../arrow/key-value.ts";
import { sameSchema } from "../arrow/same-schema.ts";
import { type CellRow, isSameCell } from "../cells/cell.ts";
import type { Baselines, PendingRow, RowBuffer } from "../engine/row-buffer.ts";
import { isTableBy, Table } from "../engine/table.ts";
import { cellsOf } from "../engine/table-reader.ts";
import { NEWEST, tableBy, type Value } from "../engine/value.ts";
import { isKhonsuError } from "../errors.ts";
import { writeConflict } from "../isolation/commit-conflict.ts";
import type { RowReads } from "../isolation/row-tracker.ts";
import type { Version } from "../isolation/version-chain.ts";
import { ANY_COMMIT, ensuredAt } from "../isolation/write-set.ts";
import { isDefinedAlike } from "./redefinition.ts";
import type { TransactionState } from "./transaction-state.ts";

/** Under read committed, moves the baselines of a row past the versions that have not changed it. */
export function pastReplacements(
  state: TransactionState,
  newest: Version<Value>,
  keyColumn: string,
  { key, onConflict }: PendingRow,
  baselines: Baselines,
): Baselines {
  const { row, table } = baselines;
  const { timestamp } = newest;
  const since = Math.min(row, table);
  if (timestamp <= since || ensuredAt(state.active, newest.chain) > since) return baselines;
  // A table that was replaced after its last read conflicts with all rows (RW-4).
  const seen = timestamp > table ? versionSeenAt(state, newest, table)?.value : undefined;
  if (seen instanceof Table)
    return isDefinedAlike(seen, newest.value) ? baselines : { row, table, isSuspected: true };
  // Any read of a plain value protects all its rows, but no policy applies to one that was not returned.
  const isChecked = key !== null && (row !== ANY_COMMIT || onConflict === "fail");
  const change = isChecked && hasChanged(state, newest, keyColumn, key, since);
  if (change !== false) return change === "suspected" ? { row, table, isSuspected: true } : baselines;
  return { row: Math.max(row, timestamp), table: Math.max(table, timestamp) };
}

/** At the commit, the rows that conflict in a buffer that has written the whole key. */
export function conflictingRows(state: TransactionState, buffer: RowBuffer): PendingRow[] {
  const { rows, keyColumn } = buffer;
  const newest = state.host.manager.store.find(buffer.table.name)!;
  const writtenAt = newest.rowCommits?.writtenAt ?? newest.timestamp;
  // Cells do not show a write of equal ones, so they decide only for the sake of `ignore`.
  const isByRow =
    (isTableBy(newest.value, keyColumn) || buffer.newTableSchema !== undefined) &&
    rows.some(({ onConflict }) => onConflict === "ignore");
  return rows.filter(({ key, baselines, onConflict }) => {
    const { row = state.snapshot, table = state.snapshot } = baselines ?? {};
    const since = Math.min(row, table);
    if (ensuredAt(state.active, newest.chain) > since || (writtenAt > table && !isByRow)) return true;
    const change = key !== null && writtenAt > since && hasChanged(state, newest, keyColumn, key, since);
    if (change === "suspected" && onConflict === "ignore") throw writeConflict(newest.key, key!);
    return change !== false;
  });
}

function hasChanged(
  state: TransactionState,
  newest: Version<Value>,
  keyColumn: string,
  key: KeyValue,
  since: number,
): boolean | "suspected" {
  const seen = versionSeenAt(state, newest, since);
  const isWritten = ({ value, rowCommits }: Version<Value>) =>
    isTableBy(value, keyColumn)
      ? value.log.newestAfter(key, since) !== undefined
      : (rowCommits?.writtenAt ?? 0) > since;
  if (isWritten(newest) || (seen !== undefined && isWritten(seen))) return true;
  // A read by another key column may have returned the row of a version in between.
  const isUncertain = state.rowReadTimes?.get(newest.key)?.hasSeveralKeyColumns === true;
  const isBetween = ({ timestamp }: Version<Value>) => timestamp > since && timestamp < newest.timestamp;
  if (isUncertain && versionsRead(state, newest.key).some(isBetween)) return true;
  if (!hasSameRow(seen?.value, newest, keyColumn, key)) return true;
  const isSuspected = (value?: Value) => isTableBy(value, keyColumn) && value.suspectsWrite(key, since);
  return isSuspected(newest.value) || isSuspected(seen?.value) ? "suspected" : false;
}

/** The version of a read at this timestamp. Undefined for a scan that has found no such key. */
function versionSeenAt(
  state: TransactionState,
  newest: Version<Value>,
  at: number,
): Version<Value> | undefined {
  if (newest.timestamp <= at) return newest;
  if (!state.active.isReadCommitted) return state.visible(newest.key);
  return versionsRead(state, newest.key).findLast(
    ({ timestamp, overwrittenAt }) => timestamp <= at && at < overwrittenAt,
  );
}

interface ReadVersions {
  readonly byKey: Map<string, Version<Value>[]>;
  /** How far `byKey` covers the reads of keys, and those of rows. */
  count: number;
  rowReads: RowReads | undefined;
}

const readVersions = new WeakMap<TransactionState, ReadVersions>();

function versionsRead(state: TransactionState, key: string): readonly Version<Value>[] {
  const { reads, rowReads } = state.active;
  const known: ReadVersions = readVersions.get(state) ?? { byKey: new Map(), count: 0, rowReads: undefined };
  const added = reads?.versions.slice(known.count) ?? [];
  known.count += added.length;
  for (let each = rowReads; each !== known.rowReads; each = each!.next)
    added.push(each!.version as Version<Value>);
  known.rowReads = rowReads;
  for (const version of added) {
    const versions = known.byKey.get(version.key) ?? [];
    if (versions.at(-1) !== version) versions.push(version);
    known.byKey.set(version.key, versions);
  }
  readVersions.set(state, known);
  return known.byKey.get(key) ?? [];
}

/** The key column that a value lacks, or has duplicates in. Finding that again would read all its rows. */
const unusableKeys = new WeakMap<Value, string>();

function hasSameRow(
  old: Value | undefined,
  newest: Version<Value>,
  keyColumn: string,
  key: KeyValue,
): boolean {
  const [before, after] = [old, newest.value].map(
    (value) => value && cellsIn(value, newest.key, keyColumn, key),
  );
  if (before === "unknown" || after === "unknown") return false;
  if (before === undefined || after === undefined) return before === after;
  return (
    sameSchema(old!.schema, newest.value!.schema) && before.every((cell, i) => isSameCell(cell, after[i]!))
  );
}

function cellsIn(
  value: Value,
  name: string,
  keyColumn: string,
  key: KeyValue,
): CellRow | "unknown" | undefined {
  if (unusableKeys.get(value) === keyColumn) return "unknown";
  try {
    const table = tableBy(value, keyColumn, name, NEWEST);
    const found = table.rowAt(key, NEWEST);
    return found === undefined ? undefined : cellsOf(table, found);
  } catch (error) {
    if (!isKhonsuError(error)) throw error;
    unusableKeys.set(value, keyColumn);
    return "unknown";
  }
}
