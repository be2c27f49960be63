/** TB-3: the columns with which rows are sent. The table may have others by the commit, or be absent. */
import type { PendingRow } from "@khonsu/core/internal";
import { areInterchangeable, emptyBatchOf } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import { ClientRows } from "../values/client-rows.ts";
import type { ClusterState } from "./cluster-state.ts";
import type { MergeStep } from "./write-intent.ts";

/** A null for a column that the table lacks has to replace the value that a concurrent commit gives it. */
export function withNulls<S extends MergeStep>(tx: ClusterState, step: S): S | ClientRows {
  if (!(step instanceof ClientRows)) return step;
  return step.withNullColumns((row) => needsNulls(tx, row));
}

/** Whether the row can be committed after an unseen change of the definition. */
function needsNulls({ isolation }: ClusterState, { baselines, onConflict }: PendingRow): boolean {
  if (onConflict === "ignore") return isolation === "read-committed" && baselines === undefined;
  return isolation === "read-committed" || onConflict !== "fail";
}

/**
 * An empty batch with the columns that an absent table gets. Undefined if all rows are sent with these.
 *
 * @param sent the result of `withNulls`
 */
export function newTableColumns(
  tx: ClusterState,
  key: string,
  step: MergeStep,
  sent: MergeStep,
): Uint8Array | undefined {
  if (!(step instanceof ClientRows)) return undefined;
  if (sent === step && !step.isPartial && (step.newTableSchema ?? step.schema) === step.schema)
    return undefined;
  const puts = step.rows.filter(({ cells }) => cells !== undefined);
  const [first] = puts;
  if (first === undefined) return undefined;
  const wasFound = tx.tables.known(key) !== undefined;
  const isUniform = sent === step && puts.every((row) => step.haveSameColumns(first, row));
  if (isUniform && wasFound) return undefined;
  const schema = step.columnsIfAbsent(wasFound);
  if (isUniform && areInterchangeable(schema, step.project([first]).schema)) return undefined;
  return encodeBatches([emptyBatchOf(schema)]);
}
