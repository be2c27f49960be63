/**
 * The storage's view of a table whose rows are changed by key. A storage that stores rows by row id
 * writes only the rows that a commit has changed.
 */
import type { RecordBatch, Schema } from "apache-arrow";

/** The rows of a chunk. */
export interface TableChunk {
  /** Chunk n starts at row id n × `chunkPlaces`. */
  readonly number: number;
  readonly rows: RecordBatch;
  /** The unused row ids that are followed by a used one, relative to the start of the chunk. Ascending. */
  readonly missing: readonly number[];
}

/** An immutable table. Each row has a row id, counted from 0, and keeps it until it is deleted. */
export interface RowTable {
  readonly schema: Schema;
  readonly numRows: number;
  /** The name of the key column. For a composite key it is one name that covers all key columns. */
  readonly keyColumn: string;
  /** The definition of a declared table, as text that a storage keeps unchanged. Otherwise undefined. */
  readonly definition?: string | undefined;
  /** The number of row ids per chunk: a power of two, at most 4,096. */
  readonly chunkPlaces: number;
  /** All row ids are below this number. Ids of deleted rows are not reused. */
  readonly places: number;
  /** Whether the row with this id exists. */
  has(rowId: number): boolean;
  /** The rows with these ids, in this order, in one batch. All of them must exist. */
  rowsAt(rowIds: readonly number[]): RecordBatch;
  /** Undefined if the chunk has no rows. */
  chunk(number: number): TableChunk | undefined;
}

/** Where a table differs from an earlier one. */
export interface ChangedRowIds {
  /** The ids of the rows that were replaced or deleted, each once, in any order. */
  readonly changed: readonly number[];
  /** All rows with this id or a higher one were added. */
  readonly addedFrom: number;
}

/** A row that was changed after its segment or chunk was written. @internal */
export interface TableRow {
  readonly place: number;
  /** A batch of one row; undefined if the row was deleted. */
  readonly row: RecordBatch | undefined;
}
