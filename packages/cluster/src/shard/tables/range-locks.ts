/**
 * Whether a row change affects an index range that another transaction has read (TB-8). A prepared writer
 * locks its rows and the definition, so the result is the same at every time until its decision.
 */
import { isKhonsuError } from "@khonsu/core";
import { decodeQuery, hasAddedRowInRange, hasRowInRange } from "@khonsu/core/tables";
import type { Rows } from "@khonsu/core/values";
import type { RowsOperation } from "../row-conflicts.ts";
import { keysOfChange } from "../rows-change.ts";
import type { ShardValue } from "../shard-value.ts";
import { completedRows } from "./unique-locks.ts";

/** @param value a declared table, whose key is that of the operation */
export function affectsRange(
  value: ShardValue,
  key: string,
  operation: RowsOperation,
  query: string,
): boolean {
  const { keyColumn, steps } = operation;
  const table = value.decode() as Rows;
  try {
    const range = decodeQuery(query);
    return steps.some((step) => {
      if (hasRowInRange(table, keysOfChange({ ...step, keyColumn }), range, key)) return true;
      const rows = completedRows(table, key, keyColumn, step);
      return rows !== undefined && hasAddedRowInRange(table, rows, range, key);
    });
  } catch (error) {
    // A conflict may drop the rows that do not match the table, and keep the others.
    if (isKhonsuError(error)) return true;
    throw error;
  }
}
