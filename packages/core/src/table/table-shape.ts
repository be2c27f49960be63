/**
 * The properties that all versions of a table share: its schema, its key column, and how rows form chunks.
 */

import { type RecordBatch, type Schema, Struct } from "apache-arrow";
import type { Model } from "../arrow/concat.ts";
import { hasDictionaries, haveSameIndexTypes } from "../arrow/index-types.ts";
import type { TableDefinition } from "./definition.ts";
import { type InPlaceColumn, inPlaceColumns } from "./in-place.ts";
import { type KeyColumns, keyNameAt } from "./key-column.ts";
import type { OrderedValues } from "./ordered-values.ts";

/**
 * The index types of the schema are wide enough for the live values. A table gets another shape when they
 * grow, and when an ordered dictionary does.
 */
export interface TableShape extends Model {
  /**
   * Versions with the same object here have the same rows with the same ids, and may share chunks. It has the
   * stamp of the newest such version.
   */
  readonly placement: { lastStamp: number };
  readonly ordered: OrderedValues | undefined;
  /** The type of a row. */
  readonly struct: Struct;
  /** The position of the key column. */
  readonly column: KeyColumns;
  readonly keyColumn: string;
  /** Undefined unless the table is declared. */
  readonly definition: TableDefinition | undefined;
  /** The base-2 logarithm of the number of row ids per chunk. */
  readonly chunkBits: number;
  /** Before a table exceeds this many row ids, its rows are renumbered. Row ids are stored in 32 bits. */
  readonly placesMax: number;
  /** A chunk with this many rows beside its columns is compacted. */
  readonly changesMax: number;
  /** A generation of a chunk with this many undo records is sealed. */
  readonly undoMax: number;
  readonly inPlace: readonly InPlaceColumn[] | undefined;
  readonly hasDictionaries: boolean;
  /** The schema of the most recently added rows, which is known to fit. */
  lastSchema: Schema;
}

/** The parts of a shape that do not follow from the rows. */
export type Layout = Pick<TableShape, "chunkBits" | "placesMax">;

const CHUNK_BITS_MIN = 6;
export const CHUNK_BITS_MAX = 12;
/** The approximate number of bytes copied when a chunk is compacted. */
const CHUNK_BYTES = 2 ** 17;
export const PLACES_MAX = 2 ** 31 - 2 ** CHUNK_BITS_MAX;

/** A chunk is compacted when one in this many rows has changed. */
const ROWS_A_CHANGE = 32;
const CHANGES_MIN = 16;
const UNDO_PER_CHANGE = 2;

export function shapeOf(
  { schema, metadata }: Model,
  column: KeyColumns,
  layout: Layout,
  ordered: OrderedValues | undefined,
): TableShape {
  const { chunkBits, placesMax } = layout;
  return {
    schema,
    metadata,
    placement: { lastStamp: 0 },
    ordered,
    struct: new Struct(schema.fields),
    column,
    keyColumn: keyNameAt(schema, column),
    definition: undefined,
    chunkBits,
    placesMax,
    changesMax: changesMaxOf(2 ** chunkBits),
    undoMax: UNDO_PER_CHANGE * changesMaxOf(2 ** chunkBits),
    inPlace: inPlaceColumns(schema, column),
    hasDictionaries: hasDictionaries(schema),
    lastSchema: schema,
  };
}

/** The shape with the index types of `schema`. */
export function widenedShape(shape: TableShape, schema: Schema): TableShape {
  return haveSameIndexTypes(shape.schema, schema)
    ? shape
    : { ...shape, schema, struct: new Struct(schema.fields) };
}

/** How many of `rows` rows may change before all are compacted. */
export function changesMaxOf(rows: number): number {
  return Math.max(CHANGES_MIN, rows / ROWS_A_CHANGE);
}

/** A layout for rows as wide as those of the batch. */
export function layoutFor({ data, numRows }: RecordBatch): Layout {
  // The buffers of a few rows are mostly padding.
  const width = data.byteLength / Math.max(numRows, 64);
  const bits = Math.floor(Math.log2(CHUNK_BYTES / Math.max(width, 1)));
  return {
    chunkBits: Math.min(CHUNK_BITS_MAX, Math.max(CHUNK_BITS_MIN, bits)),
    placesMax: PLACES_MAX,
  };
}
