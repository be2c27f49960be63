/**
 * Locks for the unique values that a row change adds and removes (TB-6). Prepared transactions then have no
 * such value in common, so they can be applied in any order without a violation (TX-40).
 */
import { indexNamesOf } from "@khonsu/core/isolation";
import { uniqueValuesOf } from "../../values/change-effects.ts";
import type { AddedRows, Rows } from "../../values/rows.ts";
import { checkKeyColumn, conformRows } from "../../values/table-writes.ts";
import type { RowsOperation } from "../row-conflicts.ts";
import { keysOfChange, listOf } from "../rows-change.ts";
import type { RowsStep } from "../transaction.ts";
import type { ShardValue } from "../values/shard-value.ts";

/** @throws KhonsuError if rows do not match the table */
export function uniqueLocks(
  value: ShardValue,
  key: string,
  { keyColumn, steps }: RowsOperation,
  takesDefaults: boolean,
): string[] {
  if (value.definition === undefined) return [];
  const table = value.decode() as Rows;
  if (!table.declaration!.indexes.some(({ unique }) => unique)) return [];
  return steps.flatMap((step) => {
    const rows = completedRows(table, key, keyColumn, step, takesDefaults);
    const values = uniqueValuesOf(
      table,
      keysOfChange({ ...step, keyColumn }),
      rows === undefined ? [] : [rows],
      key,
    );
    return values.map((name) => indexNamesOf(key) + name);
  });
}

/** The rows that a step puts, with all columns of the table. @throws KhonsuError if they do not match it */
export function completedRows(
  table: Rows,
  key: string,
  keyColumn: string,
  { isNew, put }: RowsStep,
  takesDefaults: boolean,
): AddedRows | undefined {
  if (put === undefined) return undefined;
  const list = listOf(put);
  checkKeyColumn(table, keyColumn, key);
  if (list.changes !== undefined && list.fits(table.schema)) return list.rows ?? table.completed(list, key);
  return conformRows(table, list.batch, keyColumn, key, true, () => isNew === true, takesDefaults);
}
