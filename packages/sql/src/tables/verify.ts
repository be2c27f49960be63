/** Checks the unique values of a table before the commit does. */
import type { MaybePromise } from "@khonsu/core";
import { offeredInternalsOf } from "@khonsu/core/tables";
import type { Snapshot } from "./snapshot.ts";

/** Makes a duplicate in a new key or unique index fail the statement, unless the commit is part of that. */
export function verify({ tx, isImplicit }: Snapshot, key: string): MaybePromise<unknown> {
  if (isImplicit) return undefined;
  const table = offeredInternalsOf(tx).batchTable?.(key);
  return table === undefined ? tx.has(key) : table.verify();
}
