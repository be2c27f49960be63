/**
 * The in-memory directory of the database: the segments of each key, and the totals of all records. It is
 * built at open. With it a write knows which records to put and which to delete, without reading first. It
 * takes about 150 bytes per key.
 *
 * The segments of a key are numbered from 0, without a gap (SF-3). A put overwrites the first records of a
 * key, and an append adds a record after the last.
 */
import type { CommitTimestamp } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { LargeMap } from "@khonsu/core/isolation";
import type { RowSize } from "./images/row-size.ts";
import { HEAD_KEY, segmentKey, TAG } from "./key-codec.ts";
import { encodeShortHead } from "./record.ts";
import { type Counted, RecordCounter } from "./record-counter.ts";
import type { SchemaTable } from "./schema-table.ts";
import { type Part, packed } from "./segments/segment-part.ts";
import type { StoredTable } from "./tables/stored-table.ts";
import type { TableChange } from "./tables/table-change.ts";
import { TableDirectory } from "./tables/table-directory.ts";
import type { Totals } from "./totals.ts";
import type { WriteBatch } from "./write-batch.ts";

export type Segment = Counted;

/**
 * An entry of the directory. It is changed in place, because new long-lived objects are the most expensive
 * for the garbage collector.
 */
type KeptSegment = { -readonly [name in keyof Segment]: Segment[name] };

export class StoreContents {
  readonly #counter = new RecordCounter();
  /** The keys whose rows were changed individually. They may have segments too. */
  readonly tables = new TableDirectory(this.#counter);
  readonly #segments = new LargeMap<string, KeptSegment[]>();

  get totals(): Totals {
    return this.#counter.totals;
  }

  get schemas(): SchemaTable {
    return this.#counter.schemas;
  }

  /** The number of keys. */
  get size(): number {
    let size = this.#segments.size;
    for (const key of this.tables.keys()) if (!this.#segments.has(key)) size++;
    return size;
  }

  has(key: string): boolean {
    return this.#segments.has(key) || this.tables.has(key);
  }

  /** The keys that have segments. */
  keys(): IterableIterator<string> {
    return this.#segments.keys();
  }

  /** The segments of `key` in order; none if the key is absent. */
  segments(key: string): readonly Segment[] {
    return this.#segments.get(key) ?? [];
  }

  /** Adds a segment record of the database, at open. */
  restore(key: string, segment: Segment): void {
    const segments = this.#segments.get(key);
    if (segments === undefined) this.#segments.set(key, [{ ...segment }]);
    else segments.push({ ...segment });
    this.#counter.count(segment);
  }

  /** The average size of a row in the key's segments, and in its records of chunks and rows. */
  rowSizeWithoutImage(key: string): RowSize {
    const earlier = this.tables.get(key)?.earlierRecords.map(({ counted }) => counted) ?? [];
    let [rows, bytes] = [0, 0];
    for (const record of this.segments(key).concat(earlier)) {
      rows += record.rows;
      bytes += record.bytes;
    }
    return { bytes: rows === 0 ? 0 : Math.ceil(bytes / rows), wide: [] };
  }

  /** Writes a group's changes to a table. @param timestamp that of the last of them */
  changeTable(key: string, change: TableChange, timestamp: number, batch: WriteBatch): StoredTable {
    let stored = this.tables.get(key);
    if (stored === undefined) {
      stored = this.tables.create(key);
      stored.rowSize = this.rowSizeWithoutImage(key);
    }
    if (change.mutations === undefined) this.retireSegments(stored, batch);
    this.tables.change(stored, change, timestamp, batch);
    return stored;
  }

  /** Deletes the segments of a table that gets an image in the same batch. */
  retireSegments(stored: StoredTable, batch: WriteBatch): void {
    stored.addDeadRanges(
      this.segments(stored.key).map((counted, number) => ({ tag: TAG.segment, number, counted })),
    );
    this.#deleteSegments(stored.key, batch);
  }

  /**
   * Keeps the first `keep` segments of `key`, and replaces all others by `chunks`.
   *
   * @returns the new segments. The list is the same object until the key is deleted.
   */
  replaceFrom(
    key: string,
    keep: number,
    chunks: readonly RecordBatch[],
    timestamp: CommitTimestamp,
    batch: WriteBatch,
  ): readonly Segment[] {
    let segments = this.#segments.get(key);
    if (segments === undefined) {
      segments = [];
      this.#segments.set(key, segments);
    }
    let number = keep;
    for (const part of packed(chunks)) {
      const written = this.#write(key, number, part, timestamp, batch);
      const former = segments[number++];
      if (former === undefined) {
        segments.push(written);
      } else {
        this.#counter.uncount(former);
        former.rows = written.rows;
        former.bytes = written.bytes;
        former.checksum = written.checksum;
        former.schema = written.schema;
      }
    }
    this.#discardFrom(number, key, segments, batch);
    return segments;
  }

  /** Deletes the key with all of its records. */
  delete(key: string, batch: WriteBatch): void {
    this.tables.delete(key, batch);
    this.#deleteSegments(key, batch);
  }

  #deleteSegments(key: string, batch: WriteBatch): void {
    const segments = this.#segments.get(key);
    if (segments === undefined) return;
    this.#discardFrom(0, key, segments, batch);
    this.#segments.delete(key);
  }

  /** Ends a group: deletes unused schemas, and writes the head with the new totals. */
  finish(timestamp: CommitTimestamp, batch: WriteBatch): void {
    this.schemas.sweep(batch);
    const { records, bytes, digest } = this.totals;
    batch.put(HEAD_KEY, encodeShortHead(HEAD_KEY, { timestamp, records, bytes, digest }));
  }

  #write(
    key: string,
    number: number,
    part: Part,
    timestamp: CommitTimestamp,
    batch: WriteBatch,
  ): KeptSegment {
    return this.#counter.write(segmentKey(key, number), part, timestamp, batch);
  }

  #discardFrom(from: number, key: string, segments: KeptSegment[], batch: WriteBatch): void {
    if (segments.length === from) return;
    for (let number = from; number < segments.length; number++) {
      this.#counter.uncount(segments[number]!);
      batch.delete(segmentKey(key, number));
    }
    segments.length = from;
  }
}
