/**
 * Joins small appends and upserts, and the row changes around them, into one buffer of rows. A batch needs no
 * request, but a read through it needs the whole table, and so does a deletion beside it. Steps that cannot
 * be joined stay as they are, and report their errors when they are applied to the whole table.
 */
import { isKhonsuError } from "@khonsu/core";
import {
  convertRows,
  isAddition,
  MergeOperation,
  type PendingRow,
  ROW_WRITES_MAX,
  rowsOfBatch,
  type Table,
} from "@khonsu/core/internal";
import {
  ClientRows,
  checkUniqueKeys,
  conformRows,
  emptyTable,
  ownKeyOf,
  type TableMetadata,
} from "@khonsu/core/tables";
import { type KeyValue, toBatch } from "@khonsu/core/values";
import type { ClusterState } from "../cluster-state.ts";
import { lastRowsOf, type MergeStep, onlyRowsOf, stepsOf, type WriteIntent } from "../write-intent.ts";
import { emptyTableOf } from "./own-head.ts";

/** Whether `joinSteps` may save the next read from fetching the table. */
export function joinsBeforeRead(state: ClusterState, key: string): boolean {
  const write = state.writes.get(key);
  return write !== undefined && state.reads.get(key) === undefined && mayJoin(state, write);
}

/** The conditions of `joinSteps` that need no request. */
export function mayJoin({ isolation }: ClusterState, write: WriteIntent): boolean {
  const { expected, intent, isEnsured, ownsDefinition, policy, uploaded } = write;
  if (intent.kind !== "merge" || onlyRowsOf(intent) !== undefined) return false;
  if (isEnsured || ownsDefinition || (expected ?? uploaded) !== undefined) return false;
  // Under read committed a batch has one basis for all its rows, which changes of rows cannot keep.
  if (isolation === "read-committed") return false;
  // Joined batches resolve no conflict. Under serializable, the read of the table would prevent that too.
  const mayReplace = policy.onConflict === "replace" || policy.onConflict === "append";
  if (policy.onConflict !== "fail" && !(mayReplace && isolation === "serializable")) return false;
  const steps = stepsOf(intent);
  const added = steps.reduce((sum, step) => sum + (isAddition(step) ? step.rows.numRows : 0), 0);
  const mayIgnore = steps.some((step) => step instanceof ClientRows && step.mayIgnore);
  return added > 0 && added <= ROW_WRITES_MAX && !mayIgnore;
}

/** The caller has checked `mayJoin`. */
export async function joinSteps(state: ClusterState, key: string): Promise<void> {
  const write = state.writes.get(key)!;
  const steps = stepsOf(write.intent);
  await state.takesRows(key);
  const head = state.supportsTables(key) ? await state.tables.head(key) : undefined;
  if (head?.keyColumn === undefined || !steps.every((step) => goesByKeyOf(head, step))) return;
  const table = emptyTable(key, head.schema, head.definition, head.keyColumn);
  // AV-24: the order of such a dictionary depends on the steps.
  if (table.rows.ordered !== undefined) return;
  // A copy of the first buffer would make a loop of appends and reads quadratic.
  const first = steps[0] instanceof ClientRows && steps[0].hasColumnsOf(table) ? steps[0] : undefined;
  const last = lastRowsOf(write.intent, table.keyColumn);
  const revision = last?.revision;
  const rows = rowsOfSteps(steps.slice(first === undefined ? 0 : 1), head, table);
  const appended = rows && appendedKeys(rows, first);
  if (rows === undefined || appended === undefined) return;
  // A change of a row would replace one with the same key, whereas an append is refused.
  if (appended.length > 0 && !(await areAbsent(state, table, appended))) return;
  state.tables.noteDefinitionRead(key);
  // The reads of SQL do not hold back later writes, and no read holds back a rollback.
  if (state.writes.get(key) === write && last?.revision === revision)
    replaceSteps(state, write, first ?? new ClientRows(table, table.keyColumn), rows);
}

function goesByKeyOf(head: TableMetadata, step: MergeStep): boolean {
  const own = isAddition(step) && step.isDefaultKey === true ? ownKeyOf(head) : undefined;
  return step.keyColumn === undefined || (own ?? step.keyColumn) === head.keyColumn;
}

/** Undefined if they do not fit the table. */
function rowsOfSteps(
  steps: readonly MergeStep[],
  head: TableMetadata,
  table: Table,
): PendingRow[] | undefined {
  try {
    return steps.flatMap((step) => {
      if (step instanceof ClientRows) return convertRows(step.rows, step.table, table);
      if (!isAddition(step)) throw new Error("Invariant: a change of the definition is not joined");
      const batch = toBatch(step.rows);
      if (step.keyColumn !== undefined) {
        checkUniqueKeys(batch, table.keyColumn, table.name, false);
        return rowsOfBatch(table, batch, { isPartial: head.definition !== undefined }).rows;
      }
      const { rows } = rowsOfBatch(
        table,
        conformRows(emptyTableOf(head, table.name), batch, undefined, table.name),
      );
      for (const row of rows) row.origin = "append";
      return rows;
    });
  } catch (error) {
    if (isKhonsuError(error)) return undefined;
    throw error;
  }
}

/** Undefined if one buffer cannot express the writes. */
function appendedKeys(rows: readonly PendingRow[], first: ClientRows | undefined): KeyValue[] | undefined {
  const written = new Map<KeyValue, PendingRow>();
  const appended: KeyValue[] = [];
  for (const row of rows) {
    if (row.key === null) return undefined;
    const earlier = written.get(row.key) ?? first?.find(row.key);
    // Such an append fails, or moves the row (RW-8).
    if (earlier && row.origin === "append") return undefined;
    // The buffer would fill even required columns with nulls (TB-3).
    if (earlier && earlier.cells === undefined && row.cells?.includes(undefined)) return undefined;
    if (row.origin === "append") appended.push(row.key);
    written.set(row.key, row);
  }
  return appended;
}

/** If so, the rows count as read. */
async function areAbsent(
  state: ClusterState,
  { keyColumn, name, schema }: Table,
  rows: readonly KeyValue[],
): Promise<boolean> {
  const { found, version } = await state.fetchCells({ key: name, keyColumn, rows, query: "" });
  if (found?.rows.length !== 0) return false;
  for (const row of rows)
    state.noteRow(name, keyColumn, row, { version, found: { schema, cells: undefined } }, true);
  return true;
}

function replaceSteps(
  { writes }: ClusterState,
  write: WriteIntent,
  buffer: ClientRows,
  rows: readonly PendingRow[],
): void {
  // The rows stay the same, so a statement that reads them need not run again.
  const { watches } = writes;
  writes.watches = undefined;
  for (const row of rows) {
    // A concurrent commit of an appended key has to conflict, whatever policy later writes of the row have.
    if (row.origin === "append") row.origin = "insert";
    // A row that was deleted and written again within its step inherits nothing from earlier steps.
    if (row.isNew) buffer.write(row.copyWith({ cells: undefined }), writes);
    buffer.write(row, writes);
  }
  writes.set({ ...write, intent: new MergeOperation(write.key, buffer), isReadBack: true }, true);
  writes.watches = watches;
}
