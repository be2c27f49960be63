/**
 * The bookkeeping of one table's log: its records, the dirty chunks, and when a checkpoint is due (SF-11).
 *
 * A chunk is dirty while the log has changes that the chunk's record lacks. Each log record earns credit,
 * which pays for writing the chunks that have been dirty longest. So a group writes in proportion to its
 * changes, and all chunks have had their turn before the log weighs a fixed share of the table.
 */

import type { Counted } from "../record-counter.ts";
import { forEachChange, type LogEntry } from "./log-record.ts";

export interface LogRecord {
  readonly number: number;
  readonly timestamp: number;
  readonly counted: Counted;
  /** What it costs to keep the record, in bytes. */
  weight: number;
}

/** A lighter log needs no checkpoint. */
const WEIGHT_MIN = 2 ** 15;
/** Opening a store reads a record of any size in about the time in which it replays this many bytes. */
const RECORD_WEIGHT = 256;
/** The bytes of chunks that a checkpoint writes for each byte of weight. */
const CREDIT_PER_WEIGHT = 2;
/** Bounds the deletions of a group. Replay skips the records that are left over. */
const TRIMMED_MAX = 1024;
/** Numbers start again at 0 here. Timestamps give the order of the records. */
const NUMBERS = 2 ** 31;

export class TableLog {
  /** Oldest first, once `isReplayed`. */
  readonly records: LogRecord[] = [];
  /** False while the dirty chunks are unknown, between opening and loading. */
  isReplayed = true;
  readonly #chunkRows: number;
  /** By chunk number: the timestamp of the first record that the chunk lacks. Oldest first. */
  readonly #dirty = new Map<number, number>();
  #weight = 0;
  /** Negative after a chunk that has cost more than there was. */
  #credit = 0;

  constructor(chunkRows: number) {
    this.#chunkRows = chunkRows;
  }

  get nextNumber(): number {
    return ((this.records.at(-1)?.number ?? -1) + 1) % NUMBERS;
  }

  /** Adds a record of the database, at open. */
  restore(number: number, timestamp: number, counted: Counted): void {
    this.records.push({ number, timestamp, counted, weight: 0 });
    this.isReplayed = false;
  }

  /** Orders the records. The caller then passes each to `note`, and sets `isReplayed`. */
  startReplay(): void {
    this.records.sort((a, b) => a.timestamp - b.timestamp);
    this.isReplayed = false;
    this.#dirty.clear();
    this.#weight = 0;
  }

  /** Adds a new record. @param rowBytes as for `note` */
  append(timestamp: number, counted: Counted, entries: readonly LogEntry[], rowBytes: number): void {
    const record = { number: this.nextNumber, timestamp, counted, weight: 0 };
    this.records.push(record);
    this.note(record, entries, rowBytes, () => false);
    this.#credit += CREDIT_PER_WEIGHT * record.weight;
    // Saved credit would be spent by a single group.
    if (this.#weight < WEIGHT_MIN || this.#dirty.size === 0) this.#credit = Math.min(0, this.#credit);
  }

  /**
   * Weighs a record, and marks its chunks as dirty.
   *
   * @param rowBytes the size of a stored row. A deleted row takes that space until its chunk is written.
   * @param hasRecord whether a chunk already has the changes of the record
   */
  note(
    record: LogRecord,
    entries: readonly LogEntry[],
    rowBytes: number,
    hasRecord: (chunk: number) => boolean,
  ): void {
    record.weight = RECORD_WEIGHT + record.counted.bytes;
    forEachChange(entries, (rowId, { cells }) => {
      const chunk = Math.floor(rowId / this.#chunkRows);
      if (hasRecord(chunk)) return;
      if (!this.#dirty.has(chunk)) this.#dirty.set(chunk, record.timestamp);
      if (cells === undefined) record.weight += rowBytes;
    });
    this.#weight += record.weight;
  }

  /** The chunk that has been dirty longest. */
  get oldestDirty(): number | undefined {
    return this.#dirty.keys().next().value;
  }

  /** The chunk that the checkpoint has to write now, if there is one. */
  dueChunk(): number | undefined {
    if (this.#dirty.size === 0) this.#credit = Math.min(0, this.#credit);
    return this.#credit > 0 ? this.oldestDirty : undefined;
  }

  /** @param cost the bytes that the checkpoint has written; 0 if the chunk had to be written anyway */
  markClean(chunk: number, cost: number): void {
    this.#dirty.delete(chunk);
    this.#credit -= cost;
  }

  /** A table that has shrunk must not grow its log to pay for the chunks that it once had. */
  limitDebt(chunkBytes: number): void {
    this.#credit = Math.max(this.#credit, -chunkBytes);
  }

  /** Removes and returns the oldest records, if no chunk lacks them. */
  trim(): LogRecord[] {
    const { records } = this;
    const needed = this.#dirty.values().next().value ?? Number.POSITIVE_INFINITY;
    let count = 0;
    while (count < Math.min(records.length, TRIMMED_MAX) && records[count]!.timestamp < needed)
      this.#weight -= records[count++]!.weight;
    return records.splice(0, count);
  }
}
