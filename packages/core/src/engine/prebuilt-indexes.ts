/**
 * Gives a private table the indexes that were built on an earlier copy of it (TB-13). The rows are compared,
 * so the result is right whatever has happened to the table in between.
 */
import { isKhonsuError } from "../errors.ts";
import type { Steps } from "../table/steps.ts";
import type { RowIndex } from "./indexes/row-index.ts";
import { CHUNK_BITS, CHUNK_ROWS } from "./rows/chunk.ts";
import type { Table } from "./table.ts";

/** More entries are not corrected in one step. The index is then built again, in many. */
const CHANGED_ROWS_MAX = 100_000;

/** Indexes that `source` lacks, or that the changed rows violate, are left to `buildIndexes`. */
export function* adoptingIndexes(table: Table, source: Table): Steps<void> {
  for (const index of table.indexes) {
    const same = source.indexes.find((each) => shapeOf(source, each) === shapeOf(table, index));
    if (isComplete(index) || same === undefined || !isComplete(same)) continue;
    const changed = yield* changedRows(table, index, source, same);
    // A primary index relies on each row id keeping its key.
    const isRenumbered = (rowId: number) => rowId < source.rows.nextRowId && table.rows.has(rowId);
    if (changed === undefined || (index.layout.isPrimary && [...changed].some(isRenumbered))) continue;
    try {
      index.takeFrom(same, changed);
    } catch (error) {
      if (!isKhonsuError(error)) throw error;
      // Which duplicate is reported must not depend on when the copy was made.
      index.clear();
    }
    yield;
  }
}

function isComplete({ isBuilt, hasTree }: RowIndex): boolean {
  return isBuilt && hasTree;
}

function shapeOf({ schema }: Table, { layout }: RowIndex): string {
  const types = layout.positions.map((position) => schema.fields[position]!.type);
  return [layout.isPrimary, layout.definition.unique, layout.width, layout.definition.on, types].join(";");
}

/** The ids of the rows whose entries differ. Undefined if there are too many. */
function* changedRows(
  table: Table,
  { layout: { positions } }: RowIndex,
  source: Table,
  { layout: { positions: sourcePositions } }: RowIndex,
): Steps<Set<number> | undefined> {
  const changed = new Set<number>();
  for (const number of new Set([...table.rows.chunkNumbers(), ...source.rows.chunkNumbers()])) {
    const [chunk, old] = [table.rows.chunks[number], source.rows.chunks[number]];
    const hasSameSlots = chunk !== undefined && old !== undefined && chunk.hasSlotsOf(old);
    for (const [part, position] of positions.entries()) {
      const [column, oldColumn] = [chunk?.columns[position], old?.columns[sourcePositions[part]!]];
      // A column that both have is never written.
      const isShared = column === oldColumn;
      if (isShared && hasSameSlots) continue;
      for (let offset = 0; offset < CHUNK_ROWS; offset++) {
        const slot = chunk?.slotOf(offset) ?? -1;
        const oldSlot = old?.slotOf(offset) ?? -1;
        if (slot === oldSlot && (slot < 0 || isShared)) continue;
        if (slot < 0 || oldSlot < 0 || !column!.hasCellOf(slot, oldColumn!, oldSlot))
          changed.add((number << CHUNK_BITS) + offset);
      }
    }
    if (changed.size > CHANGED_ROWS_MAX) return undefined;
    yield;
  }
  return changed;
}
