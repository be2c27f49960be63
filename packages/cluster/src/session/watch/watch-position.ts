/** Watch positions: how far a watch has come in each shard, and where another one can resume. */
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { ClusterError } from "../../errors.ts";
import type { Span } from "../../placement/key-layout.ts";
import { KeyMap } from "../../placement/key-map.ts";
import type { KeyPlacement, KeyTable } from "../../placement/placement.ts";
import { holds, type Part, partitionedBy, partOf, partsOf } from "../parts.ts";

/**
 * For each shard, the timestamp up to which the watch has reported everything. It is plain JSON that can be
 * stored, for a later watch to resume from. Where keys have moved between shards, it names their hashes
 * instead of the shard.
 */
export type WatchPosition = Readonly<Record<string, CommitTimestamp>>;

export interface WatchStart {
  /**
   * Starts with the commits after this timestamp in every shard. Cannot be combined with `resume`. Default:
   * the commits from now on.
   */
  readonly fromTimestamp?: CommitTimestamp | undefined;
  /** Resumes from the position of another watch, which covered the same keys or more. */
  readonly resume?: WatchPosition | undefined;
}

/** The position of a watch for some keys. */
export interface Cursor {
  readonly part: Part;
  /** All commits of these keys up to this timestamp are reported. */
  readonly after: CommitTimestamp;
  /** The shard that owned the keys at `after`, if they have moved since. */
  readonly origin?: number | undefined;
}

export const ALL_KEYS: KeyRange = { low: "", high: undefined, isHighIncluded: false };

/**
 * The keys whose shards a watch follows at first. A range in one shard needs the others only once it has a
 * partitioned table (PT-15). That may have been so for a position that has them all.
 */
export function scopeOf(placement: KeyPlacement, range: KeyRange, { resume }: WatchStart): KeyRange {
  const { keys, shardCount } = placement;
  if (keys === undefined ? placement.shardsOf(range).length === shardCount : !hasOneHash(keys, range))
    return ALL_KEYS;
  if (resume === undefined) return range;
  const names = Object.keys(resume);
  const isComplete =
    keys === undefined || (keys.migrations.length === 0 && names.every(isShardNumber))
      ? partsOf(placement, ALL_KEYS).every(({ shard }) => shard in resume)
      : lengthOf(names.flatMap((name) => spansOf(name, keys))) >= 2 ** 32;
  return isComplete ? ALL_KEYS : range;
}

/** Where a watch begins; undefined if it begins now. */
export function cursorsOf(
  placement: KeyPlacement,
  range: KeyRange,
  { fromTimestamp, resume }: WatchStart,
): Cursor[] | undefined {
  const parts = partsOf(placement, range);
  if (resume === undefined)
    return fromTimestamp === undefined ? undefined : parts.map((part) => ({ part, after: fromTimestamp }));
  if (fromTimestamp !== undefined) throw invalid("resume and fromTimestamp cannot be combined");
  const { keys } = placement;
  const names = Object.keys(resume);
  if (keys === undefined || (keys.migrations.length === 0 && names.every(isShardNumber))) {
    return parts.map((part) => ({ part, after: timestampIn(resume, String(part.shard)) }));
  }
  const cursors = names.flatMap((name) =>
    [...keys.ownersOf(spansOf(name, keys))]
      .map(([shard, spans]) => partOf(keys, shard, spans))
      .filter((part) => overlaps(part, range))
      .map((part) => ({ part, after: timestampIn(resume, name) })),
  );
  for (const { shard } of parts) {
    const found = cursors.flatMap(({ part }) => (part.shard === shard ? part.spans! : []));
    const needed = hasOneHash(keys, range) ? 1 : lengthOf(keys.spansOf(shard));
    if (lengthOf(found) < needed) throw notCovered(shard);
  }
  return cursors;
}

/** The cursors that replace `cursor` according to the current key map. */
export function relocated(placement: KeyPlacement, range: KeyRange, cursor: Cursor): Cursor[] {
  const { after, part, origin = part.shard } = cursor;
  return partitionedBy(placement, part)
    .filter((each) => overlaps(each, range))
    .map((each) => ({ part: each, after, origin }));
}

/**
 * The cursors of one shard once it has reported everything up to `timestamp`. Cursors that reach the same
 * position are merged.
 */
export function advanced(cursors: readonly Cursor[], timestamp: CommitTimestamp): readonly Cursor[] {
  const { part } = cursors[0]!;
  if (cursors.some(({ after }) => after > timestamp))
    return cursors.map((cursor) => (cursor.after < timestamp ? { ...cursor, after: timestamp } : cursor));
  if (cursors.length === 1) return [{ part, after: timestamp }];
  const all = cursors.flatMap((cursor) => cursor.part.spans!).sort((a, b) => a.from - b.from);
  return [{ part: { ...part, spans: part.keys!.ownersOf(all).get(part.shard) }, after: timestamp }];
}

export function positionOf(cursors: readonly Cursor[]): WatchPosition {
  return Object.fromEntries(cursors.map(({ after, part }) => [nameOf(part), after]));
}

function overlaps(part: Part, range: KeyRange): boolean {
  return part.keys === undefined || !hasOneHash(part.keys, range) || holds(part, range.low);
}

function hasOneHash({ delimiter }: KeyTable, range: KeyRange): boolean {
  return new KeyMap({ shardCount: 1, delimiter }).hasOneHash(range);
}

function isShardNumber(name: string): boolean {
  return /^\d+$/.test(name);
}

function timestampIn(resume: WatchPosition, name: string): CommitTimestamp {
  const start = resume[name];
  if (Number.isSafeInteger(start) && Number(start) >= 0) return start!;
  throw notCovered(name);
}

function notCovered(shard: number | string): ClusterError {
  return invalid(
    `resume needs the position of a watch of these keys, but this position lacks shard ${shard}`,
  );
}

function lengthOf(spans: readonly Span[]): number {
  return spans.reduce((sum, { from, to }) => sum + to - from, 0);
}

/** Names a shard as of bootstrap by its number, and other keys by their hashes. */
function nameOf({ keys, shard, spans }: Part): string {
  if (keys === undefined || (keys.migrations.length === 0 && spans === undefined)) return String(shard);
  const each = (spans ?? keys.spansOf(shard)).map(
    ({ from, to }) => `${from.toString(16)}-${to.toString(16)}`,
  );
  return each.join(",");
}

function spansOf(name: string, { delimiter, shardCount }: KeyTable): readonly Span[] {
  if (isShardNumber(name)) return new KeyMap({ shardCount, delimiter }).spansOf(Number(name));
  if (!/^[\da-f]+-[\da-f]+(,[\da-f]+-[\da-f]+)*$/.test(name)) throw notCovered(name);
  return name.split(",").map((span) => {
    const [from, to] = span.split("-").map((end) => Number.parseInt(end, 16));
    return { from: from!, to: to! };
  });
}

function invalid(message: string): ClusterError {
  return new ClusterError("KHONSU_INVALID_OPTION", message);
}
