/**
 * The results of large writes, computed in steps before their entry is applied (TB-13). Certification runs
 * the same steps at once if it finds no result, so a result changes no outcome (TX-41).
 */
import { finish, type Steps } from "@khonsu/core/tables";
import type { Rows } from "@khonsu/core/values";
import { RowError } from "../row-error.ts";
import type { MergeStep, ShardTransaction, Write } from "../transaction.ts";
import type { ShardValue } from "../values/shard-value.ts";
import type { Versions } from "../versions.ts";

type Result = ShardValue | undefined;

/** Smaller rows are checked and indexed in a few milliseconds. */
export const LARGE_BYTES: number = 2 ** 17;

const results = new WeakMap<Write, { readonly base: Result; readonly result: Result | RowError }>();

/** Whether the transaction may build an index or add many rows to one. It decodes no rows. */
export function isExpensive({ uploads, writes }: ShardTransaction, versions: Versions): boolean {
  if (uploads !== undefined) return true;
  for (const { definition, key, operation } of writes) {
    const isDeclared = () => (definition ?? versions.newest(key)?.value?.definition ?? "") !== "";
    if (operation.kind === "put" && operation.value.length >= LARGE_BYTES && isDeclared()) return true;
    if (operation.kind !== "merge") continue;
    for (const { change, rows } of operation.steps) {
      if (change !== undefined || (rows.length >= LARGE_BYTES && isDeclared())) return true;
    }
  }
  return false;
}

/** @returns false if the write will be refused */
export function* precomputing(write: Write, base: Result, steps: Steps<Result>): Steps<boolean> {
  try {
    results.set(write, { base, result: yield* steps });
    return true;
  } catch (error) {
    if (!(error instanceof RowError)) throw error;
    results.set(write, { base, result: error });
    return false;
  }
}

/** The precomputed result of the write, or else that of `steps`. @throws RowError */
export function resultOf(write: Write, base: Result, steps: Steps<Result>): Result {
  const known = results.get(write);
  if (known === undefined) return finish(steps);
  results.delete(write);
  if (known.base !== base) return finish(steps);
  if (known.result instanceof RowError) throw known.result;
  return known.result;
}

const offered = new WeakMap<MergeStep, Rows>();

/** TB-15: `table` is the result of these changes of the definition on an earlier version. */
export function offerIndexes(steps: readonly MergeStep[], table: Rows): void {
  for (const step of steps) offered.set(step, table);
}

/** Gives the result of a change of the definition the indexes that were built for it. */
export function* takingIndexes(step: MergeStep, table: Rows): Steps<void> {
  const earlier = offered.get(step);
  offered.delete(step);
  if (earlier !== undefined) yield* table.adoptingIndexesOf(earlier);
}
