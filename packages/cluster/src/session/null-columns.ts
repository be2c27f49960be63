/**
 * TB-3: a null for a column that the table lacks has to replace the value that a concurrent commit gives it.
 *
 * A shard ignores such columns, unless it creates the table from them. So an empty step with the original
 * columns comes first. If the table has been dropped, a merge then takes those columns, and a change of rows
 * is refused and sent again without the nulls.
 */
import type { PendingRow } from "@khonsu/core/internal";
import { ClientRows, emptyBatchOf } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import type { KeyOperation } from "../shard/transaction.ts";
import type { ClusterState } from "./cluster-state.ts";
import { type MergeStep, stepsOf } from "./write-intent.ts";

/** The step as a shard has to get it. Usually that is the same object. */
export function withNullColumns<S extends MergeStep>(tx: ClusterState, key: string, step: S): S | ClientRows {
  if (!(step instanceof ClientRows) || !step.rows.some(hasNullFields)) return step;
  const exists = (tx.tables.known(key) ?? tx.reads.get(key)?.value) !== undefined;
  if (!exists || !tx.supportsTables(key) || tx.keysWithoutNulls?.has(key) === true) return step;
  return step.withNullColumns((row) => mayOverwrite(row, tx.isolation === "read-committed"));
}

const hasNullFields = (row: PendingRow): boolean => row.nullFields !== undefined;

/** Whether the row can be committed after a change of the definition that the transaction has not seen. */
function mayOverwrite({ baselines, onConflict }: PendingRow, isReadCommitted: boolean): boolean {
  if (onConflict === "ignore") return isReadCommitted && baselines === undefined;
  return isReadCommitted || onConflict !== "fail";
}

/** @param sent the result of `withNullColumns` for `first`, the first step of the operation */
export function withOriginalColumns(
  operation: KeyOperation,
  first: MergeStep,
  sent: MergeStep,
): KeyOperation {
  if (sent === first || !(first instanceof ClientRows)) return operation;
  const { schema } = first.project([first.rows.find(({ cells }) => cells !== undefined)!]);
  const rows = encodeBatches([emptyBatchOf(schema)]);
  if (operation.kind === "merge")
    return { ...operation, steps: [{ ...operation.steps[0]!, rows }, ...operation.steps] };
  if (operation.kind !== "rows") return operation;
  const empty = { ...operation.steps[0]!, put: rows, deleted: undefined, baseline: undefined };
  return { ...operation, steps: [empty, ...operation.steps] };
}

/** Leaves the nulls out of the next request. Returns whether the last one had any. */
export function omitNullColumns(tx: ClusterState, key: string): boolean {
  const hadNulls = stepsOf(tx.writes.get(key)?.intent).some(
    (step) => withNullColumns(tx, key, step) !== step,
  );
  if (hadNulls) tx.keysWithoutNulls = (tx.keysWithoutNulls ?? new Set()).add(key);
  return hadNulls;
}
