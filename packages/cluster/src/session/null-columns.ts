/**
 * TB-3: a null for a column that the table lacks has to replace the value that a concurrent commit gives it.
 * A shard ignores such columns, unless it creates the table from them. So the original columns come first.
 */
import type { AddedRows, PendingRow } from "@khonsu/core/internal";
import { ClientRows, emptyBatchOf } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import type { RowsOperation } from "../shard/row-conflicts.ts";
import type { KeyOperation, RowsStep } from "../shard/transaction.ts";
import type { ClusterState } from "./cluster-state.ts";
import { runsOf, toMerge } from "./operations.ts";
import { type MergeStep, onlyRowsOf } from "./write-intent.ts";

type RowStep = AddedRows | ClientRows;
type Encode = (step: RowStep) => RowsOperation;

/** Whether the row has nulls, and can be committed after an unseen change of the definition. */
function needsNulls({ isolation }: ClusterState, { baselines, nullFields, onConflict }: PendingRow): boolean {
  if (nullFields === undefined) return false;
  if (onConflict === "ignore") return isolation === "read-committed" && baselines === undefined;
  return isolation === "read-committed" || onConflict !== "fail";
}

function originalColumnsOf(step: ClientRows): Uint8Array {
  return encodeBatches([emptyBatchOf(step.project([step.rows.find(({ cells }) => cells)!]).schema)]);
}

/** Like `toMerge`. If the table is absent, it takes its columns from an empty first step. */
export function mergeWithNulls(
  tx: ClusterState,
  key: string,
  steps: readonly MergeStep[],
  isWhole: boolean,
): KeyOperation | undefined {
  const sent = steps.map((step) => {
    if (!(step instanceof ClientRows) || !tx.supportsTables(key)) return step;
    const wide = step.withNullColumns((row) => needsNulls(tx, row));
    if (wide === step || (tx.tables.known(key) ?? tx.reads.get(key)?.value) !== undefined) return wide;
    // A shard checks unique indexes after each run, so more runs can give a false violation.
    return runsOf(wide).length === runsOf(step).length ? wide : step;
  });
  const merge = toMerge(sent, tx.supportsTables(key), isWhole);
  const [first] = steps;
  if (merge?.kind !== "merge" || sent[0] === first || !(first instanceof ClientRows)) return merge;
  return { ...merge, steps: [{ ...merge.steps[0]!, rows: originalColumnsOf(first) }, ...merge.steps] };
}

/** If the table is absent, an empty first step makes a change of rows fail. */
export function rowsWithNulls(tx: ClusterState, key: string, step: RowStep, encode: Encode): RowsOperation {
  if (!(step instanceof ClientRows) || !tx.supportsTables(key)) return encode(step);
  const wide = step.withNullColumns((row) => needsNulls(tx, row));
  if (wide === step) return encode(step);
  const baseline = tx.absences?.get(key);
  const operation = encode(baseline === undefined ? wide : step);
  const { steps } = operation;
  // Rows without their nulls must not be written to a table that has been created since.
  const guard = (each: RowsStep): RowsStep => {
    const mayOverwrite = each.baseline === undefined || ["replace", "append"].includes(each.onConflict);
    return mayOverwrite ? { ...each, baseline, onConflict: "fail" } : each;
  };
  if (baseline !== undefined) return { ...operation, steps: steps.map(guard) };
  const put = originalColumnsOf(step);
  return { ...operation, steps: [{ ...steps[0]!, put, deleted: undefined, baseline: undefined }, ...steps] };
}

/** After a schema mismatch: leaves the nulls out if the table is absent. Returns whether to send again. */
export async function omitNullColumns(tx: ClusterState, key: string): Promise<boolean> {
  const hasNulls = onlyRowsOf(tx.writes.get(key)?.intent)?.rows.some((row) => needsNulls(tx, row));
  if (!hasNulls || !tx.supportsTables(key) || tx.absences?.get(key) !== undefined) return false;
  const { found, version } = await tx.fetchNewestHead(key);
  if (found !== undefined && tx.absences?.has(key)) return false;
  tx.absences = (tx.absences ?? new Map()).set(key, found === undefined ? version : undefined);
  return true;
}

/** After a conflict: the table may no longer be absent. Returns whether the last request relied on that. */
export function restoreNullColumns({ absences }: ClusterState, key: string): boolean {
  return absences?.get(key) !== undefined && absences.delete(key);
}
