/**
 * Turns the writes of a commit into mutations for the storage. If rows were only added, or changed by key,
 * the mutation has just those rows.
 */

import { Rows } from "../table/rows.ts";
import { chunksAddedTo, chunksOf, placesSince, type StoredValue } from "../table/stored-value.ts";
import type { Entry } from "../transaction/conflict-resolution.ts";
import type { Mutation, RowsMutation } from "./storage.ts";

/** @param takesRows whether the storage takes mutations of kind `rows` */
export function mutationsOf(entries: readonly Entry[], takesRows: boolean): (Mutation | RowsMutation)[] {
  const mutations: (Mutation | RowsMutation)[] = [];
  for (const { key, base, result, isDropped, isDerived } of entries) {
    if (isDropped) continue;
    if (result === undefined) mutations.push({ kind: "delete", key });
    else mutations.push(mutationOf(key, isDerived ? base : undefined, result, takesRows));
  }
  return mutations;
}

/** @param base the value from which `result` was computed */
function mutationOf(
  key: string,
  base: StoredValue | undefined,
  result: StoredValue,
  takesRows: boolean,
): Mutation | RowsMutation {
  if (takesRows && result instanceof Rows) {
    return { kind: "rows", key, changes: base && placesSince(base, result), table: result };
  }
  const added = base && chunksAddedTo(base, result);
  if (added === undefined) return { kind: "put", key, chunks: chunksOf(result) };
  // Where no row is new, the storage still learns of the commit that wrote the key.
  const chunks = added.length > 0 ? added : [chunksOf(result)[0]!.slice(0, 0)];
  return { kind: "append", key, chunks };
}
