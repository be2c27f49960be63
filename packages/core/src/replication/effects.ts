/**
 * The effects of a commit: its writes after validation, in a form that every replica applies without a
 * conflict policy. An effect is a write entry whose operation alone determines its result.
 */
import type { TableWrite } from "../engine/row-buffer.ts";
import type { Table } from "../engine/table.ts";
import type { TableReads } from "../engine/table-reads.ts";
import type { Value } from "../engine/value.ts";
import type { Version } from "../isolation/version-chain.ts";
import { applyOperation, protectsKey, WriteEntry } from "../isolation/write-set.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import { DEFAULT_POLICY } from "../transaction/options.ts";
import { BufferedRows, type Manager, type TransactionState } from "../transaction/transaction-state.ts";
import { ENSURE } from "../transaction/writes.ts";

/** Beyond this many reads, an undo record costs less than comparing its row with them. */
const COMPARED_READS_MAX = 64;

/** The operation of an effect that has its outcome already. */
const EVALUATED: Entry["operation"] = { kind: "merge", applyTo: () => {} };

/**
 * The effect of a change record from another replica, where its table has the same row ids (TH-13).
 *
 * @param version the newest one, which points to the table
 */
export function effectOfRecord(version: Version<Value>, record: TableWrite): Entry {
  const effect: Entry = new WriteEntry(version.key, EVALUATED, undefined, DEFAULT_POLICY);
  effect.replaced = version;
  effect.base = effect.result = record.table;
  effect.rows = record;
  effect.isDropped = !record.hasEffect;
  return effect;
}

function effectOf(key: string, operation: Entry["operation"]): Entry {
  const effect: Entry = new WriteEntry(key, operation, undefined, DEFAULT_POLICY);
  // The value of a put already has the definition that the key gets.
  effect.ownsDefinition = true;
  return effect;
}

/** The effects of validated writes, with their results. A change of a table in place is its own effect. */
export function effectsOf(entries: readonly Entry[]): readonly Entry[] {
  if (entries.every(isOnlyRecord)) return entries;
  return entries.flatMap((entry) => {
    if (isOnlyRecord(entry)) return [entry];
    if (entry.rows !== undefined)
      return [entry, Object.assign(effectOf(entry.key, ENSURE), { isDropped: true })];
    const operation = resolvedOperation(entry);
    if (operation === undefined) return [];
    const { base, result, replaced, isDerived, isDropped } = entry;
    return [Object.assign(effectOf(entry.key, operation), { base, result, replaced, isDerived, isDropped })];
  });
}

/** The change record of each effect that has one. Certifying again replaces them in the entries. */
type Records = readonly (TableWrite | undefined)[];

export function recordsOf(effects: readonly Entry[]): Records {
  return effects.map(({ rows }) => rows as TableWrite | undefined);
}

/** Whether certifying again has given nothing but the earlier records, so that their bytes still hold. */
export function repeatRecords(
  effects: readonly Entry[],
  earlier: Records,
  { active }: TransactionState,
): boolean {
  for (let i = 0; i < effects.length; i++) {
    const [record, before] = [effects[i]!.rows as TableWrite | undefined, earlier[i]];
    if (record === undefined || before === undefined || !record.repeats(before, active.snapshotAt))
      return false;
  }
  return effects.length === earlier.length;
}

/** Whether all effects are records that commits to other rows cannot invalidate (TH-16). */
export function holdAfterOtherRows(effects: readonly Entry[], addedRows = 0, addedSize = 0): boolean {
  for (let i = 0; i < effects.length; i++)
    if ((effects[i]!.rows as TableWrite | undefined)?.holdsAfterOtherRows(addedRows, addedSize) !== true)
      return false;
  return true;
}

/** Like `holdAfterOtherRows`, for the state after other effects, which are all records (TH-17). */
export function holdAfterRecords(effects: readonly Entry[], others: readonly Entry[]): boolean {
  let addedRows = 0;
  let addedSize = 0;
  for (let i = 0; i < others.length; i++) {
    const { table, keyColumn, changes, size } = others[i]!.rows as TableWrite;
    if (keyColumn !== table.keyColumn) return false;
    addedRows += changes.length;
    addedSize += size;
  }
  return holdAfterOtherRows(effects, addedRows, addedSize);
}

/** False only if the effects change rows that a transaction has neither read nor written (TH-15). */
export function mayConflict(state: TransactionState, effects: readonly Entry[]): boolean {
  if (state.hasWholeWrites || state.rules !== undefined) return true;
  for (let i = 0; i < effects.length; i++) {
    const record = effects[i]!.rows as TableWrite | undefined;
    if (record === undefined) return true;
    const { table, changes } = record;
    const buffer = state.entry(effects[i]!.key)?.operation;
    if (buffer !== undefined && !(buffer instanceof BufferedRows)) return true;
    const reads = comparedReads(state.active.rowReads as TableReads | undefined, table);
    if (reads === "any") return true;
    for (let j = 0; j < changes.length; j++) {
      const { rowId, cells } = changes[j]!;
      const { primary } = table;
      const key = rowId >= 0 ? primary.rowKeyAt(rowId) : (changes[j]!.key ?? primary.layout.rowKeyOf(cells!));
      if (key === null || buffer?.find(key) !== undefined || reads?.hasRow(rowId, key) === true) return true;
    }
  }
  return false;
}

/** The reads of a table, if they are a few rows by key. "any" stands for all other reads of it. */
function comparedReads(first: TableReads | undefined, table: Table): TableReads | undefined | "any" {
  let found: TableReads | undefined;
  let compared = 0;
  for (let reads = first; reads !== undefined; reads = reads.next as TableReads | undefined) {
    compared += reads.size;
    if (compared > COMPARED_READS_MAX) return "any";
    if (reads.table !== table) continue;
    if (reads.hasAllRows || reads.hasCount || reads.ranges.length > 0 || found !== undefined) return "any";
    found = reads;
  }
  return found;
}

function isOnlyRecord({ rows, isEnsured }: Entry): boolean {
  return rows !== undefined && !isEnsured;
}

/** Undefined if the write has no effect. */
function resolvedOperation(entry: Entry): Entry["operation"] | undefined {
  const { key, result, isDerived, isDropped, resolution: operation = entry.operation } = entry;
  if (isDropped) return protectsKey(entry) ? ENSURE : undefined;
  if (!isDerived) return result === undefined ? { kind: "delete" } : { kind: "put", value: result };
  return operation instanceof BufferedRows ? new MergeOperation(key, operation) : operation;
}

/** The effect of an operation on the newest version of a key. */
export function evaluate(key: string, operation: Entry["operation"], manager: Manager): Entry {
  const effect = effectOf(key, operation);
  effect.replaced = manager.findTable(key);
  effect.base = effect.replaced?.value;
  applyOperation(effect, operation);
  return effect;
}
