/** Finds the partitions that a statement needs, from its conditions or its new rows (SQ-21). */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { internalsOf, type PartitionFilter, type PartitionLayout } from "@khonsu/core/tables";
import { SqlError } from "../sql-error.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import type { Condition } from "../text/conditions.ts";
import { batchFor, pointsOf, runsOf } from "./condition-values.ts";
import type { Plan } from "./plan.ts";
import type { PlannedTable } from "./planned-table.ts";

/** @param parameters the statement runs once for each row */
export function partitionsOf(
  plan: Plan,
  table: PlannedTable,
  parameters: RecordBatch | undefined,
): PartitionFilter {
  return (layout) => numbersFor(layout, plan, table, table.filters ?? [], parameters);
}

/**
 * Tells the transaction a partition that the statement will use. In a cluster its shard then supplies the
 * columns of the tables, and the rows of copied ones.
 */
export function expectPartition(
  { tx }: Snapshot,
  plan: Plan,
  parameters: () => RecordBatch | undefined,
): void {
  for (const planned of plan.tables) {
    if (planned.metadata?.definition?.partitioning === undefined) continue;
    const table = internalsOf(tx).batchTable!(planned.ref.key!);
    if (table.isLocal) return;
    const { layout } = table;
    const conditions = planned.filters?.length ? planned.filters : firstNewRow(plan);
    const number = layout && numbersFor(layout, plan, planned, conditions, parameters()?.slice(0, 1))?.[0];
    if (number !== undefined) table.partition(layout!, number);
  }
}

/** The constants of a simple INSERT, as the conditions that its first row meets. */
function firstNewRow({ direct, target }: Plan): readonly Condition[] {
  if (target?.kind !== "insert" && target?.kind !== "upsert") return [];
  return [...(direct?.assignments[0] ?? [])].flatMap(([position, value]): Condition[] =>
    "column" in value || "operator" in value
      ? []
      : [{ column: target.table.columns[position]!.name, kind: "in", constants: [value] }],
  );
}

function numbersFor(
  layout: PartitionLayout,
  plan: Plan,
  table: PlannedTable,
  conditions: readonly Condition[],
  parameters: RecordBatch | undefined,
): readonly number[] | undefined {
  if (layout.isCopied || conditions.length === 0) return undefined;
  const columns = { on: layout.partitioning.by };
  const points = runsOf(plan, table, conditions, parameters).map((values) => pointsOf(columns, values));
  if (points.length === 0 || points.includes(undefined)) return undefined;
  try {
    const rows = batchFor(
      table.schemaOfRows,
      columns,
      points.flatMap((each) => each!),
    );
    const numberAt = layout.numberReader(rows);
    const numbers = new Set(Array.from({ length: rows.numRows }, (_, row) => numberAt(row)));
    return [...numbers].sort((a, b) => a - b);
  } catch (error) {
    // A constant does not fit its column.
    if (error instanceof SqlError && error.code === "KHONSU_SQL_INVALID") return undefined;
    throw error;
  }
}
