/**
 * A version of a table together with the undo records that lead back to earlier ones, as a checkpoint stores
 * them. Loading it takes the same time however many changes there were (TX-69).
 */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import {
  CHUNK_BITS,
  measureSize,
  type RowStore,
  restoreRows,
  Table,
  type UndoPiece,
} from "@khonsu/core/internal";
import { decodeDefinition } from "@khonsu/core/tables";
import { rangesOfSize, withUsedValues } from "@khonsu/core/values";
import { Revision, type UndoSince } from "./revision.ts";
import { Rows } from "./rows.ts";

/** Rows with ascending ids. @internal */
export interface NumberedRows {
  readonly first: number;
  /** The ids in between that have no row, relative to `first`. */
  readonly missing: readonly number[];
  readonly rows: RecordBatch;
}

/** @internal */
export interface SavedTable {
  readonly keyColumn: string;
  readonly definition: string | undefined;
  readonly nextRowId: number;
  /** At least one. */
  readonly rows: Iterable<NumberedRows>;
  readonly undo: Iterable<UndoPiece>;
}

/** Most chunks of a table fit, and then need no copy when they are loaded. */
const PART_BYTES = 2 ** 22;

/**
 * Its parts are made as they are consumed, and the table may change meanwhile.
 *
 * @internal
 * @returns undefined unless the undo records lead from `last` back to `first`
 */
export function saveTable(first: Rows, last: Rows): (SavedTable & UndoSince) | undefined {
  if (last.changeCountSince(first) === undefined || first.revision.ordered !== last.revision.ordered)
    return undefined;
  // Only rows carry the values of an ordered dictionary, which the earlier versions need.
  if (last.numRows === 0 && last.hasOrderedDictionaries) return undefined;
  const { keyColumn, definition, places: nextRowId, revision } = last;
  return { keyColumn, definition, nextRowId, rows: partsOf(revision), ...revision.undoSince(first.revision) };
}

function* partsOf(revision: Revision): Generator<NumberedRows, void> {
  const store = revision.copyRows();
  if (store.numRows === 0) yield { first: 0, missing: [], rows: store.toBatch() };
  // The first part carries the order of all values of an ordered dictionary.
  let keepsOrdered = true;
  for (const number of store.chunkNumbers()) {
    const batch = store.batchOfChunk(store.chunks[number]!);
    const rowIds = rowIdsOf(store, number);
    for (const { start, length } of rangesOfSize(batch, PART_BYTES)) {
      const rows = withUsedValues(batch.slice(start, start + length), { keepsOrdered });
      keepsOrdered = false;
      yield { first: rowIds[start]!, missing: gapsIn(rowIds.subarray(start, start + length)), rows };
    }
  }
}

function rowIdsOf({ chunks }: RowStore, number: number): Int32Array {
  const rowIds = new Int32Array(chunks[number]!.numRows);
  chunks[number]!.writeRowIds(rowIds, 0, number << CHUNK_BITS);
  return rowIds;
}

function gapsIn(rowIds: Int32Array): number[] {
  const gaps: number[] = [];
  for (let i = 1; i < rowIds.length; i++)
    for (let rowId = rowIds[i - 1]! + 1; rowId < rowIds[i]!; rowId++) gaps.push(rowId - rowIds[0]!);
  return gaps;
}

/**
 * @internal
 * @returns a function that gives the version after some of the changes. Their number must not decrease.
 */
export function loadTable(saved: SavedTable): (changes: number, byteLength: number) => Rows {
  const chunks = Array.from(saved.rows, ({ first, missing, rows }) => ({ number: first, missing, rows }));
  const store = restoreRows(chunks[0]!.rows, { segments: [], chunks, chunkPlaces: 1 });
  store.nextRowId = saved.nextRowId;
  const { keyColumn, definition } = saved;
  const table = new Table(
    "",
    store,
    keyColumn,
    definition === undefined ? undefined : decodeDefinition(definition),
  );
  table.sizeBound = measureSize(store);
  let revision = Revision.firstOf(table, saved.undo);
  let position = 0;
  return (changes, byteLength) => {
    revision = revision.after(changes - position);
    position = changes;
    return Rows.at(revision, keyColumn, byteLength);
  };
}
