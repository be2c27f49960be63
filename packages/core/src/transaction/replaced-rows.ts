/**
 * Finds the conflicts of single rows where no undo log has them, because the key has got another version: the
 * first change of a row makes a table of a plain value (RW-9). A row then conflicts if its cells differ.
 */
import type { KeyValue } from "../arrow/key-value.ts";
import { sameSchema } from "../arrow/same-schema.ts";
import { isSameCell } from "../engine/cells/cell.ts";
import type { Baselines, PendingRow, RowBuffer } from "../engine/row-buffer.ts";
import { isTableBy, Table } from "../engine/table.ts";
import { cellsOf } from "../engine/table-reader.ts";
import { NEWEST, tableBy, type Value } from "../engine/value.ts";
import { isKhonsuError } from "../errors.ts";
import type { Version } from "../isolation/version-chain.ts";
import { ensuredAt } from "../isolation/write-set.ts";
import { readTimesOf } from "./baselines.ts";
import type { TransactionState } from "./transaction-state.ts";

/** Under read committed, moves the baselines of a row past the versions that have not changed it. */
export function pastReplacements(
  state: TransactionState,
  newest: Version<Value>,
  keyColumn: string,
  key: KeyValue | null,
  baselines: Baselines,
): Baselines {
  const { row, table } = baselines;
  const { timestamp } = newest;
  const since = Math.min(row, table);
  // A table that was replaced after its last read conflicts with all rows (RW-4).
  if (timestamp <= since || versionsSeen(state, newest, table).some(({ value }) => value instanceof Table))
    return baselines;
  if (key !== null && hasChanged(state, newest, keyColumn, key, since)) return baselines;
  return { row: Math.max(row, timestamp), table: Math.max(table, timestamp) };
}

/** At the commit, the rows that conflict in a buffer that has written the whole key. */
export function conflictingRows(state: TransactionState, buffer: RowBuffer): PendingRow[] {
  const { rows, keyColumn } = buffer;
  const newest = state.host.manager.store.find(buffer.table.name)!;
  const writtenAt = newest.rowCommits?.writtenAt ?? newest.timestamp;
  // Cells do not show a write of equal ones, so they decide only where the policies ask for single rows.
  const isByRow = isTableBy(newest.value, keyColumn) && rows.some(({ onConflict }) => onConflict !== "fail");
  return rows.filter(({ key, baselines }) => {
    const { row = state.snapshot, table = state.snapshot } = baselines ?? {};
    const since = Math.min(row, table);
    if (ensuredAt(state.active, newest.chain) > since || (writtenAt > table && !isByRow)) return true;
    return key !== null && writtenAt > since && hasChanged(state, newest, keyColumn, key, since);
  });
}

function hasChanged(
  state: TransactionState,
  newest: Version<Value>,
  keyColumn: string,
  key: KeyValue,
  since: number,
): boolean {
  const seen = versionsSeen(state, newest, since);
  const isWritten = ({ value, rowCommits }: Version<Value>) =>
    isTableBy(value, keyColumn)
      ? value.log.newestAfter(key, since) !== undefined
      : (rowCommits?.writtenAt ?? 0) > since;
  if (isWritten(newest) || seen.some(isWritten)) return true;
  const values = seen.map(({ value }) => value);
  // A scan records no version of a key that is absent.
  if ([...seen, newest].every(({ timestamp }) => timestamp > since)) values.push(undefined);
  return !values.every((value) => hasSameRow(value, newest, keyColumn, key));
}

/** The versions before `newest` that the transaction has seen, and that were replaced after a timestamp. */
function versionsSeen(state: TransactionState, newest: Version<Value>, since: number): Version<Value>[] {
  const { active } = state;
  const times = readTimesOf(state, newest.key);
  if (times.replaced?.newest !== newest) {
    const read = new Set([state.visible(newest.key)!, ...(active.reads?.versions ?? [])]);
    for (let each = active.rowReads; each !== undefined; each = each.next)
      read.add(each.version as Version<Value>);
    times.replaced = { newest, versions: [...read].filter(({ key }) => key === newest.key) };
  }
  return times.replaced.versions.filter(({ overwrittenAt }) => overwrittenAt > since);
}

function hasSameRow(
  old: Value | undefined,
  newest: Version<Value>,
  keyColumn: string,
  key: KeyValue,
): boolean {
  const cellsIn = (value: Value | undefined) => {
    const table = value && tableBy(value, keyColumn, newest.key, NEWEST);
    const found = table?.rowAt(key, NEWEST);
    return found === undefined ? undefined : cellsOf(table!, found);
  };
  try {
    const [before, after] = [cellsIn(old), cellsIn(newest.value)];
    if (before === undefined || after === undefined) return before === after;
    return (
      sameSchema(old!.schema, newest.value!.schema) && before.every((cell, i) => isSameCell(cell, after[i]!))
    );
  } catch (error) {
    // One of the values lacks the key column, or has duplicates in it.
    if (isKhonsuError(error)) return false;
    throw error;
  }
}
