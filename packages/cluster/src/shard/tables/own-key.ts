/** Chooses the key column of a write that names none (TX-44). */
import { isSameKeyName, ownKeyOf } from "@khonsu/core/tables";
import type { Write } from "../transaction.ts";
import type { Versions } from "../versions.ts";

/**
 * A row-level write with the key column that applies, so that its conflicts, locks and changes name the same
 * rows. The result stays the same while the write is prepared, because a change of the key locks the table.
 */
export function withOwnKey(write: Write, versions: Versions): Write {
  const { key, operation } = write;
  if (operation.kind !== "rows" || operation.isDefaultKey !== true) return write;
  const keyColumn = ownKeyOf(versions.newest(key)?.value);
  // A change of other rows can give an inferred key its plain name, without locking the table.
  if (keyColumn === undefined || isSameKeyName(keyColumn, operation.keyColumn)) return write;
  return { ...write, operation: { ...operation, keyColumn } };
}
