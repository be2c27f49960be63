/**
 * Merges the segments of keys when `merge-policy.ts` requires it. It reads the segments and combines their
 * rows, and the next group of commits replaces them with one segment. Both are in one atomic batch, so a
 * crash cannot separate them (SF-7).
 */
import { type CommitTimestamp, concatBatches } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { Segment, StoreContents } from "../contents.ts";
import type { LevelDatabase } from "../database.ts";
import { corrupt, quoted } from "../failures.ts";
import type { KeyChange } from "../group.ts";
import { segmentKey } from "../key-codec.ts";
import { unseal } from "../record.ts";
import { mergeDue } from "./merge-policy.ts";
import { decodeSegment } from "./segment-reader.ts";

/** A group accepts no further merges once they reach this size. The others wait for the next group. */
const GROUP_BYTES_MAX = 8 * 2 ** 20;

/** The segments of `key` starting at index `keep`, as one batch. */
export interface MergedSegments {
  readonly key: string;
  readonly keep: number;
  readonly rows: RecordBatch;
  /** The last commit in the segments. */
  readonly timestamp: CommitTimestamp;
}

export class SegmentMerger {
  readonly #database: LevelDatabase;
  readonly #contents: StoreContents;
  /** Keys whose segments were due for a merge when they were last written. */
  readonly #due = new Set<string>();

  constructor(database: LevelDatabase, contents: StoreContents) {
    this.#database = database;
    this.#contents = contents;
    for (const key of contents.keys()) this.notice(key, contents.segments(key));
  }

  /** Whether `take` may return a merge. */
  get isDue(): boolean {
    return this.#due.size > 0;
  }

  /** Called when the segments of `key` have changed. */
  notice(key: string, segments: readonly Segment[]): void {
    if (mergeDue(segments) > 0) this.#due.add(key);
  }

  /** The merges for a group with `changes`. Keys that the group replaces or deletes need none. */
  async take(changes: ReadonlyMap<string, KeyChange>): Promise<MergedSegments[]> {
    const merged: MergedSegments[] = [];
    let bytes = 0;
    for (const key of this.#due) {
      if (bytes >= GROUP_BYTES_MAX) break;
      this.#due.delete(key);
      const segments = this.#contents.segments(key);
      const run = mergeDue(segments);
      const replaced = (changes.get(key)?.kind ?? "append") !== "append";
      if (run === 0 || replaced) continue;
      const keep = segments.length - run;
      for (const segment of segments.slice(keep)) bytes += segment.bytes;
      merged.push(await this.#merge(key, keep, segments.length));
    }
    return merged;
  }

  async #merge(key: string, keep: number, end: number): Promise<MergedSegments> {
    const keys = Array.from({ length: end - keep }, (_, index) => segmentKey(key, keep + index));
    const values = await this.#database.getMany(keys);
    const decoded = values.map((value, index) => {
      const subject = `segment ${keep + index} of key ${quoted(key)}`;
      if (value === undefined) throw corrupt(`${subject} is missing`);
      // The disk may have changed since the check at open.
      if (unseal(keys[index]!, value) === undefined)
        throw corrupt(`the checksum of ${subject} does not match`);
      return decodeSegment(key, keep + index, value, this.#contents.schemas);
    });
    const rows = concatBatches(decoded.flatMap((segment) => segment.batches));
    return { key, keep, rows, timestamp: decoded.at(-1)!.header.timestamp as CommitTimestamp };
  }
}
