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
import { HEAD_KEY, segmentKey } from "./key-codec.ts";
import { encodeShortHead } from "./record.ts";
import { type Counted, RecordCounter } from "./record-counter.ts";
import type { SchemaTable } from "./schema-table.ts";
import { type Part, packed } from "./segments/segment-part.ts";
import type { Extent } from "./tables/stored-table.ts";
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

  extentOfSegments(key: string): Extent {
    const extent = { rows: 0, bytes: 0 };
    for (const { rows, bytes } of this.segments(key)) {
      extent.rows += rows;
      extent.bytes += bytes;
    }
    return extent;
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
    this.deleteSegments(key, batch);
  }

  deleteSegments(key: string, batch: WriteBatch): void {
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
