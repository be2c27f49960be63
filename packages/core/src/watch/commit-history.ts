/**
 * The latest commits, for a watch that begins in the past. They are stored side by side in short arrays,
 * which are dropped whole. Most of these die young, so a commit writes to memory that is in the CPU cache,
 * and needs no write barrier, unlike with a ring buffer. Consecutive commits to one table share an entry.
 *
 * Invariant: timestamps increase, and all commits after `forgottenUpTo` are kept.
 */

import { HistorySegment, TableCommit } from "../engine/history-segment.ts";
import { Table } from "../engine/table.ts";
import type { TableWrite } from "../engine/table-write.ts";
import type { PlainValue } from "../engine/value.ts";
import { BEFORE_ANY, type CommitTimestamp, next } from "../isolation/timestamp.ts";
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
function keptValueOf(timestamp: CommitTimestamp, { result, rows, isDerived }: Entry): KeptValue | undefined {
  if (rows !== undefined) return (rows as TableWrite).segment;
  return result instanceof Table ? result.history.installed(timestamp, isDerived) : result;
}

function valueAt(timestamp: CommitTimestamp, value: KeptValue | undefined): CommittedValue | undefined {
  return value instanceof HistorySegment ? value.commitAt(timestamp) : value;
}

const SEGMENT_COMMITS_MAX = 64;

/** Consecutive commits. */
class Segment {
  /** The timestamp, key and value of each write. One without a key repeats the write before it until then. */
  readonly writes: (CommitTimestamp | string | KeptValue | undefined)[];
  length = 0;
  commits = 0;
  /** The last commit. Those after `#lastWritten` repeat the last write. */
  last = BEFORE_ANY;
  #lastWritten = BEFORE_ANY;
  lastValue: KeptValue | undefined = undefined;
  /** The segments of tables among the values. */
  readonly releases: HistorySegment[] = [];

  constructor(length: number) {
    this.writes = new Array(length);
  }

  add(timestamp: CommitTimestamp, key: string, value: KeptValue | undefined): void {
    if (this.last !== this.#lastWritten) this.#write(this.last, undefined, undefined);
    if (timestamp !== this.last) this.commits++;
    this.#write(timestamp, key, value);
    if (value !== this.lastValue && value instanceof HistorySegment) this.releases.push(value);
    this.last = timestamp;
    this.lastValue = value;
  }

  list(): Committed[] {
    if (this.last !== this.#lastWritten) this.#write(this.last, undefined, undefined);
    const { writes } = this;
    const commits: { timestamp: CommitTimestamp; keys: string[]; values: (CommittedValue | undefined)[] }[] =
      [];
    for (let at = 0, write = 0; at < this.length; at += 3) {
      const last = writes[at] as CommitTimestamp;
      if (writes[at + 1] !== undefined) write = at;
      const first = write === at ? last : next(writes[at - 3] as CommitTimestamp);
      for (let timestamp = first; timestamp <= last; timestamp++) {
        if (commits.at(-1)?.timestamp !== timestamp) commits.push({ timestamp, keys: [], values: [] });
        commits.at(-1)!.keys.push(writes[write + 1] as string);
        commits.at(-1)!.values.push(valueAt(timestamp, writes[write + 2] as KeptValue | undefined));
      }
    }
    return commits;
  }

  #write(timestamp: CommitTimestamp, key: string | undefined, value: KeptValue | undefined): void {
    const { writes, length } = this;
    writes[length] = timestamp;
    writes[length + 1] = key;
    writes[length + 2] = value;
    this.length = length + 3;
    this.#lastWritten = timestamp;
  }
}

export class CommitHistory {
  readonly #commitsMax: number;
  /** About a sixteenth more commits than `#commitsMax` stay in memory. */
  readonly #segmentCommits: number;
  /** Oldest first. All are full but the last one, which is `#current`. */
  readonly #segments: Segment[];
  #current: Segment;
  /** The last commit that is in no segment. */
  #droppedUpTo: CommitTimestamp;

  /** @param commitsMax how many commits are kept; may be 0. */
  constructor(commitsMax: number, lastCommit: CommitTimestamp) {
    this.#commitsMax = commitsMax;
    this.#segmentCommits = Math.min(SEGMENT_COMMITS_MAX, Math.ceil(commitsMax / 16));
    this.#current = new Segment(3 * this.#segmentCommits);
    this.#segments = [this.#current];
    this.#droppedUpTo = lastCommit;
  }

  /** At least one commit up to this timestamp is missing. */
  get forgottenUpTo(): CommitTimestamp {
    const size = this.#segmentCommits;
    const newest = (this.#segments.length - 1) * size + this.#current.commits - this.#commitsMax - 1;
    if (newest < 0) return this.#droppedUpTo;
    return this.#segments[Math.floor(newest / size)]!.list()[newest % size]!.timestamp;
  }

  addCommit({ timestamp, keys, values }: Committed): void {
    for (const [i, value] of values.entries())
      this.add(timestamp, keys[i]!, value instanceof TableCommit ? value.segment : value);
  }

  /** Like `addCommit`, within the commit. It allocates nothing. */
  addWrites(timestamp: CommitTimestamp, entries: readonly Entry[]): void {
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i]!;
      if (entry.isDropped) continue;
      const rows = entry.rows as TableWrite | undefined;
      if (rows !== undefined) this.addRows(timestamp, entry.key, rows.segment!);
      else this.add(timestamp, entry.key, keptValueOf(timestamp, entry));
    }
  }

  /** Like `add`, for a write that has changed rows in place. */
  addRows(timestamp: CommitTimestamp, key: string, value: HistorySegment): void {
    const segment = this.#current;
    if (
      value === segment.lastValue &&
      timestamp === segment.last + 1 &&
      segment.commits < this.#segmentCommits
    ) {
      segment.last = timestamp;
      segment.commits++;
    } else this.add(timestamp, key, value);
  }

  /** Adds one write of a commit. */
  add(timestamp: CommitTimestamp, key: string, value: KeptValue | undefined): void {
    if (this.#commitsMax === 0) {
      this.#droppedUpTo = timestamp;
      if (value instanceof HistorySegment) value.release(timestamp);
      return;
    }
    if (this.#current.commits === this.#segmentCommits && timestamp !== this.#current.last)
      this.#startSegment();
    this.#current.add(timestamp, key, value);
  }

  /** Oldest first. */
  *[Symbol.iterator](): IterableIterator<Committed> {
    const { forgottenUpTo } = this;
    for (const segment of this.#segments)
      for (const committed of segment.list()) if (committed.timestamp > forgottenUpTo) yield committed;
  }

  /** Called for the first commit of the new segment. */
  #startSegment(): void {
    const segments = this.#segments;
    if ((segments.length - 1) * this.#segmentCommits + 1 >= this.#commitsMax) {
      const { last, releases } = segments.shift()!;
      for (const value of releases) value.release(last);
      this.#droppedUpTo = last;
    }
    this.#current = new Segment(Math.min(this.#current.length, 3 * this.#segmentCommits));
    segments.push(this.#current);
  }
}
