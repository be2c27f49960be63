/** Tells the writes that add data from those that a full embedded store still accepts. */
import type { RecordBatch } from "apache-arrow";
import { cellsOfRow } from "../cells/cell-types.ts";
import { RowBuffer } from "../engine/row-buffer.ts";
import { batchOfContents, batchOfValue, NEWEST } from "../engine/value.ts";
import { hasNewJob, isJobTable, isSystemTable } from "../system-tables.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { isAddition, MergeOperation, type MergeStep } from "../transaction/merge-operation.ts";

export function addsData({ key, operation }: Entry): boolean {
  if (isSystemTable(key)) return isJobTable(key) && addsJob(operation);
  if (operation instanceof RowBuffer) return addsRows(operation);
  if (operation instanceof MergeOperation) return operation.steps.some(addsRows);
  return operation.kind === "put" || operation.kind === "merge";
}

/** A deletion through a row type may first have to declare its table (TB-34). */
function addsRows(step: MergeStep): boolean {
  if (step instanceof RowBuffer) return step.rows.some(({ cells }) => cells !== undefined);
  return !("change" in step && step.change.kind === "define" && step.change.isImplicit === true);
}

function addsJob(operation: Entry["operation"]): boolean {
  if (operation instanceof RowBuffer) return buffersNewJob(operation);
  if (operation.kind === "put") return holdsNewJob(batchOfValue(operation.value, NEWEST));
  for (let each = operation instanceof MergeOperation ? operation : undefined; each; each = each.previous) {
    const { step } = each;
    if (step instanceof RowBuffer && buffersNewJob(step)) return true;
    if (isAddition(step) && holdsNewJob(batchOfContents(step.rows))) return true;
  }
  return false;
}

function buffersNewJob({ rows, schema }: RowBuffer): boolean {
  return hasNewJob(
    schema,
    rows.map(({ cells }) => cells ?? []),
  );
}

function holdsNewJob(batch: RecordBatch): boolean {
  const rows = Array.from({ length: batch.numRows }, (_, row) => cellsOfRow(batch.schema, batch, row));
  return hasNewJob(batch.schema, rows);
}
