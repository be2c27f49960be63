/**
 * Locks for the unique values that a row change adds and removes (TB-6). Prepared transactions then have no
 * such value in common, so they can be applied in any order without a violation (TX-40).
 */
import { indexNamesOf } from "@khonsu/core/isolation";
import { conformRows, uniqueValuesOf } from "@khonsu/core/tables";
import type { Rows } from "@khonsu/core/values";
import type { RowsOperation } from "../row-conflicts.ts";
import { changedRows, keysOfChange } from "../rows-change.ts";
import type { ShardValue } from "../shard-value.ts";

/** @throws KhonsuError if rows do not match the table */
export function uniqueLocks(value: ShardValue, key: string, { keyColumn, steps }: RowsOperation): string[] {
  if (value.definition === undefined) return [];
  const table = value.decode() as Rows;
  if (!table.declaration!.indexes.some(({ unique }) => unique)) return [];
  return steps.flatMap((step) => {
    const rows =
      step.put && conformRows(table, changedRows(step.put), keyColumn, key, true, () => step.isNew === true);
    const values = uniqueValuesOf(
      table,
      keysOfChange({ ...step, keyColumn }),
      rows === undefined ? [] : [rows],
      key,
    );
    return values.map((name) => indexNamesOf(key) + name);
  });
}
