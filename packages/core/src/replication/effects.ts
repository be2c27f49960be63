/**
 * The effects of a commit: its writes after validation, in a form that every replica applies without a
 * conflict policy. An effect is a write entry whose operation alone determines its result.
 */
import type { TableWrite } from "../engine/table-write.ts";
import type { Value } from "../engine/value.ts";
import type { Version } from "../isolation/version-chain.ts";
import { WriteEntry } from "../isolation/write-set.ts";
import { applyOperation } from "../isolation/write-validation.ts";
import { BufferedRows } from "../transaction/buffered-rows.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import { DEFAULT_POLICY } from "../transaction/options.ts";
import type { Manager } from "../transaction/transaction-state.ts";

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
  if (entries.every(changesInPlace)) return entries;
  return entries.flatMap((entry) => {
    if (changesInPlace(entry)) return [entry];
    const operation = resolvedOperation(entry);
    if (operation === undefined) return [];
    const { base, result, replaced, isDerived, isDropped } = entry;
    return [Object.assign(effectOf(entry.key, operation), { base, result, replaced, isDerived, isDropped })];
  });
}

function changesInPlace({ rows }: Entry): boolean {
  return rows !== undefined;
}

/** Undefined if the write has no effect. */
function resolvedOperation(entry: Entry): Entry["operation"] | undefined {
  const { key, result, isDerived, isDropped, isIgnored, resolution: operation = entry.operation } = entry;
  if (isDropped) return isIgnored || operation.kind === "merge" ? undefined : { kind: "ensure" };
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
