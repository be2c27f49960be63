/**
 * RW-23: what a write does depends on the table that it meets, although it reads no row. A conflict with a
 * commit that has dropped or redefined the table is resolved only if the write would have done the same
 * after that commit. Only serializable transactions record the row types and discarded writes for this.
 */
import { sameSchema } from "../arrow/same-schema.ts";
import { planOf, writtenColumnsOf } from "../engine/draft.ts";
import { RowBuffer } from "../engine/row-buffer.ts";
import { isTableBy, Table } from "../engine/table.ts";
import { definitionOf, NEWEST, type Value } from "../engine/value.ts";
import type { WriteBasis } from "../isolation/write-set.ts";
import { encodeDefinition } from "../table/definition.ts";
import { isRefusal } from "../table/refusal.ts";
import type { TableChange } from "../table/table-change.ts";
import type { Entry } from "./conflict-policy.ts";
import { isAddition, MergeOperation } from "./merge-operation.ts";

/** Whether the writes of an entry mean the same over the newest value as over the one that they saw. */
export function keepsMeaning(entry: Entry, committed: Value | undefined): boolean {
  const { key, operation, basis, ownsDefinition } = entry;
  if (basis !== undefined && !acceptsAlike(entry, basis, committed)) return false;
  if (!(operation instanceof MergeOperation)) return true;
  const { steps } = operation;
  return steps.every((step, i) => {
    if (step instanceof RowBuffer)
      return (
        (ownsDefinition || staysDeclared(step, committed)) &&
        (i > 0 || (createsAlike(step, committed) && takesBatches(step, committed)))
      );
    if (!("change" in step) || step.change.kind !== "define" || step.change.isImplicit !== true) return true;
    const rows = steps[i + 1];
    if (!(rows instanceof RowBuffer) || rows.rowTypes.length === 0) return true;
    if (committed !== undefined) return isMetOrNeeded(step.change, committed, key);
    // If the rows have several sources, the row type that declares the table may have put none of them.
    return rows.rowTypes.length === 1 && !rows.hasBatches && putsRow(rows);
  });
}

/** Whether the newest value would have answered each of several writes as the seen one has. */
function acceptsAlike(
  { operation }: Entry,
  { seen, earlier }: WriteBasis<Value>,
  committed: Value | undefined,
): boolean {
  if (earlier === "put") return isDefinedAlike(seen, committed);
  if (!(earlier instanceof MergeOperation))
    return (
      !(operation instanceof MergeOperation && buildsOnRows(operation)) || isShapedAlike(seen, committed)
    );
  // The commit does not apply discarded steps, so it would not notice that other rows refuse them.
  if (buildsOnRows(earlier)) return false;
  const takesRows =
    earlier.isDefinitionOnly ||
    isShapedAlike(seen, committed) ||
    (committed === undefined && earlier.steps.every(isAddition));
  return takesRows && definesAlike(earlier, seen, committed);
}

/** Whether a step has been checked against the table as earlier steps have left its rows. */
function buildsOnRows({ steps }: MergeOperation): boolean {
  const first = steps.findIndex((step) => !("change" in step));
  return first >= 0 && !steps.slice(first + 1).every(isAddition);
}

/** A change of the definition may be refused for the rows of the table, too. */
function definesAlike(steps: MergeOperation, seen: Value | undefined, committed: Value | undefined): boolean {
  try {
    return isDefinedAlike(steps.definedOver(seen, NEWEST), steps.definedOver(committed, NEWEST));
  } catch (error) {
    if (isRefusal(error)) return false;
    throw error;
  }
}

/** Whether both are absent, or have the same columns, key and definition. */
function isShapedAlike(a: Value | undefined, b: Value | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  const keyOf = (value: Value) => (value instanceof Table ? value.keyColumn : undefined);
  return keyOf(a) === keyOf(b) && sameSchema(a.schema, b.schema) && isDefinedAlike(a, b);
}

/** Like `keepsMeaning`, for a transaction that has only changed rows. */
export function rowsKeepMeaning(buffer: RowBuffer, committed: Value | undefined): boolean {
  return (
    staysDeclared(buffer, committed) && createsAlike(buffer, committed) && takesBatches(buffer, committed)
  );
}

/** A row type would declare a table that has lost its definition. */
function staysDeclared({ rowTypes }: RowBuffer, committed: Value | undefined): boolean {
  return definitionOf(committed) !== undefined || rowTypes.length === 0;
}

/** The first row would create an absent table with the columns of its row type. */
function createsAlike(buffer: RowBuffer, committed: Value | undefined): boolean {
  if (committed !== undefined || !putsRow(buffer)) return true;
  const created = buffer.newTableSchema ?? writtenColumnsOf(buffer);
  return buffer.rowTypes.every(({ schema }) => sameSchema(schema, created));
}

/** Unlike a row, a batch may take its key from the table, and must have all columns of an undeclared one. */
function takesBatches({ hasBatches, schema, keyColumn }: RowBuffer, committed: Value | undefined): boolean {
  if (!hasBatches) return true;
  if (committed === undefined || (committed instanceof Table && !isTableBy(committed, keyColumn)))
    return false;
  return definitionOf(committed) !== undefined || sameSchema(schema, committed.schema);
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
