/**
 * Deletions and overwritten versions, to be purged once the GC threshold has passed them. They are in the
 * order in which they were superseded. This is timestamp order, except for late decisions of two-phase
 * commit. The version of a table is here once more for each of its earlier commits.
 */
import type { CommitTimestamp, Version } from "@khonsu/core/isolation";
import type { ShardValue } from "./values/shard-value.ts";
import { earlierCommitsOf, firstTimestampOf } from "./values/table-version.ts";

export class Superseded {
  #versions: (Version<ShardValue> | undefined)[] = [];
  /** The bytes that each version has added to `byteLength`. Its value may change afterwards (TX-39). */
  #sizes: number[] = [];
  /** The position of the first version that has not been taken. */
  #next = 0;
  #byteLength = 0;

  get isEmpty(): boolean {
    return this.#next === this.#versions.length;
  }

  /** The size of the values that were replaced as a whole, and of the changes of tables. */
  get byteLength(): number {
    return this.#byteLength;
  }

  /** The parts of `byteLength` with their keys. Versions may be added and taken meanwhile. */
  *sizes(): Generator<[key: string, bytes: number], void> {
    const [versions, sizes, end] = [this.#versions, this.#sizes, this.#sizes.length];
    for (let i = this.#next; i < end; i++) if (versions[i] !== undefined) yield [versions[i]!.key, sizes[i]!];
  }

  /** @param value is superseded by `next` */
  add(version: Version<ShardValue>, value = version.value, next = version.newer?.value): void {
    const size = bytesUntil(value, next);
    this.#versions.push(version);
    this.#sizes.push(size);
    this.#byteLength += size;
  }

  /** Sorts versions that were added in key order. */
  sort(): void {
    const versions = this.#versions.slice(this.#next) as Version<ShardValue>[];
    const sizes = this.#sizes.slice(this.#next);
    let commit = 0;
    const times = versions.map((version, i) => {
      commit = version === versions[i - 1] ? commit + 1 : 0;
      return supersededAt(version, commit);
    });
    const order = [...times.keys()].sort((a, b) => times[a]! - times[b]!);
    this.#versions = order.map((at) => versions[at]);
    this.#sizes = order.map((at) => sizes[at]!);
    this.#next = 0;
  }

  /** Whether no read at or above `gcThreshold` needs the first version. */
  hasPassed(gcThreshold: CommitTimestamp): boolean {
    return !this.isEmpty && supersededAt(this.#versions[this.#next]!) <= gcThreshold;
  }

  /** Removes and returns the first version, which must exist. */
  take(): Version<ShardValue> {
    const version = this.#versions[this.#next]!;
    this.#versions[this.#next] = undefined;
    this.#byteLength -= this.#sizes[this.#next++]!;
    // Once a quarter of the list is consumed, the rest is copied. That copies three items for each consumed
    // one.
    if (4 * this.#next >= this.#versions.length) {
      this.#versions = this.#versions.slice(this.#next);
      this.#sizes = this.#sizes.slice(this.#next);
      this.#next = 0;
    }
    return version;
  }
}

/** What a checkpoint needs for `value` in addition to the size of `next`. */
function bytesUntil(value: ShardValue | undefined, next: ShardValue | undefined): number {
  if (value === undefined || value === next) return 0;
  const added = next?.chunkCount === 1 ? undefined : next?.bytesAfter(value);
  if (added === undefined) return value.byteLength;
  return next!.isTable ? added : 0;
}

/**
 * The timestamp from which no read needs the version: when it was overwritten, or its own timestamp if it is
 * a deletion.
 *
 * @param commit which one, if it has several that are not purged
 */
function supersededAt(version: Version<ShardValue>, commit = 0): number {
  if (commit < earlierCommitsOf(version)) return firstTimestampOf(version, commit + 1);
  return version.overwrittenAt === 0 ? version.timestamp : version.overwrittenAt;
}
