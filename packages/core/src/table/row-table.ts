/**
 * What a storage sees of a table whose rows are changed by key. A storage that has the rows by their places
 * writes only those that a commit has changed.
 */
import type { RecordBatch, Schema } from "apache-arrow";

/** The rows of a chunk. */
export interface TableChunk {
  /** Chunk n has the places from n × `chunkPlaces` on. */
  readonly number: number;
  readonly rows: RecordBatch;
  /** The places in the chunk, from 0 on, at which no row is, though one is behind them. Ascending. */
  readonly missing: readonly number[];
}

/** An immutable table. Each row has a place, a number from 0 on, and keeps it until it is deleted. */
export interface RowTable {
  readonly schema: Schema;
  readonly numRows: number;
  /** The name of the key column. For a key of several columns it is one name of them all. */
  readonly keyColumn: string;
  /** The definition of a declared table, as text that a storage keeps unchanged. Otherwise undefined. */
  readonly definition?: string | undefined;
  /** How many places a chunk has: a power of two, at most 4,096. */
  readonly chunkPlaces: number;
  /** All places are below it. Places of deleted rows are not used again. */
  readonly places: number;
  /** Whether a row is at the place. */
  has(place: number): boolean;
  /** The rows at some places, in this order, in one batch. Each place has a row. */
  rowsAt(places: readonly number[]): RecordBatch;
  /** Undefined if the chunk has no rows. */
  chunk(number: number): TableChunk | undefined;
}

/** Where a table differs from an earlier one. */
export interface ChangedPlaces {
  /** The places of the rows that were replaced or deleted, each once, in any order. */
  readonly changed: readonly number[];
  /** All rows from this place on were added. */
  readonly addedFrom: number;
}

/** How a table came from the one before. */
export interface TableChanges extends ChangedPlaces {
  /** The keys of the deleted rows, as plain values. */
  readonly deletedKeys: readonly unknown[];
}
