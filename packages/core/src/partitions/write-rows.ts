/** Writes the rows of a batch one by one, to an open key or to the partitions that they belong to. */
import type { RecordBatch } from "apache-arrow";
import type { TableAccess } from "../access/table-access.ts";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import { rowsOfBatch } from "../engine/batch-rows.ts";
import { PendingRow, type RowResolution, type Savepoints } from "../engine/row-buffer.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import { policyOfPartitions, SpreadTable } from "./spread-table.ts";

/** @internal */
export interface BatchChanges {
  readonly deleted: readonly KeyValue[];
  readonly puts: RecordBatch;
  /** Whether the rows may lack columns, which then keep their values. */
  readonly isPartial: boolean;
  readonly isInsert: (key: KeyValue | null) => boolean;
}

/**
 * Adds the changes to a transaction, row by row.
 *
 * @internal
 * @throws KhonsuError as `rowsOfBatch`
 */
export function writeRows(
  open: TableAccess,
  changes: BatchChanges,
  policy: ConflictPolicy,
  savepoints: Savepoints,
): void {
  if (open instanceof SpreadTable) {
    writePartitions(open, changes, policy, savepoints);
    return;
  }
  const { deleted, puts, isPartial, isInsert } = changes;
  const onConflict = policy.onConflict as RowResolution;
  const { rows, source } = rowsOfBatch(open.table, puts, { isPartial, onConflict });
  if (rows.length > 0 && source !== undefined) open.buffer?.addRowsAsSource(savepoints);
  for (const key of deleted) open.write(new PendingRow(key, undefined, -1, onConflict), policy);
  for (const row of rows) {
    if (isInsert(row.key)) row.origin = "insert";
    open.write(row, policy);
  }
  if (rows.length > 0 && source !== undefined) open.buffer!.addSource(source, savepoints);
}

function writePartitions(
  spread: SpreadTable,
  changes: BatchChanges,
  policy: ConflictPolicy,
  savepoints: Savepoints,
): void {
  const { layout, table } = spread;
  const puts = layout.split(changes.puts);
  const deleted = layout.isCopied
    ? new Map(layout.keys.map((_, number) => [number, changes.deleted]))
    : Map.groupBy(changes.deleted, (key) => layout.numberOfKey(table.keyColumn, key)!);
  const numbers = [...new Set([...deleted.keys(), ...puts.keys()])];
  const none = emptyBatchOf(changes.puts.schema);
  for (const [i, open] of spread.partitions(numbers).entries()) {
    const own = { ...changes, deleted: deleted.get(numbers[i]!) ?? [], puts: puts.get(numbers[i]!) ?? none };
    writeRows(open, own, policyOfPartitions(layout, policy), savepoints);
  }
}
