/**
 * The effects of a commit: its writes after validation, in a form that every replica applies without a
 * conflict policy. An effect is a write entry whose operation alone determines its result.
 */
import type { TableWrite } from "../engine/table-write.ts";
import type { Value } from "../engine/value.ts";
import { type Outcome, WriteEntry } from "../isolation/write-set.ts";
import { applyOperation } from "../isolation/write-validation.ts";
import { DEFAULT_POLICY } from "../store/options.ts";
import { BufferedRows } from "../transaction/buffered-rows.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import type { Manager } from "../transaction/transaction-state.ts";

/** A change record from another replica. Its table has the same row ids on all replicas (TH-13). */
export class LoggedChanges {
  readonly kind = "merge";
  readonly #record: TableWrite;

  constructor(record: TableWrite) {
    this.#record = record;
  }

  applyTo(outcome: Outcome<Value>): void {
    outcome.result = outcome.base;
    outcome.rows = this.#record;
    outcome.isDropped = !this.#record.hasEffect;
  }
}

export function effectOf(key: string, operation: Entry["operation"]): Entry {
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
  return operation instanceof BufferedRows ? new MergeOperation(key, operation.buffer) : operation;
}

/** Computes the results of effects from the newest versions. */
export function evaluate(effects: readonly Entry[], manager: Manager): readonly Entry[] {
  for (let i = 0; i < effects.length; i++) {
    const effect = effects[i]!;
    effect.replaced = manager.findTable(effect.key);
    effect.base = effect.replaced?.value;
    applyOperation(effect, effect.operation);
  }
  return effects;
}
