/**
 * Publishes the commits of a store: writes them to the storage, if there is one, and delivers them to present
 * and future watches once they are durable, so that no consumer acts on a change that a crash undoes. Both
 * happen in commit order (IS-12 in docs/internals/spec/isolation.md).
 */

import type { TableWrite } from "../engine/row-buffer.ts";
import { Table } from "../engine/table.ts";
import { HistorySegment, TableCommit } from "../engine/undo/table-history.ts";
import type { PlainValue } from "../engine/value.ts";
import { KhonsuError } from "../errors.ts";
import { BEFORE_ANY, type CommitTimestamp, next } from "../isolation/timestamp.ts";
import { CommitLog } from "../storage/commit-log.ts";
import { mutationsOf } from "../storage/mutation.ts";
import type { Storage } from "../storage/storage.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import {
  type Committed,
  type CommittedValue,
  type Watch,
  Watcher,
  type WatchOptions,
} from "../watch/watcher.ts";

export interface PublicationOptions {
  /** Without a storage, commits count as durable immediately. */
  readonly storage: Storage | undefined;
  /** How many commits are kept for watches that begin in the past. */
  readonly historyCommits: number;
  readonly lastCommit: CommitTimestamp;
  /** Called once, before the promises of the waiting commits are rejected. */
  readonly onFailure: (error: KhonsuError) => void;
}

export class Publication {
  readonly #log: CommitLog | undefined;
  readonly #takesRows: boolean;
  readonly #watchers = new Set<Watcher>();
  readonly #historyCommits: number;
  #history: CommitHistory;
  /** Commits that are visible to transactions but not yet durable, in commit order. */
  #unpublished: Committed[] = [];

  constructor({ storage, historyCommits, lastCommit, onFailure }: PublicationOptions) {
    this.#historyCommits = historyCommits;
    this.#history = new CommitHistory(historyCommits, lastCommit);
    this.#takesRows = storage?.takesRows === true;
    if (storage === undefined) return;
    const onDurable = (upTo: CommitTimestamp) => this.#publishUpTo(upTo);
    this.#log = new CommitLog(storage, lastCommit, { onDurable, onFailure });
  }

  /** All commits up to this one are durable; undefined without a storage. */
  get durable(): CommitTimestamp | undefined {
    return this.#log?.durable;
  }

  get watchers(): number {
    return this.#watchers.size;
  }

  isDurable(timestamp: CommitTimestamp): boolean {
    return this.#log === undefined || this.#log.durable >= timestamp;
  }

  /** Resolves once all commits up to `timestamp` are durable; rejects with `KHONSU_STORAGE_FAILED`. */
  whenDurable(timestamp: CommitTimestamp): Promise<void> {
    return this.#log === undefined ? Promise.resolve() : this.#log.whenDurable(timestamp);
  }

  /** Publishes a commit and its writes. Timestamps must increase with each call. */
  committed(timestamp: CommitTimestamp, entries: readonly Entry[]): void {
    if (this.#log !== undefined) this.#store(this.#log, timestamp, entries);
    else if (this.#watchers.size > 0) this.#publish(committedOf(timestamp, entries));
    else this.#history.addWrites(timestamp, entries);
  }

  #store(log: CommitLog, timestamp: CommitTimestamp, entries: readonly Entry[]): void {
    const committed = committedOf(timestamp, entries);
    log.append({ timestamp, mutations: mutationsOf(entries, committed.values, this.#takesRows) });
    this.#unpublished.push(committed);
  }

  /** Continues after `lastCommit`, whose predecessors are unknown. All watches end with `error`. */
  skipTo(lastCommit: CommitTimestamp, error: KhonsuError): void {
    this.#unpublished = [];
    this.end(error);
    this.#history = new CommitHistory(this.#historyCommits, lastCommit);
    this.#log?.append({ timestamp: lastCommit, mutations: [] });
  }

  /**
   * @param after a watch without `fromTimestamp` omits the commits up to this one
   * @throws KhonsuError `KHONSU_WATCH_TOO_OLD`; as `Watcher`
   */
  watch(options: WatchOptions, after = BEFORE_ANY): Watch {
    const watcher: Watcher = new Watcher(options, after, () => this.#watchers.delete(watcher));
    const { fromTimestamp } = options;
    if (fromTimestamp !== undefined && fromTimestamp < this.#history.forgottenUpTo) {
      const why = `commits up to ${this.#history.forgottenUpTo} are no longer retained`;
      throw new KhonsuError("KHONSU_WATCH_TOO_OLD", `Cannot watch from ${fromTimestamp}: ${why}`);
    }
    this.#watchers.add(watcher);
    watcher.start(fromTimestamp === undefined ? [] : this.#history);
    return watcher;
  }

  /** Ends all watches, with `error` if there is one. */
  end(error: KhonsuError | undefined): void {
    for (const watcher of [...this.#watchers]) watcher.end(error);
  }

  /** Waits until all commits up to `lastCommit` are durable or have failed, and ends all watches. */
  async close(lastCommit: CommitTimestamp): Promise<void> {
    await this.#log?.whenDurable(lastCommit).catch(() => {});
    this.end(this.#log?.failure);
  }

  #publish(committed: Committed): void {
    for (const watcher of this.#watchers) watcher.offer(committed);
    this.#history.addCommit(committed);
  }

  #publishUpTo(timestamp: CommitTimestamp): void {
    let due = 0;
    const unpublished = this.#unpublished;
    while (due < unpublished.length && unpublished[due]!.timestamp <= timestamp) {
      this.#publish(unpublished[due++]!);
    }
    this.#unpublished = due === unpublished.length ? [] : unpublished.slice(due);
  }
}

/** A value as the history keeps it. A table's segment has the commit under its timestamp. */
type KeptValue = PlainValue | HistorySegment;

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

/**
 * The latest commits, for a watch that begins in the past. They are stored side by side in short arrays,
 * which are dropped whole. Most of these die young, so a commit writes to memory that is in the CPU cache,
 * and needs no write barrier, unlike with a ring buffer. Consecutive commits to one table share an entry.
 *
 * Invariant: timestamps increase, and all commits after `forgottenUpTo` are kept.
 */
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
