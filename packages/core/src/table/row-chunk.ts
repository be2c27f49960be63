/**
 * The rows of some thousand neighbouring places of a table. Most of them stand in columns; those that were
 * changed since the columns were written stand beside them in a log.
 *
 * What a chunk holds never changes. How it holds it does: `renewal.ts` gives it new columns, for all
 * versions of the table that share the chunk.
 */

import type { RecordBatch } from "apache-arrow";
import type { KeyReader, KeyValue } from "../arrow/key-value.ts";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import { ChangeLog } from "./change-log.ts";

/** Columns that chunks share. Each chunk has a part of their rows. */
export class Columns {
  readonly batch: RecordBatch;
  readonly keyAt: KeyReader;
  /** How many chunks of the newest version have rows here. */
  users: number;
  /** Of the chunks before this number, none has rows here any more. */
  next = 0;

  constructor(batch: RecordBatch, keyAt: KeyReader, users: number) {
    this.batch = batch;
    this.keyAt = keyAt;
    this.users = users;
  }
}

/** A row that was changed since its chunk was written: a plain one, or one of the batch in which it came. */
export class ChangedRow {
  readonly key: KeyValue | null;
  readonly source: KeptRow | RecordBatch;
  /** The position in the batch; -1 for a plain row. */
  readonly row: number;

  constructor(key: KeyValue | null, source: KeptRow | RecordBatch, row: number) {
    this.key = key;
    this.source = source;
    this.row = row;
  }
}

/** Stands at the place of a row that was deleted. */
export const DELETED = new ChangedRow(null, {}, -1);

/** A log may have so many overwritten entries, and one more for each that counts. */
const OVERWRITTEN_MAX = 32;

export class Chunk {
  columns: Columns | undefined;
  /** Its first row in the columns. */
  start: number;
  /** How many rows it has in the columns. */
  rows: number;
  /** How many of these stand before each place; undefined if the first places have one each. */
  ranks: Uint16Array | undefined;
  /** The number of places that have a changed row. */
  changes = 0;
  #log: ChangeLog<ChangedRow> | undefined = undefined;
  /** How many entries of the log are those of this chunk. Later ones belong to its copies. */
  #logged = 0;

  constructor(columns: Columns | undefined, start: number, rows: number, ranks?: Uint16Array) {
    this.columns = columns;
    this.start = start;
    this.rows = rows;
    this.ranks = ranks;
  }

  copy(): Chunk {
    const copy = new Chunk(this.columns, this.start, this.rows, this.ranks);
    copy.changes = this.changes;
    copy.#log = this.#log;
    copy.#logged = this.#logged;
    return copy;
  }

  /**
   * Changes a row. Only on a copy that no version has yet.
   *
   * @returns whether the place was as in the columns
   */
  put(place: number, row: ChangedRow): boolean {
    const isNew = this.changedAt(place) === undefined;
    if (isNew) this.changes++;
    let log = this.#log;
    // Another copy may have added to the log, such as one of a transaction that did not commit.
    if (log?.length !== this.#logged || this.#logged >= 2 * this.changes + OVERWRITTEN_MAX)
      log = this.#newLog();
    log.add(place, row);
    this.#log = log;
    this.#logged = log.length;
    return isNew;
  }

  /**
   * Takes over columns that have all rows of the chunk, from row `start` on.
   *
   * @param places how many places a chunk has; undefined if each row stands where it stood before
   */
  moveTo(columns: Columns, start: number, rows: number, places: number | undefined): void {
    if (this.changes > 0 && places !== undefined) {
      this.ranks = this.#isDense(rows) ? undefined : this.#newRanks(places);
    }
    if (this.columns !== undefined) this.columns.users--;
    this.columns = columns;
    this.start = start;
    this.rows = rows;
    this.#log = undefined;
    this.#logged = 0;
    this.changes = 0;
  }

  /** The changed row of a place, which may be `DELETED`; undefined if the place is as in the columns. */
  changedAt(place: number): ChangedRow | undefined {
    return this.#log?.at(place, this.#logged);
  }

  /** Visits the changed rows, in the order of their places. */
  eachChanged(visit: (row: ChangedRow, place: number) => void): void {
    this.#log?.each(this.#logged, visit);
  }

  /** The row of a place in the columns, or -1. It does not count where the place was changed. */
  columnRowAt(place: number): number {
    const { ranks, start } = this;
    if (ranks === undefined) return place < this.rows ? start + place : -1;
    return ranks[place + 1] === ranks[place] ? -1 : start + ranks[place]!;
  }

  /** Null if the row has no key, undefined if no row is there. */
  keyAt(place: number): KeyValue | null | undefined {
    const changed = this.changedAt(place);
    if (changed !== undefined) return changed === DELETED ? undefined : changed.key;
    const row = this.columnRowAt(place);
    return row < 0 ? undefined : this.columns!.keyAt(row);
  }

  /**
   * Visits the rows from a place on, in order: pieces of the columns, and changed rows.
   *
   * @param from a place before which all rows are left out
   */
  visit(
    onColumns: (columns: Columns, start: number, length: number) => void,
    onChanged: (row: ChangedRow) => void,
    from = 0,
  ): void {
    const { columns, start, rows, ranks } = this;
    const rankOf = (place: number) => (ranks === undefined ? Math.min(place, rows) : ranks[place]!);
    let next = rankOf(from);
    const upTo = (rank: number) => {
      if (rank > next) onColumns(columns!, start + next, rank - next);
    };
    this.eachChanged((row, place) => {
      if (place < from) return;
      upTo(rankOf(place));
      next = rankOf(place + 1);
      if (row !== DELETED) onChanged(row);
    });
    upTo(rows);
  }

  /** The places without a row that have a row behind them. */
  missing(places: number): readonly number[] {
    const ranks = this.#newRanks(places);
    const missing: number[] = [];
    if (ranks === undefined) return missing;
    const rows = ranks[places]!;
    for (let place = 0; ranks[place]! < rows; place++) {
      if (ranks[place + 1] === ranks[place]) missing.push(place);
    }
    return missing;
  }

  #newLog(): ChangeLog<ChangedRow> {
    const log = new ChangeLog<ChangedRow>();
    this.eachChanged((row, place) => log.add(place, row));
    return log;
  }

  /** Whether the chunk's rows, of which there are so many, stand at its first places without a gap. */
  #isDense(rows: number): boolean {
    if (this.ranks !== undefined) return false;
    let end = this.rows;
    let hasDeletions = false;
    this.eachChanged((row, place) => {
      hasDeletions ||= row === DELETED;
      end = Math.max(end, place + 1);
    });
    return !hasDeletions && end === rows;
  }

  /** `ranks` as they are once all rows stand in columns. */
  #newRanks(places: number): Uint16Array | undefined {
    const ranks = new Uint16Array(places + 1);
    for (let place = 0; place < places; place++) ranks[place + 1] = this.columnRowAt(place) < 0 ? 0 : 1;
    this.eachChanged((row, place) => {
      ranks[place + 1] = row === DELETED ? 0 : 1;
    });
    for (let place = 0; place < places; place++) ranks[place + 1]! += ranks[place]!;
    const rows = ranks[places]!;
    return ranks[rows] === rows ? undefined : ranks;
  }
}
