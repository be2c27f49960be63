/**
 * The reads of a transaction by shard, for certification and validation. A key that is read again has the
 * same value.
 */
import { type CommitTimestamp, contains, type KeyRange, prefixRange } from "@khonsu/core/isolation";
import { PARTITION_PREFIX, RANGES, SEQUENCES } from "@khonsu/core/tables";
import type { KeyTable } from "../placement/placement.ts";
import type { ReadEntry } from "../shard/read.ts";
import { byCodeUnits, type PointRead, type RowsRead, type VersionIdentity } from "../shard/transaction.ts";
import type { Validation } from "../shard/validate.ts";
import type { StoredValue } from "../values/stored-value.ts";
import { ReadRanges } from "./locks/read-ranges.ts";
import { type Part, partitionedBy, partOf } from "./parts.ts";
import { RowReads } from "./row-reads.ts";

export interface SeenKey {
  readonly shard: number;
  readonly version: VersionIdentity;
  readonly value: StoredValue | undefined;
  /** Whether the key is present, but its value was not fetched. */
  readonly isOmitted?: boolean | undefined;
  /** As in `ReadEntry`. */
  readonly definition?: string | undefined;
}

export function isPresent({ isOmitted, value }: SeenKey): boolean {
  return value !== undefined || isOmitted === true;
}

/** The result of reading a key: a version, or the fact that a scan did not find the key. */
export type Basis = VersionIdentity | "not found" | "unread";

export class ReadLog {
  readonly #keys = new Map<string, SeenKey>();
  readonly #ranges = new Map<number, KeyRange[]>();
  /** The ranges that were read by lists of tables. They say nothing about the version of a key. */
  #listed: Set<KeyRange> | undefined = undefined;
  readonly rows = new RowReads();
  /** The tables for which a refusal has rested on `peek`, with the time of that lookup (RW-21). */
  peeked: Map<string, CommitTimestamp> | undefined = undefined;
  /** For advisory locks (TX-33). */
  readonly lockable = new ReadRanges();
  readonly #placement: Pick<KeyTable, "shardOf">;
  /** The number of requests that the transaction has sent. */
  requests = 0;
  /** The key map by which the reads are grouped. */
  #table: KeyTable | undefined;

  /** @param placement the placement of keys that never change their shard */
  constructor(placement: Pick<KeyTable, "shardOf">) {
    this.#placement = placement;
  }

  /**
   * Regroups the reads by the current key map. A range that was read in one shard is certified by every shard
   * that now owns some of its keys.
   */
  follow(table: KeyTable | undefined): void {
    const before = this.#table;
    this.#table = table;
    if (before === table || before === undefined || table === undefined) return;
    for (const [key, seen] of this.#keys) this.addKey(key, seen);
    const ranges = [...this.#ranges];
    this.#ranges.clear();
    for (const [shard, each] of ranges) {
      for (const range of each) this.addRange(partOf(before, shard, undefined), range);
    }
  }

  get(key: string): SeenKey | undefined {
    return this.#keys.get(key);
  }

  /** Like `get`, unless the value was omitted. */
  getWhole(key: string): SeenKey | undefined {
    const seen = this.#keys.get(key);
    return seen?.isOmitted === true ? undefined : seen;
  }

  basisOf(shard: number, key: string): Basis {
    const seen = this.#keys.get(key);
    if (seen !== undefined) return seen.version;
    const isScanned = this.#ranges
      .get(shard)
      ?.some((range) => contains(range, key) && !this.#listed?.has(range));
    return isScanned ? "not found" : "unread";
  }

  /** The keys that were read individually, not as part of a range. */
  keys(): Iterable<string> {
    return this.#keys.keys();
  }

  get keyCount(): number {
    return this.#keys.size;
  }

  /** Whether nothing but this key and its rows were read. */
  areAllOf(key: string): boolean {
    return this.#ranges.size === 0 && [...this.keys(), ...this.rows.keys()].every((each) => each === key);
  }

  addKey(key: string, seen: SeenKey): void {
    const table = this.#table;
    const hasMoved = table !== undefined && table.migrations.length > 0;
    this.#keys.set(key, hasMoved ? { ...seen, shard: table.shardOf(key) } : seen);
  }

  addListedRange(part: Part, range: KeyRange): void {
    this.#listed ??= new Set();
    this.#listed.add(range);
    this.addRange(part, range);
  }

  /** Bases later writes of a key on an earlier read of it, if there was one (RW-11). */
  restoreBasis(key: string, earlier: Basis): void {
    const seen = this.#keys.get(key);
    // A scan that did not find the key is the basis only while the key itself is not recorded.
    if (earlier === "not found") this.#keys.delete(key);
    else if (earlier !== "unread" && seen !== undefined) this.#keys.set(key, { ...seen, version: earlier });
  }

  addRange(part: Part, range: KeyRange): void {
    const keys = this.#table;
    const parts = keys === part.keys ? [part] : partitionedBy({ keys }, part);
    for (const { shard } of parts) {
      const ranges = this.#ranges.get(shard);
      if (ranges === undefined) this.#ranges.set(shard, [range]);
      else this.#append(ranges, range);
    }
  }

  /** The pages of a scan become one range, because a request may have only a limited number. */
  #append(ranges: KeyRange[], range: KeyRange): void {
    const last = ranges.at(-1)!;
    const isListed = this.#listed?.has(range);
    const both = isListed === this.#listed?.has(last) && (joined(last, range) ?? joined(range, last));
    if (!both) ranges.push(range);
    else {
      ranges[ranges.length - 1] = both;
      if (isListed) this.#listed!.add(both);
    }
  }

  /** The shards that were read, ascending. */
  shards(): number[] {
    const shards = this.#ranges.size === 0 ? [] : [...this.#ranges.keys()];
    const add = (shard: number) => shards.includes(shard) || shards.push(shard);
    for (const { shard } of this.#keys.values()) add(shard);
    for (const key of this.rows.keys()) add(this.#shardOf(key));
    return shards.length > 1 ? shards.sort((a, b) => a - b) : shards;
  }

  readsOf(shard: number): PointRead[] {
    const reads: PointRead[] = [];
    for (const [key, seen] of this.#keys)
      if (seen.shard === shard) reads.push({ key, version: seen.version });
    return reads.sort((a, b) => byCodeUnits(a.key, b.key));
  }

  /** The ranges that the shard has to certify. */
  rangesOf(shard: number): readonly KeyRange[] {
    return this.#ranges.get(shard)?.flatMap(withoutMarks) ?? [];
  }

  rowsOf(shard: number): readonly RowsRead[] | undefined {
    return this.rows.of((key) => this.#shardOf(key) === shard);
  }

  validationOf(shard: number, snapshot: CommitTimestamp): Validation {
    const epoch = this.#table?.epochOf(shard);
    const [reads, ranges, rows] = [this.readsOf(shard), this.rangesOf(shard), this.rowsOf(shard)];
    return { snapshot, reads, ranges, rows, epoch };
  }

  #shardOf(key: string): number {
    return (this.#table ?? this.#placement).shardOf(key);
  }
}

/**
 * Sequences are no part of a transaction (TB-20). One that has listed all tables would otherwise conflict
 * with its own reservation, and do so in each attempt if it creates the sequence.
 */
export function withoutMarks(range: KeyRange): KeyRange[] {
  return without(range, SEQUENCES, `${SEQUENCES}\u0000`).flatMap((rest) =>
    without(rest, OF_RANGES.low, OF_RANGES.high!),
  );
}

const OF_RANGES = prefixRange(`${PARTITION_PREFIX}${RANGES}\u0000`);

/** The parts of a range that are below `from`, and from `to` on. */
function without(range: KeyRange, from: string, to: string): KeyRange[] {
  if (!contains(range, from) && !(from <= range.low && range.low < to)) return [range];
  const below = { low: range.low, high: from, isHighIncluded: false };
  const above = { ...range, low: to };
  // A node refuses an empty range that is not in its shard.
  return [below, above].filter((each) => contains(each, each.low));
}

/** One range for two, if the upper one begins with the first key after the lower one. */
function joined(lower: KeyRange, upper: KeyRange): KeyRange | undefined {
  if (lower.high === undefined || upper.low !== (lower.isHighIncluded ? `${lower.high}\u0000` : lower.high))
    return undefined;
  // The bounds of an empty range may be in any order.
  const areOrdered = lower.low <= lower.high && (upper.high === undefined || upper.low <= upper.high);
  return areOrdered ? { ...upper, low: lower.low } : undefined;
}

export function toSeen(shard: number, { definition, isOmitted, value, version }: ReadEntry): SeenKey {
  return { shard, version, value: value?.borrow(), isOmitted, definition };
}
