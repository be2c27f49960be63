/**
 * The effects of a commit: its writes after validation, in a form that every replica applies without a
 * conflict policy. An effect is a write entry whose operation alone determines its result.
 */
import { anyRowOf, nameOfRow } from "../isolation/row-names.ts";
import { WriteEntry } from "../isolation/write-set.ts";
import { applyOperation } from "../isolation/write-validation.ts";
import { keepDefinitionsAndTouch } from "../row-api/index-names.ts";
import { RowsOperation } from "../row-api/rows-operation.ts";
import { DEFAULT_POLICY } from "../store/options.ts";
import { Rows } from "../table/rows.ts";
import { toBatch } from "../table/stored-value.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { appendKeyColumn } from "../transaction/conflict-resolution.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import type { Manager } from "../transaction/transaction-state.ts";

const TOUCH = { kind: "touch", isDeletion: false } as const;

export function effectOf(key: string, operation: Entry["operation"]): Entry {
  const effect: Entry = new WriteEntry(key, operation, undefined, DEFAULT_POLICY);
  // The value of a put already has the definition that the key gets.
  effect.ownsDefinition = true;
  return effect;
}

/** The effects of validated writes, with their results. */
export function effectsOf(entries: readonly Entry[]): Entry[] {
  const effects: Entry[] = [];
  for (const entry of entries) {
    const { key, operation, base, result, replaced, isDerived, isDropped, isIgnored } = entry;
    if (isIgnored) continue;
    if (operation instanceof RowsOperation && operation.effective().every((row) => row.isIgnored)) continue;
    const effect = effectOf(key, resolvedOperation(entry));
    effect.base = base;
    effect.result = result;
    effect.replaced = replaced;
    effect.isDerived = isDerived;
    effect.isDropped = isDropped;
    effects.push(effect);
  }
  return effects;
}

function resolvedOperation(entry: Entry): Entry["operation"] {
  const { key, operation, base, result, isDerived } = entry;
  if (operation.kind === "ensure") return operation;
  if (!isDerived) return result === undefined ? { kind: "delete" } : { kind: "put", value: result };
  if (operation.kind !== "put") return operation;
  const keyColumn = appendKeyColumn(entry, base, operation.value);
  return MergeOperation.ofSteps(key, [{ rows: toBatch(operation.value), keyColumn }]);
}

/** Computes the results of effects from the newest versions. */
export function evaluate(effects: readonly Entry[], { store }: Manager): readonly Entry[] {
  for (let i = 0; i < effects.length; i++) {
    const effect = effects[i]!;
    effect.replaced = store.find(effect.key);
    effect.base = effect.replaced?.value;
    applyOperation(effect);
  }
  return effects;
}

/** The conflict keys that evaluated effects write or protect (RW-3, RW-5, TB-8). */
export function namesTouchedBy(effects: readonly Entry[]): readonly Entry[] {
  const names: Entry[] = [];
  for (const effect of effects) {
    const { key, operation, base } = effect;
    if (operation instanceof RowsOperation) {
      for (const row of operation.effective()) {
        if (row.key !== null && !row.isIgnored) names.push(effectOf(nameOfRow(key, row.key), TOUCH));
      }
    } else if (base instanceof Rows) {
      const isProtection = operation.kind === "ensure";
      const any = effectOf(anyRowOf(key), isProtection ? operation : { kind: "touch any", whole: effect });
      any.isDropped = isProtection;
      names.push(any);
    }
  }
  const hasIndexes = effects.some(({ base }) => base instanceof Rows && base.declaration !== undefined);
  return hasIndexes ? names.concat(keepDefinitionsAndTouch([...effects, ...names])) : names;
}
