/**
 * The latest commits, for a watch that begins in the past. They are stored side by side in short arrays,
 * which are dropped whole. Most of these die young, so a commit writes to memory that is in the CPU cache,
 * and needs no write barrier, unlike with a ring buffer.
 *
 * Invariant: timestamps increase, and all commits after `forgottenUpTo` are kept.
 */

import { HistorySegment, TableCommit } from "../engine/history-segment.ts";
import { Table } from "../engine/table.ts";
import type { TableWrite } from "../engine/table-write.ts";
import type { PlainValue } from "../engine/value.ts";
import { BEFORE_ANY, type CommitTimestamp } from "../isolation/timestamp.ts";
import type { Entry } from "../transaction/conflict-policy.ts";

/** A value as of its commit. */
export type CommittedValue = PlainValue | TableCommit;

/** A value as the history keeps it. A table's segment has the commit under its timestamp. */
type KeptValue = PlainValue | HistorySegment;

/**
 * The keys that a commit wrote, and their values in the same order. The value of a deleted key is undefined.
 */
export interface Committed {
  readonly timestamp: CommitTimestamp;
  readonly keys: readonly string[];
  readonly values: readonly (CommittedValue | undefined)[];
}

/** The writes of a commit, excluding dropped ones. Called once, within the commit. */
export function committedOf(timestamp: CommitTimestamp, entries: readonly Entry[]): Committed {
  const kept = entries.filter(({ isDropped }) => !isDropped);
  return {
    timestamp,
    keys: kept.map(({ key }) => key),
    values: kept.map((entry) => valueAt(timestamp, keptValueOf(timestamp, entry))),
  };
}

/** Called once for each write, within its commit. */
export function keptValueOf(
  timestamp: CommitTimestamp,
  { result, rows, isDerived }: Entry,
): KeptValue | undefined {
  if (rows !== undefined) return (rows as TableWrite).segment;
  return result instanceof Table ? result.history.installed(timestamp, isDerived) : result;
}

function valueAt(timestamp: CommitTimestamp, value: KeptValue | undefined): CommittedValue | undefined {
  return value instanceof HistorySegment ? value.commitAt(timestamp) : value;
}

const SEGMENT_COMMITS_MAX = 64;

/** Consecutive commits. */
class Segment {
  /** The timestamp, key and value of each write. */
  readonly writes: (CommitTimestamp | string | KeptValue | undefined)[];
  length = 0;
  commits = 0;
  last = BEFORE_ANY;
  /** The segments of tables among the values. */
  readonly releases: HistorySegment[] = [];

  constructor(commits: number) {
    this.writes = new Array(3 * commits);
  }

  *[Symbol.iterator](): IterableIterator<Committed> {
    const { writes } = this;
    for (let at = 0; at < this.length; ) {
      const timestamp = writes[at] as CommitTimestamp;
      const keys: string[] = [];
      const values: (CommittedValue | undefined)[] = [];
      for (; writes[at] === timestamp; at += 3) {
        keys.push(writes[at + 1] as string);
        values.push(valueAt(timestamp, writes[at + 2] as KeptValue | undefined));
      }
      yield { timestamp, keys, values };
    }
  }
}

export class CommitHistory {
  readonly #commitsMax: number;
  /** At most a sixteenth more commits than `#commitsMax` stay in memory. */
  readonly #segmentCommits: number;
  /** Oldest first. The last one is `#current`. */
  readonly #segments: Segment[];
  #current: Segment;
  /** In all segments. */
  #commits = 0;
  /** The last commit that is in no segment. */
  #droppedUpTo: CommitTimestamp;

  /** @param commitsMax how many commits are kept; may be 0. */
  constructor(commitsMax: number, lastCommit: CommitTimestamp) {
    this.#commitsMax = commitsMax;
    this.#segmentCommits = Math.min(SEGMENT_COMMITS_MAX, Math.ceil(commitsMax / 16));
    this.#current = new Segment(this.#segmentCommits);
    this.#segments = [this.#current];
    this.#droppedUpTo = lastCommit;
  }

  /** At least one commit up to this timestamp is missing. */
  get forgottenUpTo(): CommitTimestamp {
    const surplus = this.#commits - this.#commitsMax;
    return surplus > 0 ? [...this.#segments[0]!][surplus - 1]!.timestamp : this.#droppedUpTo;
  }

  addCommit({ timestamp, keys, values }: Committed): void {
    for (const [i, value] of values.entries())
      this.add(timestamp, keys[i]!, value instanceof TableCommit ? value.segment : value);
  }

  /** Adds one write of a commit. */
  add(timestamp: CommitTimestamp, key: string, value: KeptValue | undefined): void {
    if (this.#commitsMax === 0) {
      this.#droppedUpTo = timestamp;
      if (value instanceof HistorySegment) value.release(timestamp);
      return;
    }
    let segment = this.#current;
    if (timestamp !== segment.last) {
      if (segment.commits === this.#segmentCommits) segment = this.#startSegment();
      segment.commits++;
      segment.last = timestamp;
      if (++this.#commits === this.#commitsMax + this.#segmentCommits) this.#dropOldest();
    }
    const { writes, length } = segment;
    writes[length] = timestamp;
    writes[length + 1] = key;
    writes[length + 2] = value;
    segment.length = length + 3;
    if ((length === 0 || writes[length - 1] !== value) && value instanceof HistorySegment)
      segment.releases.push(value);
  }

  /** Oldest first. */
  *[Symbol.iterator](): IterableIterator<Committed> {
    const { forgottenUpTo } = this;
    for (const segment of this.#segments)
      for (const committed of segment) if (committed.timestamp > forgottenUpTo) yield committed;
  }

  #startSegment(): Segment {
    this.#current = new Segment(this.#segmentCommits);
    this.#segments.push(this.#current);
    return this.#current;
  }

  #dropOldest(): void {
    const { commits, last, releases } = this.#segments.shift()!;
    for (const value of releases) value.release(last);
    this.#commits -= commits;
    this.#droppedUpTo = last;
  }
}
