/**
 * What a transaction will write to one key, before the committed value is known. Its steps are those of the
 * embedded store. An intent is replaced and never mutated, except that its last `ClientRows` grow.
 */

import { type AddedRows, isAddition, MergeOperation, ROW_WRITES_MAX } from "@khonsu/core/internal";
import { emptyBatchOf, isSameKeyName, type TableChange } from "@khonsu/core/tables";
import type { ConflictPolicy } from "@khonsu/core/transactions";
import type { VersionIdentity } from "../shard/transaction.ts";
import { ClientRows } from "../values/client-rows.ts";
import { applySteps } from "../values/own-writes.ts";
import type { StoredValue } from "../values/stored-value.ts";
import type { Basis } from "./read-log.ts";
import type { SentRows } from "./uploads/row-sender.ts";

export type MergeStep =
  AddedRows | ClientRows | { readonly change: TableChange; readonly keyColumn?: undefined };

export type Intent =
  | {
      readonly kind: "put";
      readonly value: StoredValue;
      /** One step, which changes single rows of the value. */
      readonly rows?: MergeOperation;
      /** The rows that were merged into the former value, so that a running statement can ignore others. */
      readonly added?: MergeOperation["added"];
    }
  | { readonly kind: "delete" }
  | { readonly kind: "ensure" }
  | MergeOperation;

export interface WriteIntent {
  readonly key: string;
  readonly intent: Intent;
  readonly policy: ConflictPolicy;
  /** The version that the key must have at the commit. */
  readonly expected: VersionIdentity | undefined;
  /**
   * Under read committed, for a write that replaces rows: the version of the key that had been read when it
   * was written. Later reads do not change this basis.
   */
  readonly basis: Basis | undefined;
  isReadBack: boolean;
  /** Whether the transaction has dropped or changed the definition, so that a put replaces it. */
  readonly ownsDefinition?: boolean;
  /** Whether that definition is a change of the committed one, and so depends on it. */
  readonly inheritsDefinition?: boolean;
  /** Whether the transaction has called `ensure`, so that even changes of rows conflict as a whole. */
  isEnsured?: boolean;
  /** Rows that are already stored in the shard. The put, or the last step, has only their columns. */
  readonly uploaded?: SentRows;
}

/** Whether the intent does not depend on the committed value. */
export function replacesValue(
  intent: Intent | undefined,
): intent is Extract<Intent, { kind: "put" | "delete" }> {
  return intent?.kind === "put" || intent?.kind === "delete";
}

/** The steps that apply to the committed value. */
export function mergeOf(intent: Intent | undefined): MergeOperation | undefined {
  return intent?.kind === "merge" ? intent : undefined;
}

export function stepsOf(intent: Intent | undefined): readonly MergeStep[] {
  return (mergeOf(intent)?.steps ?? []) as MergeStep[];
}

/** @param steps at least one */
export function intentOf(key: string, steps: readonly MergeStep[]): MergeOperation {
  return steps.reduce<MergeOperation | undefined>(
    (last, step) => new MergeOperation(key, step, last),
    undefined,
  )!;
}

/** The changes of single rows, if the intent consists of nothing else. */
export function onlyRowsOf(intent: Intent | undefined): ClientRows | undefined {
  return mergeOf(intent)?.onlyRows as ClientRows | undefined;
}

/** The changes of single rows that end the intent, if they are by this key. */
export function lastRowsOf(intent: Intent | undefined, keyColumn: string): ClientRows | undefined {
  const last = (intent?.kind === "put" ? intent.rows : mergeOf(intent))?.step;
  return last instanceof ClientRows && isSameKeyName(last.keyColumn, keyColumn) ? last : undefined;
}

/** Whether the intent changes nothing but single rows by this key. */
export function isByRow(intent: Intent | undefined, keyColumn: string): boolean {
  return (
    intent === undefined ||
    intent.kind === "ensure" ||
    isSameKeyName(onlyRowsOf(intent)?.keyColumn, keyColumn)
  );
}

/** The intent that ends with `rows`. @param isReplacing whether they take the position of `lastRowsOf` */
export function withLastRows(
  former: Intent | undefined,
  rows: ClientRows,
  isReplacing: boolean,
  key: string,
): Intent {
  if (!replacesValue(former))
    return new MergeOperation(key, rows, isReplacing ? mergeOf(former)!.previous : mergeOf(former));
  const value = isReplacing && former.kind === "put" ? former.value : applyIntent(former, undefined);
  return { kind: "put", value: value ?? emptyBatchOf(rows.schema), rows: new MergeOperation(key, rows) };
}

/** A transaction that reads many rows back needs the same copy of each step, whose result is cached. */
const copies = new WeakMap<MergeOperation, MergeOperation>();

/** The steps as they are now, for a read that finishes after later writes or a rollback. */
export function frozen(intent: MergeOperation, key: string): MergeOperation {
  const path: MergeOperation[] = [];
  for (let each: MergeOperation | undefined = intent; each !== undefined; each = each.previous)
    path.push(each);
  let last: MergeOperation | undefined;
  for (const each of path.reverse()) {
    const step = each.step instanceof ClientRows ? each.step.copyFor(each.step.table) : each.step;
    const known = copies.get(each) ?? each;
    last = known.step === step && known.previous === last ? known : new MergeOperation(key, step, last);
    if (last !== known) copies.set(each, last);
  }
  return last!;
}

/** The value of the key for this transaction, given the committed one. */
export function applyIntent(
  intent: Intent | undefined,
  base: StoredValue | undefined,
): StoredValue | undefined {
  if (intent?.kind === "put") return (intent.rows && applySteps(intent.rows, intent.value)) ?? intent.value;
  if (intent?.kind === "merge") return applySteps(intent, base);
  return intent?.kind === "delete" ? undefined : base;
}

/** Whether the intent may replace or delete committed rows. Appends and `ensure` do not. */
export function replacesRows(intent: Intent): boolean {
  return replacesValue(intent) || mergeOf(intent)?.replacesRows === true;
}

/**
 * The only step of a write whose rows conflict separately; otherwise undefined. A resolver function applies
 * to the whole table, and so does an expected version. Many rows cost less as a whole.
 */
export function rowStepOf({
  expected,
  intent,
  policy,
  uploaded,
}: WriteIntent): AddedRows | ClientRows | undefined {
  if (intent.kind !== "merge" || intent.previous !== undefined) return undefined;
  if (uploaded !== undefined || expected !== undefined || typeof policy.onConflict === "function")
    return undefined;
  const { step } = intent;
  if (step instanceof ClientRows) return step;
  return isAddition(step) && step.keyColumn !== undefined && step.rows.numRows <= ROW_WRITES_MAX
    ? step
    : undefined;
}
