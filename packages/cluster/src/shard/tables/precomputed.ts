/**
 * The results of large writes, computed in steps before their entry is applied (TB-13). Certification runs
 * the same steps at once if it finds no result, so a result changes no outcome (TX-41).
 */
import type { Steps } from "@khonsu/core/tables";
import type { Rows } from "../../values/rows.ts";
import type { StoredValue } from "../../values/stored-value.ts";
import { RowError } from "../row-error.ts";
import type { MergeStep, RowsStep, Write } from "../transaction.ts";

/** Smaller rows are checked and indexed in a few milliseconds. */
export const LARGE_BYTES: number = 2 ** 17;

export function changesManyRows({ put, deleted }: Pick<RowsStep, "put" | "deleted">): boolean {
  // A key is a small part of its row.
  return (put?.length ?? 0) >= LARGE_BYTES || 4 * (deleted?.length ?? 0) >= LARGE_BYTES;
}

export function isLargeChange({ operation }: Write): boolean {
  return operation.kind === "rows" && operation.steps.some(changesManyRows);
}

/** By the write, or by its row changes. `base` is the value that they were applied to. */
const results = new WeakMap<object, { readonly base: unknown; readonly result: unknown }>();

/** @returns false if the write will be refused */
export function* precomputing(write: object, base: unknown, steps: Steps<unknown>): Steps<boolean> {
  try {
    results.set(write, { base, result: yield* steps });
    return true;
  } catch (error) {
    if (!(error instanceof RowError)) throw error;
    results.set(write, { base, result: error });
    return false;
  }
}

/**
 * The result of `precomputing`, if there is one for this base.
 *
 * @param isKept whether it will be needed again
 * @throws RowError
 */
export function precomputed<T>(write: object, base: unknown, isKept = false): T | undefined {
  const known = results.get(write);
  if (known === undefined) return undefined;
  if (!isKept) results.delete(write);
  if (known.base !== base) return undefined;
  if (known.result instanceof RowError) throw known.result;
  return known.result as T;
}

/** TB-15: a table with the indexes that a change of the definition needs, from an earlier version. */
export interface BuiltIndexes {
  table: Rows | undefined;
}

const offered = new WeakMap<MergeStep, { readonly earlier: Rows; readonly built: BuiltIndexes }>();

/** `built` follows the indexes to the table that takes them, in case that is never committed. */
export function offerIndexes(steps: readonly MergeStep[], built: BuiltIndexes): void {
  const earlier = built.table;
  if (earlier !== undefined) for (const step of steps) offered.set(step, { earlier, built });
}

/**
 * The result of a change of the definition, with the indexes that were built for it. A build has a copy of
 * the existing indexes too, so the log does not wait for another one.
 *
 * @param change returns `before` if nothing is missing
 */
export function* changingDefinition(
  step: MergeStep,
  before: StoredValue | undefined,
  change: (copiesIndexes: boolean) => Rows,
): Steps<Rows> {
  const offer = offered.get(step);
  offered.delete(step);
  const table = change(offer === undefined);
  if (offer === undefined || table === before) return table;
  offer.built.table = table;
  yield* table.adoptingIndexesOf(offer.earlier);
  // Copying an index that the build could not supply is faster than building it.
  if (!table.isIndexed) yield* table.adoptingIndexesOf(change(true));
  return table;
}
