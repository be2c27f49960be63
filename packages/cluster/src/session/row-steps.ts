/** Row-level changes as a shard receives them. Those that conflict in the same way share one step. */
import type { PendingRow } from "@khonsu/core/engine";
import { batchOfProjected, type ClientRows, RowList } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import type { Baseline, KeyOperation, RowsStep } from "../shard/transaction.ts";

/**
 * @param baseline the baseline of rows that have none of their own
 * @param isReadBack whether the transaction has read the whole table after it changed rows
 * @param supportsTables whether the shard matches columns by name
 * @param takesRecords whether it has `RECORDS_VERSION`
 */
export function toRowsOperation(
  rows: ClientRows,
  baseline: Baseline,
  isReadBack: boolean,
  supportsTables = false,
  takesRecords = false,
): KeyOperation {
  const groups = new Map<string, PendingRow[]>();
  let group: PendingRow[] | undefined;
  for (const change of rows.rows) {
    // Naming the group costs more than encoding the row, and most rows are like the one before.
    if (group !== undefined && conflictAlike(group[0]!, change) && rows.haveSameColumns(group[0]!, change)) {
      group.push(change);
      continue;
    }
    const name = `${STEP_FIELDS.map((of) => of(change)).join()} ${rows.columnsNameOf(change)}`;
    group = groups.get(name) ?? [];
    groups.set(name, group);
    group.push(change);
  }
  const steps = Array.from(groups.values(), (changes): RowsStep => {
    const first = changes[0]!;
    // A step either puts rows or deletes them.
    const isDeletion = first.cells === undefined;
    const projected = rows.project(changes);
    const record = takesRecords ? RowList.encode(projected.schema, projected.rows) : undefined;
    const bytes = record ?? encodeBatches([batchOfProjected(projected)]);
    return {
      put: isDeletion ? undefined : bytes,
      deleted: isDeletion ? bytes : undefined,
      onConflict: first.onConflict,
      baseline: (first.baselines?.row as Baseline) ?? baseline,
      isReadBack: isReadBack || first.isReadBack,
      isPartial: supportsTables || undefined,
      isNew: (supportsTables && !isDeletion && first.isNew) || undefined,
    };
  });
  return { kind: "rows", keyColumn: rows.keyColumn, steps };
}

/** What the rows of one step have in common, apart from their columns. */
const STEP_FIELDS: readonly ((row: PendingRow) => unknown)[] = [
  ({ onConflict }) => onConflict,
  ({ baselines }) => baselines?.row,
  ({ isReadBack }) => isReadBack,
  ({ cells, isNew }) => cells && isNew,
];

function conflictAlike(a: PendingRow, b: PendingRow): boolean {
  return STEP_FIELDS.every((of) => of(a) === of(b));
}
