/** Rebuilds a table from the records of a storage, preserving all row ids. */

import type { RecordBatch } from "apache-arrow";
import { concatWidening } from "../arrow/concat.ts";
import type { KeyReader } from "../arrow/key-value.ts";
import { retypeBatch } from "../arrow/retype.ts";
import { KhonsuError } from "../errors.ts";
import { addLoads, loadOf } from "./capacity.ts";
import { ChangedRow, DELETED } from "./changed-row.ts";
import { countRows } from "./chunk-places.ts";
import { compactAll, type Directory } from "./compaction.ts";
import { decodeDefinition } from "./definition.ts";
import { keyColumnIndex, keysReader } from "./key-column.ts";
import { OrderedValues } from "./ordered-values.ts";
import { Chunk, Source } from "./row-chunk.ts";
import { RowCollector } from "./row-collector.ts";
import type { TableChunk } from "./row-table.ts";
import { Rows } from "./rows.ts";
import { Contents, nextNumber } from "./table-contents.ts";
import { tableLoad } from "./table-load.ts";
import { PLACES_MAX, shapeOf, type TableShape, widenedShape } from "./table-shape.ts";

/** Rows with consecutive ids. @internal */
export interface TableSegment {
  /** The id of the first row. */
  readonly first: number;
  readonly rows: RecordBatch;
}

/** A row that was changed after its segment or chunk was written. @internal */
export interface TableRow {
  readonly place: number;
  /** A batch of one row; undefined if the row was deleted. */
  readonly row: RecordBatch | undefined;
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
  const { segments, places, chunkPlaces } = records;
  const model = (records.chunks[0] ?? segments[0])?.rows ?? records.rows.find(({ row }) => row)?.row;
  if (model === undefined) throw incomplete(key, 0);
  const layout = { chunkBits: Math.log2(chunkPlaces), placesMax: PLACES_MAX };
  const rowBatches = records.rows.flatMap(({ row }) => (row === undefined ? [] : [row]));
  const batches = [...segments, ...records.chunks].map(({ rows }) => rows);
  const ordered = OrderedValues.of([...batches, ...rowBatches], model.schema);
  const shape = shapeOf(model, keyColumnIndex(model.schema, records.keyColumn, key), layout, ordered);
  const byNumber = new Map(records.chunks.map((chunk) => [chunk.number, chunk]));
  const sources = segments.map(({ first, rows }) => {
    const batch = retypeBatch(rows, shape);
    const source = new Source(0);
    source.next = Math.floor(first / chunkPlaces);
    return {
      first,
      end: first + rows.numRows,
      batch,
      source,
      keyAt: keysReader(batch.data.children, shape.column),
    };
  });
  // All changed rows are stored in one batch, which takes less memory than a batch for each.
  const combined = rowBatches.length === 0 ? undefined : concatWidening(rowBatches);
  const rowBatch = shape.hasDictionaries ? combined : combined && retypeBatch(combined, shape);
  const changed = changedRows(shape, records.rows, rowBatch);
  const chunks: Directory = [];
  const stamp = nextNumber();
  let numRows = 0;
  let next = 0;
  for (let number = 0; number * chunkPlaces < places; number++) {
    const first = number * chunkPlaces;
    const end = Math.min(places, first + chunkPlaces);
    while (next < sources.length && sources[next]!.end <= first) next++;
    const stored = byNumber.get(number);
    let chunk =
      stored === undefined
        ? fromSegments(shape, sources.slice(next), first, end)
        : fromChunk(shape, stored, chunkPlaces);
    if (changed.has(number)) chunk = chunk.successor(stamp, stamp, shape.column);
    for (const { place, row } of changed.get(number) ?? []) chunk.write(place - first, row, stamp, undefined);
    const rows = countRows(chunk);
    chunks.push(rows === 0 ? undefined : chunk);
    numRows += rows;
  }
  if (rowBatch !== undefined) batches.push(rowBatch);
  const measured = shape.hasDictionaries && batches.length > 1 ? [compactAll(shape, chunks)] : batches;
  const final = widenedShape(shape, measured[0]!.schema);
  const load = tableLoad(final.schema, measured.map((batch) => loadOf(batch)).reduce(addLoads));
  const table = Rows.restore(final, new Contents(chunks, stamp, places, numRows, nextNumber(), load));
  return records.definition === undefined
    ? table.keyedAs(records.keyColumn)
    : table.declared(decodeDefinition(records.definition));
}

interface Segment {
  readonly first: number;
  readonly end: number;
  readonly batch: RecordBatch;
  readonly source: Source;
  readonly keyAt: KeyReader;
}

/** Unused row ids appear in the records of changed rows, so they may be missing here. */
function fromSegments(shape: TableShape, sources: readonly Segment[], first: number, end: number): Chunk {
  const used: Segment[] = [];
  for (const source of sources) {
    if (source.first >= end) break;
    used.push(source);
  }
  const [only] = used;
  if (only === undefined) return Chunk.empty(0);
  if (used.length === 1 && only.first <= first) {
    const { batch, keyAt, source } = only;
    source.users++;
    const rows = Math.min(end, only.end) - first;
    return Chunk.over(batch, keyAt, { source, start: first - only.first, rows, ranks: undefined });
  }
  const collector = new RowCollector(shape);
  let next = first;
  for (const { first: begin, end: until, batch } of used) {
    if (begin > next) throw incomplete("", next);
    const upTo = Math.min(end, until);
    collector.addRows(batch.data.children, next - begin, upTo - next);
    next = upTo;
  }
  return chunkOver(shape, collector.write(), undefined);
}

function fromChunk(shape: TableShape, { rows, missing }: TableChunk, places: number): Chunk {
  let ranks: Uint16Array | undefined;
  if (missing.length > 0) {
    const gone = new Set(missing);
    ranks = new Uint16Array(places + 1);
    for (let place = 0; place < places; place++) {
      const isThere = ranks[place]! < rows.numRows && !gone.has(place);
      ranks[place + 1] = ranks[place]! + (isThere ? 1 : 0);
    }
  }
  return chunkOver(shape, retypeBatch(rows, shape), ranks);
}

function chunkOver({ column }: TableShape, batch: RecordBatch, ranks: Uint16Array | undefined): Chunk {
  const base = { source: new Source(0), start: 0, rows: batch.numRows, ranks };
  return Chunk.over(batch, keysReader(batch.data.children, column), base);
}

/** The changed rows by chunk number. */
function changedRows(
  shape: TableShape,
  rows: readonly TableRow[],
  batch: RecordBatch | undefined,
): Map<number, { readonly place: number; readonly row: ChangedRow }[]> {
  const keyAt = batch && keysReader(batch.data.children, shape.column);
  const changed = new Map<number, { place: number; row: ChangedRow }[]>();
  let at = 0;
  for (const { place, row } of rows) {
    const number = place >>> shape.chunkBits;
    const known = changed.get(number) ?? [];
    changed.set(number, known);
    known.push({ place, row: row === undefined ? DELETED : new ChangedRow(keyAt!(at), batch!, at) });
    if (row !== undefined) at++;
  }
  return changed;
}

function incomplete(key: string, place: number): KhonsuError {
  return new KhonsuError(
    "KHONSU_STORAGE_CORRUPT",
    `Cannot rebuild the table ${JSON.stringify(key)}: no record has the row id ${place}`,
  );
}
