/** The latest commits of a store, for a watch that begins in the past. */
import type { TableWrite } from "../engine/row-buffer.ts";
import { Table } from "../engine/table.ts";
import { HistorySegment, TableCommit } from "../engine/undo/table-history.ts";
import { type BatchValue, replacedBytes } from "../engine/value.ts";
import { BEFORE_ANY, type CommitTimestamp, next } from "../isolation/timestamp.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import type { Committed, CommittedValue } from "../watch/watcher.ts";

export interface HistoryLimits {
  /** May be 0. */
  readonly commits: number;
  /** Of the values and cells that the kept commits have replaced. The newest commit is kept in any case. */
  readonly bytes: number;
}

/** A program that names a number of commits relies on it, whatever they take. */
export function historyLimitsOf(watchHistoryCommits: number | undefined): HistoryLimits {
  if (watchHistoryCommits === undefined) return { commits: 1024, bytes: 64 * 2 ** 20 };
  return { commits: watchHistoryCommits, bytes: Number.POSITIVE_INFINITY };
}

export interface WeighedCommit extends Committed {
  /** Of the whole values that it has replaced. */
  readonly replacedBytes: number;
}

/** A value as the history keeps it. A table's segment has the commit under its timestamp. */
type KeptValue = BatchValue | HistorySegment;

/** The writes of a commit, excluding dropped ones. Called once, within the commit. */
export function committedOf(timestamp: CommitTimestamp, entries: readonly Entry[]): WeighedCommit {
  const kept = entries.filter(({ isDropped }) => !isDropped);
  return {
    timestamp,
    keys: kept.map(({ key }) => key),
    values: kept.map((entry) => valueAt(timestamp, keptValueOf(timestamp, entry))),
    replacedBytes: kept.reduce((sum, entry) => sum + bytesReplacedBy(entry), 0),
  };
}

/** The old cells of rows that have changed in place are counted from their `HistorySegment`. */
function bytesReplacedBy({ rows, base, result, isDerived }: Entry): number {
  return rows !== undefined || base === undefined ? 0 : replacedBytes(base, result, isDerived);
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
  /** What its commits, and the first of the next segment, have replaced. */
  bytes = 0;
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

/**
 * Commits are stored side by side in short arrays, which are dropped whole. Most of these die young, so a
 * commit writes to memory that is in the CPU cache, and needs no write barrier, unlike with a ring buffer.
 * Consecutive commits to one table share an entry.
 *
 * Invariant: timestamps increase, and all commits after `forgottenUpTo` are kept.
 */
export class CommitHistory {
  readonly #limits: HistoryLimits;
  /** A segment ends at a sixteenth of either limit, so about that much more stays in memory. */
  readonly #segmentCommits: number;
  readonly #segmentBytes: number;
  /** Oldest first. The last one is `#current`. */
  readonly #segments: Segment[];
  #current: Segment;
  /** The last commit that is in no segment. */
  #droppedUpTo: CommitTimestamp;
  /** Both of the segments before the current one. */
  #olderCommits = 0;
  #olderBytes = 0;

  constructor(limits: HistoryLimits, lastCommit: CommitTimestamp) {
    this.#limits = limits;
    this.#segmentCommits = Math.min(SEGMENT_COMMITS_MAX, Math.ceil(limits.commits / 16));
    this.#segmentBytes = limits.bytes / 16;
    this.#current = new Segment(3 * this.#segmentCommits);
    this.#segments = [this.#current];
    this.#droppedUpTo = lastCommit;
  }

  /** At least one commit up to this timestamp is missing. */
  get forgottenUpTo(): CommitTimestamp {
    let excess = this.#olderCommits + this.#current.commits - this.#limits.commits;
    if (excess <= 0) return this.#droppedUpTo;
    let at = 0;
    while (excess > this.#segments[at]!.commits) excess -= this.#segments[at++]!.commits;
    return this.#segments[at]!.list()[excess - 1]!.timestamp;
  }

  addCommit({ timestamp, keys, values, replacedBytes }: WeighedCommit): void {
    this.#current.bytes += replacedBytes;
    for (const [i, value] of values.entries())
      this.add(timestamp, keys[i]!, value instanceof TableCommit ? value.segment : value);
  }

  /** Like `addCommit`, within the commit. It allocates nothing for changes of rows. */
  addWrites(timestamp: CommitTimestamp, entries: readonly Entry[]): void {
    // Replaced values belong to earlier commits. So they count first, and may push all of those out.
    for (let i = 0; i < entries.length; i++)
      if (entries[i]!.rows === undefined && !entries[i]!.isDropped)
        this.#current.bytes += bytesReplacedBy(entries[i]!);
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
    if (value === segment.lastValue && timestamp === segment.last + 1 && !this.#isFull(segment)) {
      segment.last = timestamp;
      segment.commits++;
      segment.bytes += value.takeBytes();
    } else this.add(timestamp, key, value);
  }

  /** Adds one write of a commit. */
  add(timestamp: CommitTimestamp, key: string, value: KeptValue | undefined): void {
    if (this.#limits.commits === 0) {
      this.#droppedUpTo = timestamp;
      if (value instanceof HistorySegment) value.release(timestamp);
      return;
    }
    if (timestamp !== this.#current.last && this.#isFull(this.#current)) this.#startSegment();
    this.#current.add(timestamp, key, value);
    if (value instanceof HistorySegment) this.#current.bytes += value.takeBytes();
  }

  /** Oldest first. */
  *[Symbol.iterator](): IterableIterator<Committed> {
    const { forgottenUpTo } = this;
    for (const segment of this.#segments)
      for (const committed of segment.list()) if (committed.timestamp > forgottenUpTo) yield committed;
  }

  #isFull({ commits, bytes }: Segment): boolean {
    return commits === this.#segmentCommits || (bytes > this.#segmentBytes && commits > 0);
  }

  /** Called for the first commit of the new segment. */
  #startSegment(): void {
    const segments = this.#segments;
    const limits = this.#limits;
    this.#olderCommits += this.#current.commits;
    this.#olderBytes += this.#current.bytes;
    while (
      segments.length > 0 &&
      (this.#olderCommits - segments[0]!.commits + 1 >= limits.commits || this.#olderBytes > limits.bytes)
    ) {
      const { last, releases, commits, bytes } = segments.shift()!;
      for (const value of releases) value.release(last);
      this.#droppedUpTo = last;
      this.#olderCommits -= commits;
      this.#olderBytes -= bytes;
    }
    this.#current = new Segment(Math.min(this.#current.length, 3 * this.#segmentCommits));
    segments.push(this.#current);
  }
}
