/**
 * A version of a table that further commits of rows change in place (TX-55). Its timestamp and its value are
 * those of the last commit. The earlier ones are numbers and packed chunks in flat arrays, beside the undo
 * log of the table. A reader of such a commit gets a view, which no later commit changes.
 *
 * The functions here take any version, and treat each commit as one.
 */
import { type CommitTimestamp, Version } from "@khonsu/core/isolation";
import type { KeyValue } from "@khonsu/core/values";
import type { Rows } from "../../values/rows.ts";
import { ChunkList } from "./chunk-list.ts";
import type { ShardValue } from "./shard-value.ts";
import { type PackedBytes, unpacked } from "./shared-bytes.ts";

type ShardVersion = Version<ShardValue>;

/** The undo records of a version stay in memory until its last commit is purged. */
const COMMITS_MAX = 256;
/** They are packed only once it has a successor. */
const RECORDS_MAX = 512;
/** The positions of a commit's numbers, and their count. */
const [TIMESTAMP, HASH, CHUNK_COUNT, BYTE_LENGTH, SLOTS] = [0, 1, 2, 3, 4];

/** The commits of one version, from its first one. It only grows, so that its views stay valid. */
class Commits {
  /** The position of the first commit that is not purged. */
  start = 0;
  readonly #numbers: number[] = [];
  /** The chunks of all commits but the first. */
  readonly #chunks: PackedBytes = [];
  readonly #firstRows: Rows;
  /** Undefined once it is purged. */
  #first: ShardValue | undefined;
  last: ShardValue;
  /** What has been computed from a view is cached by its identity. */
  #viewed: { readonly position: number; readonly value: ShardValue } | undefined = undefined;

  constructor(timestamp: CommitTimestamp, first: ShardValue, rows: Rows) {
    this.#firstRows = rows;
    this.#first = this.last = first;
    this.#numbers.push(timestamp, first.hash, first.chunkCount, first.byteLength);
  }

  get length(): number {
    return this.#numbers.length / SLOTS;
  }

  /** @returns false unless the value follows the last one by one change of the same table */
  add(timestamp: CommitTimestamp, value: ShardValue): boolean {
    const { length } = this;
    const rows = value.table;
    const isFull = length === COMMITS_MAX || this.#firstRows.revision.recordCount >= RECORDS_MAX;
    if (isFull || this.start > 0 || rows?.changeCountSince(this.#firstRows) !== length) return false;
    if (!value.detachFrom(this.last, this.#chunks)) return false;
    this.#firstRows.skipTo(rows);
    this.#numbers.push(timestamp, value.hash, value.chunkCount, value.byteLength);
    this.last = value;
    return true;
  }

  purgeFirst(): void {
    this.#firstRows.expireEarlier(this.start++);
    this.#first = undefined;
  }

  timestampAt(position: number): CommitTimestamp {
    return this.#numbers[SLOTS * position + TIMESTAMP] as CommitTimestamp;
  }

  /** The position of the last commit up to a timestamp; below `start` if there is none. */
  positionAt(timestamp: number): number {
    let low = this.start;
    let high = this.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.timestampAt(middle) > timestamp) high = middle;
      else low = middle + 1;
    }
    return low - 1;
  }

  /** @param position not that of the last commit, and not below `start` */
  valueAt(position: number): ShardValue {
    if (position === 0) return this.#first!;
    if (this.#viewed?.position === position) return this.#viewed.value;
    const value = this.last.restated({
      rows: this.#rowsAt(position),
      hash: this.#numbers[SLOTS * position + HASH]!,
      changedFrom: this.#chunkCountAt(position - 1),
      chunks: () => this.#chunksAt(position),
    });
    this.#viewed = { position, value };
    return value;
  }

  #rowsAt(position: number): Rows {
    if (position === 0) return this.#firstRows;
    return this.#firstRows.between(
      this.last.table!,
      position,
      this.#numbers[SLOTS * position + BYTE_LENGTH]!,
    );
  }

  #chunkCountAt(position: number): number {
    return this.#numbers[SLOTS * position + CHUNK_COUNT]!;
  }

  /** The rows before the commit stand for all chunks but its own (TX-49). */
  #chunksAt(position: number): ChunkList {
    const { definition, keyColumn } = this.last;
    const [rows, hash] = [this.#rowsAt(position - 1), this.#numbers[SLOTS * (position - 1) + HASH]!];
    let list = ChunkList.holding({ rows, keyColumn, hash, definition }, this.#chunkCountAt(position - 1));
    while (list.count < this.#chunkCountAt(position))
      list = new ChunkList(list, unpacked(this.#chunks, list.count - this.#chunkCountAt(0)), list.count + 1);
    return list;
  }
}

export class ShardTableVersion extends Version<ShardValue> {
  /** Undefined while it has only one commit. */
  commits: Commits | undefined = undefined;
  /** The position of its timestamp in `commits`. Only in a view is it not the last one. */
  position = 0;

  /**
   * Turns the newest version into the next one, unless the table has changed in more than its rows.
   *
   * @param value no prepared transaction may be decided before it
   */
  advance(timestamp: CommitTimestamp, value: ShardValue): boolean {
    const rows = this.value?.table;
    if (rows === undefined || !value.isByRow) return false;
    // A late decision may have added rows to the last commit.
    if (this.commits !== undefined && this.commits.last !== this.value) return false;
    const commits = this.commits ?? new Commits(this.timestamp, this.value!, rows);
    if (!commits.add(timestamp, value)) return false;
    this.commits = commits;
    this.position++;
    this.become(timestamp, value);
    return true;
  }

  /** Purges the first of several commits. */
  purgeFirst(): void {
    this.commits!.purgeFirst();
    if (this.commits!.start < this.position) return;
    this.commits = undefined;
    this.position = 0;
  }
}

/** Whether the commit has changed single rows, and not the table as a whole. */
export function isByRow({ older, value }: ShardVersion): boolean {
  // An `ensure` installs the same value again.
  return value !== older?.value && value?.isByRow === true;
}

/** Whether the version has commits before its timestamp that are not purged. */
export function hasEarlierCommits(
  version: ShardVersion,
): version is ShardTableVersion & { commits: Commits } {
  return earlierCommitsOf(version) > 0;
}

export function earlierCommitsOf(version: ShardVersion): number {
  return version instanceof ShardTableVersion ? version.position - (version.commits?.start ?? 0) : 0;
}

/** The timestamp of its first commit that is not purged, or of one that is some commits later. */
export function firstTimestampOf(version: ShardVersion, later = 0): CommitTimestamp {
  return hasEarlierCommits(version)
    ? version.commits.timestampAt(version.commits.start + later)
    : version.timestamp;
}

/** Its last commit up to a timestamp, or its first one if that is later. */
export function commitAt(version: ShardVersion, timestamp: number): ShardVersion {
  if (version.timestamp <= timestamp || !hasEarlierCommits(version)) return version;
  const { commits } = version;
  return viewOf(version, Math.max(commits.start, commits.positionAt(timestamp)));
}

/**
 * Tests whether a commit after `since` has changed a row, without making a view. Undefined unless the version
 * has the commit at `since` too, and the undo log reaches it.
 */
export function writesAfter(version: ShardVersion, since: number): ((row: KeyValue) => boolean) | undefined {
  if (!hasEarlierCommits(version)) return undefined;
  const { commits, position, value } = version;
  // A late decision may have added a change to the last commit.
  if (value !== commits.last) return undefined;
  const from = commits.positionAt(since);
  return from < commits.start ? undefined : value.table!.writesOfLast(position - from);
}

/** The commit before the last one. @param count goes further back, at most by `earlierCommitsOf` */
export function previousOf(version: ShardVersion, count = 1): ShardVersion | undefined {
  if (hasEarlierCommits(version)) return viewOf(version, version.position - count);
  return version instanceof ShardTableVersion && version.position > 0 ? undefined : version.older;
}

/**
 * Like `previousOf`, but it passes all commits of the version after `since` if the undo log has them. The
 * log then tells which rows they have changed.
 */
export function earlierOf(version: ShardVersion, since: number): ShardVersion | undefined {
  if (!hasEarlierCommits(version)) return previousOf(version);
  const earlier = commitAt(version, since);
  return version.value!.table!.changeCountSince(earlier.value!.table!) === undefined
    ? previousOf(version)
    : earlier;
}

/** Its commits in order from `commitAt(version, from)`, as they were at the first step. */
export function* commitsOf(
  version: ShardVersion,
  from: number,
  value = version.value,
): Generator<ShardVersion, void> {
  const last = value?.isTable === true ? copyOf(version, version.timestamp, value) : version;
  if (hasEarlierCommits(last)) {
    const { commits } = last;
    for (let at = Math.max(commits.start, commits.positionAt(from)); at < last.position; at++)
      if (at >= commits.start) yield viewOf(last, at);
  }
  yield last;
}

function viewOf(version: ShardTableVersion & { commits: Commits }, position: number): ShardTableVersion {
  const { commits } = version;
  const view = copyOf(version, commits.timestampAt(position), commits.valueAt(position));
  view.overwrittenAt = commits.timestampAt(position + 1);
  view.position = position;
  return view;
}

function copyOf(version: ShardVersion, timestamp: CommitTimestamp, value: ShardValue): ShardTableVersion {
  const copy = new ShardTableVersion(version.chain, timestamp, value, version.older);
  copy.overwrittenAt = version.overwrittenAt;
  if (version instanceof ShardTableVersion)
    [copy.commits, copy.position] = [version.commits, version.position];
  return copy;
}
