/** `append` and `upsert` in an embedded store. Few rows become row changes, and many stay a batch. */
import type { RecordBatch } from "apache-arrow";
import { checkUniqueKeys, isBulk, ROW_WRITES_MAX } from "../../engine/batch-rows.ts";
import { bufferOf, Draft } from "../../engine/draft.ts";
import { countInRange } from "../../engine/range-scan.ts";
import { RowBuffer } from "../../engine/row-buffer.ts";
import { isTableBy, Table } from "../../engine/table.ts";
import { definitionOf, NEWEST } from "../../engine/value.ts";
import { isKhonsuError } from "../../errors.ts";
import { columnsOfKey, inferredKey, isInferredKey } from "../../row-codec/composite-key.ts";
import { keyMismatch } from "../../table/definition.ts";
import { FIRST, LAST } from "../../table/index-range.ts";
import type { ConflictPolicy } from "../../transaction/conflict-policy.ts";
import { MergeOperation, OwnValue } from "../../transaction/merge-operation.ts";
import { definingValue } from "../../transaction/reads.ts";
import type { TransactionState } from "../../transaction/transaction-state.ts";
import { continueWrite, startOf, stepsOf } from "../../transaction/writes.ts";
import { keyColumnOf, OpenTable } from "./open-table.ts";

export function append(
  state: TransactionState,
  key: string,
  batch: RecordBatch,
  policy: ConflictPolicy,
): void {
  const steps = stepsOf(state.entry(key));
  // Once the transaction uses the table by row, a further step would copy the table for each read.
  const keyColumn =
    steps?.step instanceof RowBuffer || steps?.isEvaluated === true ? keyColumnOf(state, key) : undefined;
  if (keyColumn === undefined || !tryRows(state, key, batch, policy, keyColumn, true))
    addStep(state, key, batch, policy, undefined);
}

/** @param policy has a key column */
export function upsert(
  state: TransactionState,
  key: string,
  batch: RecordBatch,
  policy: ConflictPolicy,
): void {
  const former = state.entry(key);
  const defining = definingValue(state, key);
  const definition = definitionOf(defining);
  // The default key column does not apply to a declared table (TX-44).
  const given = policy.keyColumn!;
  const declaredKey = () => (policy.isKeyColumnRequired ? given : (defining as Table).keyColumn);
  const keyColumn = definition === undefined ? inferredKey(given) : declaredKey();
  if (definition !== undefined && !isTableBy(defining, keyColumn))
    throw keyMismatch(key, definition.key, columnsOfKey(keyColumn));
  const kind = former?.operation.kind ?? "ensure";
  // A resolver function applies to the whole table.
  const isFew = batch.numRows <= ROW_WRITES_MAX && typeof policy.onConflict !== "function";
  if (isFew && (kind === "ensure" || kind === "rows") && isTableBy(state.visible(key)?.value, keyColumn)) {
    const open = OpenTable.of(state, key, keyColumn, batch.schema);
    open.writeAll(bufferOf(open.table, batch, keyColumn), policy);
    return;
  }
  // `ignore` applies to each row, even before the value is a table.
  const isByRow = (isFew && policy.onConflict === "ignore") || (kind !== "ensure" && kind !== "delete");
  if (!isByRow || !tryRows(state, key, batch, policy, keyColumn, false))
    addStep(state, key, batch, policy, keyColumn);
}

/** Returns false if the rows have to become a step. The commit then reports any mismatch. */
function tryRows(
  state: TransactionState,
  key: string,
  batch: RecordBatch,
  policy: ConflictPolicy,
  keyColumn: string,
  isAppend: boolean,
): boolean {
  if (batch.numRows === 0 || batch.numRows > ROW_WRITES_MAX || typeof policy.onConflict === "function")
    return false;
  try {
    const open = OpenTable.of(state, key, keyColumn, batch.schema);
    if (isAppend && !open.hasKey) return false;
    const { table, buffer } = open;
    if (isAppend && isBulk(batch.numRows + (buffer?.rows.length ?? 0), table.numRows)) return false;
    const rows = bufferOf(table, batch, isAppend ? undefined : keyColumn);
    const isOwn = startOf(state.entry(key)) !== undefined;
    if (isAppend && !canAppend(open, rows, isOwn || isInferredKey(table.keyColumn))) return false;
    // A duplicate in the transaction's own value is reported at once.
    if (isOwn) table.checkKeys();
    open.writeAll(rows, policy);
    return true;
  } catch (error) {
    if (isKhonsuError(error)) return false;
    throw error;
  }
}

/** @param checksTable false if the commit refuses a key that the table has */
function canAppend(open: OpenTable, { rows }: RowBuffer, checksTable: boolean): boolean {
  const { ordered, numRows } = open.table.rows;
  // The ordered dictionaries of an emptied table start again (AV-24), which no change record expresses.
  if (
    ordered !== undefined &&
    numRows > 0 &&
    countInRange(open, 0, { index: "", low: FIRST, high: LAST }) === 0
  )
    return false;
  return rows.every(
    ({ key }) =>
      key === null || (checksTable ? !open.mayHave(key) : open.buffer?.find(key)?.cells === undefined),
  );
}

function addStep(
  state: TransactionState,
  key: string,
  batch: RecordBatch,
  policy: ConflictPolicy,
  keyColumn: string | undefined,
): void {
  const former = state.entry(key);
  const [start, previous] = [startOf(former), stepsOf(former)];
  const isPlain =
    start !== undefined && previous === undefined && !(start instanceof Table) && keyColumn === undefined;
  if (isPlain || former?.operation.kind === "delete") {
    if (keyColumn !== undefined) checkUniqueKeys(batch, keyColumn, key, false);
    const draft = new Draft(key, undefined, NEWEST, isPlain ? start : undefined);
    draft.add(batch, undefined);
    continueWrite(state, key, { kind: "put", value: draft.value! }, policy, keyColumn !== undefined);
    return;
  }
  const declared = state.host.hasDefinitions ? definingValue(state, key) : undefined;
  const isDeclared = definitionOf(declared) !== undefined;
  const isDefaultKey = keyColumn !== undefined && !policy.isKeyColumnRequired;
  if (keyColumn !== undefined) checkUniqueKeys(batch, keyColumn, key, isDeclared);
  const steps = MergeOperation.adding(key, previous, { rows: batch, keyColumn, isDefaultKey }, isDeclared);
  // All rows are the transaction's own, so nothing needs to wait for the commit.
  if (start !== undefined) steps.resultOver(start, state.snapshot);
  continueWrite(
    state,
    key,
    start === undefined ? steps : new OwnValue(start, steps),
    policy,
    keyColumn !== undefined,
  );
}
