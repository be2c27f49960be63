/**
 * Turns the writes of a commit into mutations for the storage. If rows were only added, or changed by key,
 * the mutation has just those rows.
 */

import { declaredSchema, hasDictionaries } from "../arrow/index-types.ts";
import { Rows } from "../table/rows.ts";
import { chunksAddedTo, chunksOf, placesSince, type StoredValue, tableOver } from "../table/stored-value.ts";
import { definitionOf } from "../table-rules/table-writes.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import type { Mutation, RowsMutation } from "./storage.ts";

/** @param takesRows whether the storage supports mutations of kind `rows` */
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
  const stored = base !== undefined && keepsDictionaries(base, result, takesRows) ? base : undefined;
  if (takesRows && result instanceof Rows) {
    return { kind: "rows", key, changes: stored && placesSince(stored, result), table: result };
  }
  const added =
    stored && definitionOf(stored) === definitionOf(result) ? chunksAddedTo(stored, result) : undefined;
  if (added === undefined) {
    const chunks = chunksOf(result);
    const definition = result instanceof Rows ? result.definition : undefined;
    return definition === undefined ? { kind: "put", key, chunks } : { kind: "put", key, chunks, definition };
  }
  // Even if no row is new, the storage must record the commit that wrote the key.
  const chunks = added.length > 0 ? added : [chunksOf(result)[0]!.slice(0, 0)];
  return { kind: "append", key, chunks };
}

/** AV-24: all batches of a key have one schema, so a storage gets all rows when an index type changes. */
function keepsDictionaries(base: StoredValue, result: StoredValue, takesRows: boolean): boolean {
  if (!(result instanceof Rows) || !hasDictionaries(result.schema)) return true;
  // A `put` has the index types of a read, which a widened table knows only after reading all rows.
  if (!takesRows && declaredSchema(result.schema) !== result.schema) return false;
  if (base instanceof Rows && base.column !== result.column) return false;
  return result.hasDictionariesOf(tableOver(base, result.column));
}
