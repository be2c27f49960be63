/**
 * RW-23: what a write does depends on the table that it meets, although it reads no row. A conflict with a
 * commit that has dropped or redefined the table is resolved only if the write would have done the same
 * after that commit. Only serializable transactions record the row types and discarded writes for this.
 */
import { sameSchema } from "../arrow/same-schema.ts";
import { planOf, writtenColumnsOf } from "../engine/draft.ts";
import { RowBuffer } from "../engine/row-buffer.ts";
import { definitionOf, NEWEST, type Value } from "../engine/value.ts";
import { encodeDefinition } from "../table/definition.ts";
import { isRefusal } from "../table/refusal.ts";
import type { TableChange } from "../table/table-change.ts";
import type { Entry } from "./conflict-policy.ts";
import { MergeOperation } from "./merge-operation.ts";

/** Whether the writes of an entry mean the same over the newest value as over the one that they saw. */
export function keepsMeaning(entry: Entry, committed: Value | undefined): boolean {
  const { key, operation, discarded, ownsDefinition } = entry;
  if (discarded !== undefined) {
    const { seen, usedColumns } = discarded;
    if (!isDefinedAlike(seen, committed)) return false;
    if (usedColumns && committed !== undefined && !(seen && sameSchema(seen.schema, committed.schema)))
      return false;
  }
  if (!(operation instanceof MergeOperation)) return true;
  const { steps } = operation;
  return steps.every((step, i) => {
    if (step instanceof RowBuffer)
      return (ownsDefinition || staysDeclared(step, committed)) && (i > 0 || createsAlike(step, committed));
    if (!("change" in step) || step.change.kind !== "define" || step.change.isImplicit !== true) return true;
    const rows = steps[i + 1];
    if (!(rows instanceof RowBuffer) || rows.rowTypes.length === 0) return true;
    return committed === undefined ? putsRow(rows) : isMetOrNeeded(step.change, committed, key);
  });
}

/** Like `keepsMeaning`, for a transaction that has only changed rows. */
export function rowsKeepMeaning(buffer: RowBuffer, committed: Value | undefined): boolean {
  return staysDeclared(buffer, committed) && createsAlike(buffer, committed);
}

/** A row type with indexes would declare a table that has lost its definition. */
function staysDeclared({ rowTypes }: RowBuffer, committed: Value | undefined): boolean {
  return definitionOf(committed) !== undefined || !rowTypes.some(({ isDeclaring }) => isDeclaring);
}

/** The first row would create an absent table with the columns of its row type. */
function createsAlike(buffer: RowBuffer, committed: Value | undefined): boolean {
  if (committed !== undefined || !putsRow(buffer)) return true;
  const created = buffer.newTableSchema ?? writtenColumnsOf(buffer);
  return buffer.rowTypes.every(({ schema }) => sameSchema(schema, created));
}

/** A deletion declares only a table that exists. */
function putsRow({ rows }: RowBuffer): boolean {
  return rows.some(({ cells }) => cells !== undefined);
}

/** A row type adds nothing to a table that is declared already. */
function isMetOrNeeded(change: TableChange, committed: Value, key: string): boolean {
  if (definitionOf(committed) === undefined) return true;
  try {
    return planOf(committed, change, key, NEWEST) === undefined;
  } catch (error) {
    if (isRefusal(error)) return false;
    throw error;
  }
}

export function isDefinedAlike(a: Value | undefined, b: Value | undefined): boolean {
  const [first, second] = [definitionOf(a), definitionOf(b)];
  if (first === undefined || second === undefined) return first === second;
  return encodeDefinition(first) === encodeDefinition(second) && sameSchema(a!.schema, b!.schema);
}
