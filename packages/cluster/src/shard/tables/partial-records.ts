/**
 * TX-66: a partial record has only the changed cells of its rows. A shard keeps it as it was sent, and
 * completes its rows only for those who need them.
 */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { batchOfProjected, isSameKeyName } from "@khonsu/core/tables";
import { RowList } from "../../values/row-list.ts";
import type { Rows } from "../../values/rows.ts";
import { wrapRowErrors } from "../row-error.ts";
import { listOf } from "../rows-change.ts";
import type { KeyOperation } from "../transaction.ts";
import type { ShardValue } from "../values/shard-value.ts";

type RowsOperation = Extract<KeyOperation, { kind: "rows" }>;

/**
 * Whether the operation has a partial record that the table cannot take as it is. Its client has then seen
 * another definition.
 *
 * @throws RowError if the record is corrupt
 */
export function hasUnfitRecord(base: ShardValue | undefined, operation: RowsOperation): boolean {
  const { columns, keyColumn, steps } = operation;
  if (!steps.some(({ deleted, put }) => isPartial(put) || isPartial(deleted))) return false;
  if (base?.definition === undefined || !isSameKeyName(base.keyColumn, keyColumn)) return true;
  const puts = steps.flatMap(({ put }) => put ?? []);
  const isPlain = steps.every(({ deleted, onConflict }) => onConflict === "fail" && !isPartial(deleted));
  if (!isPlain || puts.length > 1 || columns !== undefined) return true;
  const { schema } = base.decode();
  return wrapRowErrors(() => {
    const list = listOf(puts[0]!);
    return !list.fits(schema) || list.keys(keyColumn, "").includes(null);
  });
}

function isPartial(bytes: Uint8Array | undefined): boolean {
  return bytes !== undefined && RowList.isPartial(bytes);
}

/** The rows that a change puts, with all their cells. @param table right before or after the change */
export function wholeRows(put: Uint8Array, table: ShardValue): RecordBatch {
  const list = listOf(put);
  if (!list.isPartial) return list.batch;
  const rows = table.decode() as Rows;
  return batchOfProjected({ schema: rows.schema, rows: rows.completed(list, ""), sources: [] });
}
