/**
 * One generation of a chunk: a few thousand rows of a table, with consecutive row ids.
 *
 * The columns hold the newest values. A write changes numbers in place, and puts any other row beside the
 * columns. Either way it adds the old state to the undo log, under the stamp of the version that it creates.
 * So all versions of the table can share the chunk, and each reads it as of its own stamp (Neumann, Mühlbauer
 * and Kemper, SIGMOD 2015).
 *
 * - The rows that a version reads never change.
 * - RW-17: a generation writes only to arrays that it has allocated, and that nothing else refers to.
 *   Exposing the columns or sharing them with another generation freezes them: the next write copies that
 *   column.
 *
 * Nothing points to a later generation, so a version that is kept holds one generation of each chunk.
 */

import { Data, type RecordBatch } from "apache-arrow";
import type { KeyReader, KeyValue } from "../arrow/key-value.ts";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import type { RowFormat } from "../row-codec/row-format.ts";
import { type ChangedRow, DELETED } from "./changed-row.ts";
import { fitsInPlace, type InPlaceColumn } from "./in-place.ts";
import { type KeyColumns, keysReader } from "./key-column.ts";
import { BESIDE, UndoLog } from "./undo-log.ts";

/** A batch that holds the rows of several chunks. It does not refer to the batch, which may be freed. */
export class Source {
  /** An estimate of how many chunks of the newest version have rows here. */
  users: number;
  /** Chunks with lower numbers no longer have rows here. */
  next = 0;

  constructor(users: number) {
    this.users = users;
  }
}

/** Where the rows of a chunk were when its columns were last written. */
export interface ChunkBase {
  readonly source: Source;
  /** The position of the chunk's first row in the batch. */
  readonly start: number;
  readonly rows: number;
  /** The number of rows before each row id; undefined if the rows occupy the first ids without a gap. */
  readonly ranks: Uint16Array | undefined;
}

type Numbers = { [index: number]: unknown; slice(from: number, to: number): Numbers };

const NO_COLUMNS: readonly Data[] = [];
const NO_BASE: ChunkBase = { source: new Source(0), start: 0, rows: 0, ranks: undefined };
const noKey: KeyReader = () => null;

export class Chunk {
  /** The stamp of the last write, or of the version that made this generation. */
  lastWrite = 0;
  /** The rows that replace those in the columns or follow them, by row id. */
  #beside: Map<number, ChangedRow> | undefined = undefined;
  readonly ranks: Uint16Array | undefined;
  /** The position of the chunk's first row in `columns`. */
  readonly first: number;
  /** The number of its rows in the columns. */
  readonly rows: number;
  #columns: readonly Data[];
  readonly #keyAt: KeyReader;
  /** The arrays that may be written, by column. */
  #writable: (Numbers | undefined)[] | undefined = undefined;
  #undo: UndoLog | undefined = undefined;
  /** The version that made this generation needs no undo records, since no older one can read it. */
  #createdAt = 0;
  readonly base: ChunkBase;
  /** The batch that `columns` belong to. Such a chunk is never written; its successor is. */
  readonly batch: RecordBatch | undefined;
  /** For each column that was never written in place, the whole column of the batch. */
  #origins: readonly (Data | undefined)[];

  private constructor(
    base: ChunkBase,
    batch: RecordBatch | undefined,
    columns: readonly Data[],
    keyAt: KeyReader,
  ) {
    this.ranks = base.ranks;
    this.first = batch === undefined ? 0 : base.start;
    this.rows = base.rows;
    this.#columns = columns;
    this.#keyAt = keyAt;
    this.base = base;
    this.batch = batch;
    this.#origins = columns;
  }

  /** A chunk over rows of a batch, without a copy. @param keyAt reads the key column of the batch */
  static over(batch: RecordBatch, keyAt: KeyReader, base: ChunkBase): Chunk {
    return new Chunk(base, batch, batch.data.children, keyAt);
  }

  /** A chunk without rows, which the version with this stamp may write. */
  static empty(stamp: number): Chunk {
    const chunk = new Chunk(NO_BASE, undefined, NO_COLUMNS, noKey);
    chunk.lastWrite = chunk.#createdAt = stamp;
    return chunk;
  }

  /** The newest values. They may change with the next write, unless `freeze` is called. */
  get columns(): readonly Data[] {
    return this.#columns;
  }

  get origins(): readonly (Data | undefined)[] {
    return this.#origins;
  }

  /** The number of rows that are stored beside the columns, or deleted. */
  get besideCount(): number {
    return this.#beside?.size ?? 0;
  }

  /** Whether a write has to go to a successor. */
  isSealed(undoMax: number): boolean {
    return this.batch !== undefined || (this.#undo !== undefined && this.#undo.length >= undoMax);
  }

  freeze(): readonly Data[] {
    this.#writable = undefined;
    return this.#columns;
  }

  /**
   * A new generation with the rows of the version `asOf` and an empty undo log.
   *
   * @param stamp of the version that will write it
   * @param keyColumn the position of the key column
   */
  successor(asOf: number, stamp: number, keyColumn: KeyColumns): Chunk {
    const { first, rows } = this;
    const isWhole = this.batch === undefined || this.batch.numRows === rows;
    const columns = isWhole ? this.freeze() : this.#columns.map((column) => column.slice(first, rows));
    const keyAt = this.batch === undefined ? this.#keyAt : keysReader(columns, keyColumn);
    const next = new Chunk(this.base, undefined, columns, keyAt);
    next.lastWrite = next.#createdAt = stamp;
    next.#origins = this.#origins;
    next.#beside = this.#beside && new Map(this.#beside);
    if (this.lastWrite > asOf) {
      this.#undo?.eachAfter(asOf, (place, column, old) => {
        if (column !== BESIDE) next.#arrayOf(column)[next.indexOf(place)] = old;
        else if (old === undefined) next.#beside!.delete(place);
        else next.#beside!.set(place, old as ChangedRow);
      });
    }
    return next;
  }

  /** This generation if the version `stamp` reads its newest state; otherwise a copy with the older one. */
  asOf(stamp: number, keyColumn: KeyColumns): Chunk {
    return this.lastWrite <= stamp ? this : this.successor(stamp, stamp, keyColumn);
  }

  /**
   * Replaces, adds or deletes a row, and returns whether that was done in place. The chunk is not sealed.
   *
   * @param plan undefined if no row of the table can be written in place
   */
  write(place: number, row: ChangedRow, stamp: number, plan: readonly InPlaceColumn[] | undefined): boolean {
    this.lastWrite = stamp;
    const old = this.#beside?.get(place);
    const index = old === undefined && row.row < 0 && row !== DELETED ? this.indexOf(place) : -1;
    if (index >= 0 && plan !== undefined && fitsInPlace(plan, this.#columns, index, row.source as KeptRow)) {
      this.#writeNumbers(place, index, row.source as KeptRow, plan);
      return true;
    }
    this.#remember(place, BESIDE, old);
    this.#beside ??= new Map();
    this.#beside.set(place, row);
    return false;
  }

  /**
   * The position in the columns of the row with this id, or -1. A row beside the columns takes precedence.
   */
  indexOf(place: number): number {
    const { ranks, first } = this;
    if (ranks === undefined) return place < this.rows ? first + place : -1;
    return ranks[place + 1] === ranks[place] ? -1 : first + ranks[place]!;
  }

  /** The row beside the columns as of a version, which may be `DELETED`. */
  besideAt(place: number, stamp: number): ChangedRow | undefined {
    if (this.#beside === undefined) return undefined;
    return this.#isNewer(place, stamp) ? this.#olderBeside(place, stamp) : this.#beside.get(place);
  }

  has(place: number, stamp: number): boolean {
    const beside = this.besideAt(place, stamp);
    return beside === undefined ? this.indexOf(place) >= 0 : beside !== DELETED;
  }

  /** Null if the row has no key, undefined if the row does not exist. */
  keyAt(place: number, stamp: number): KeyValue | null | undefined {
    const beside = this.besideAt(place, stamp);
    if (beside !== undefined) return beside === DELETED ? undefined : beside.key;
    const index = this.indexOf(place);
    return index < 0 ? undefined : this.#keyAt(index);
  }

  /** The row as of a version, as a new plain object. Undefined if the row does not exist. */
  read(place: number, stamp: number, format: RowFormat): Record<string, unknown> | undefined {
    const beside = this.besideAt(place, stamp);
    if (beside !== undefined) {
      if (beside === DELETED) return undefined;
      const { source, row } = beside;
      return row < 0
        ? format.copy(source as KeptRow)
        : format.read((source as RecordBatch).data.children, row);
    }
    const index = this.indexOf(place);
    if (index < 0) return undefined;
    const row = format.read(this.#columns, index);
    if (this.#isNewer(place, stamp)) this.#undoInto(row, place, stamp, format.names);
    return row;
  }

  /** Columns of one row with its values as of a version. Undefined if `columns` still has these values. */
  olderColumns(place: number, stamp: number): readonly Data[] | undefined {
    if (!this.#isNewer(place, stamp)) return undefined;
    const columns = this.#columns.map((column) => column.slice(this.indexOf(place), 1));
    this.#undo!.eachAfter(stamp, (at, column, old) => {
      if (at !== place || column === BESIDE) return;
      const values: Numbers = columns[column]!.values.slice(0, 1);
      values[0] = old;
      columns[column] = withValues(columns[column]!, values);
    });
    return columns;
  }

  /** The number that a version reads in a column, if a later write has replaced it in place. */
  olderNumber(place: number, position: number, stamp: number): unknown {
    return this.lastWrite > stamp ? this.#undo?.oldValue(stamp, place, position) : undefined;
  }

  /** Visits the newest rows beside the columns, in row id order. */
  eachBeside(visit: (row: ChangedRow, place: number) => void): void {
    const beside = this.#beside;
    if (beside === undefined) return;
    // `Uint16Array.from` of an iterator is several times slower than this loop.
    const places = new Uint16Array(beside.size);
    let count = 0;
    for (const place of beside.keys()) places[count++] = place;
    places.sort();
    for (let i = 0; i < count; i++) visit(beside.get(places[i]!)!, places[i]!);
  }

  #isNewer(place: number, stamp: number): boolean {
    return this.lastWrite > stamp && this.#undo !== undefined && this.#undo.hasAfter(stamp, place);
  }

  #olderBeside(place: number, stamp: number): ChangedRow | undefined {
    let row = this.#beside!.get(place);
    this.#undo!.eachAfter(stamp, (at, column, old) => {
      if (at === place && column === BESIDE) row = old as ChangedRow | undefined;
    });
    return row;
  }

  #undoInto(row: Record<string, unknown>, place: number, stamp: number, names: readonly string[]): void {
    this.#undo!.eachAfter(stamp, (at, column, old) => {
      if (at === place && column !== BESIDE) row[names[column]!] = old;
    });
  }

  #writeNumbers(place: number, index: number, row: KeptRow, plan: readonly InPlaceColumn[]): void {
    for (let i = 0; i < plan.length; i++) {
      const { position, name, kind } = plan[i]!;
      if (kind !== "number") continue;
      const value = row[name];
      const old = this.#columns[position]!.values[index];
      if (value === null || Object.is(old, value)) continue;
      this.#remember(place, position, old);
      this.#arrayOf(position)[index] = value;
    }
  }

  #remember(place: number, column: number, old: unknown): void {
    if (this.lastWrite === this.#createdAt) return;
    this.#undo ??= new UndoLog();
    this.#undo.add(this.lastWrite, place, column, old);
  }

  /** The values of a column for writing. A frozen array is copied first (RW-17). */
  #arrayOf(position: number): Numbers {
    const known = this.#writable?.[position];
    if (known !== undefined) return known;
    const column = this.#columns[position]!;
    // `slice` of a `Buffer` does not copy.
    const values: Numbers = Uint8Array.prototype.slice.call(column.values, 0, this.rows);
    this.#columns = this.#columns.with(position, withValues(column, values));
    if (this.#origins[position] !== undefined) this.#origins = this.#origins.with(position, undefined);
    this.#writable ??= new Array(this.#columns.length).fill(undefined);
    this.#writable[position] = values;
    return values;
  }
}

/** A column of numbers with other values and the same nulls. */
function withValues(column: Data, values: unknown): Data {
  const { type, offset, length, nullCount, nullBitmap } = column;
  return new Data(type, offset, length, nullCount, [undefined, values, nullBitmap] as never);
}
