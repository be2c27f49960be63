/** Rebuilds a table from the records of a storage, preserving all row ids. */

import type { RecordBatch } from "apache-arrow";
import { restoreRows } from "../../../core/src/engine/restore-table.ts";
import { Table } from "../../../core/src/engine/table.ts";
import { KhonsuError } from "../../../core/src/errors.ts";
import { plainKeyName } from "../../../core/src/row-codec/composite-key.ts";
import { decodeDefinition } from "../../../core/src/table/definition.ts";
import type { TableChunk, TableRow } from "../../../core/src/table/row-table.ts";
import { Rows } from "../../src/values/rows.ts";

/** Rows with consecutive ids. @internal */
export interface TableSegment {
  /** The id of the first row. */
  readonly first: number;
  readonly rows: RecordBatch;
}

/** @internal */
export interface TableRecords {
  readonly keyColumn: string;
  /** See `RowTable.definition`. */
  readonly definition?: string | undefined;
  readonly chunkPlaces: number;
  readonly places: number;
  /** Ascending, and not overlapping. */
  readonly segments: readonly TableSegment[];
  /** They override the segments for their row ids. Ascending. */
  readonly chunks: readonly TableChunk[];
  /** They override segments and chunks for their row ids. At most one per row id. */
  readonly rows: readonly TableRow[];
}

/**
 * The table that consists of the records. At least one of them has rows.
 *
 * @param key the key of the table, for messages
 * @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if a row id has no record; `KHONSU_KEY_COLUMN_MISSING`
 * @internal
 */
export function tableOf(records: TableRecords, key: string): Rows {
  const { chunks, chunkPlaces, keyColumn, segments } = records;
  const changed = records.rows.flatMap(({ row }) => row ?? []);
  const model = (chunks[0] ?? segments[0])?.rows ?? changed[0];
  if (model === undefined) throw incomplete(key, 0);
  for (const [i, { first }] of segments.entries()) {
    // Unused row ids appear in the records of changed rows, so they may be missing between two chunks.
    const end = i === 0 ? 0 : segments[i - 1]!.first + segments[i - 1]!.rows.numRows;
    const isReplaced = chunks.some(({ number }) => number === Math.floor(first / chunkPlaces));
    if (first > end && first % chunkPlaces > 0 && !isReplaced) throw incomplete(key, end);
  }
  const firsts = segments.map(({ first }) => first);
  const rows = restoreRows(model, {
    segments: segments.map((each) => each.rows),
    firsts,
    chunks,
    chunkPlaces,
  });
  rows.ordered = rows.orderedWith(changed);
  for (const { place, row } of records.rows) rows.restore(place, row && rows.cellsOf(row, 0));
  rows.nextRowId = records.places;
  const definition = records.definition === undefined ? undefined : decodeDefinition(records.definition);
  const table = new Table(key, rows, plainKeyName(keyColumn), definition);
  table.storedChunkRows = chunkPlaces;
  return Rows.of(table).keyedAs(keyColumn);
}

function incomplete(key: string, rowId: number): KhonsuError {
  return new KhonsuError(
    "KHONSU_STORAGE_CORRUPT",
    `Cannot rebuild the table ${JSON.stringify(key)}: no record has the row id ${rowId}`,
  );
}
