/**
 * The versions and ranges that a transaction has read, each version once. A small set is an array that is
 * searched linearly, because most transactions read a few keys. A larger one also has a hash set.
 */
import { appended, NONE } from "./growing-list.ts";
import type { RangeRead } from "./range-tracker.ts";
import type { CommitTimestamp } from "./timestamp.ts";
import type { Version, VersionChain } from "./version-chain.ts";

const SEARCHED_MAX = 16;
const FOUND_MAX = 4;

export class ReadSet<V> {
  declare versions: readonly Version<V>[];
  declare ranges: RangeRead[] | undefined;
  /** Absent keys that the transaction has read. The store keeps their chains until it ends. */
  declare absent: VersionChain<V>[] | undefined;
  /** Only under read committed: the last commit at the moment at which each key was last read. */
  declare lastReadAt: Map<string, CommitTimestamp> | undefined;
  /** Like `lastReadAt`, for the reads that did not return the value. */
  declare lastLookupAt: Map<string, CommitTimestamp> | undefined;
  declare private members: Set<Version<V>> | undefined;

  constructor() {
    this.versions = NONE;
    this.ranges = undefined;
    this.absent = undefined;
    this.lastReadAt = undefined;
    this.lastLookupAt = undefined;
    this.members = undefined;
  }

  /** Adds `version`, and returns whether it was new. */
  add(version: Version<V>): boolean {
    const { versions } = this;
    if (this.members !== undefined) {
      if (this.members.has(version)) return false;
      this.members.add(version);
    } else {
      for (let i = 0; i < versions.length; i++) if (versions[i] === version) return false;
      if (versions.length === SEARCHED_MAX) this.members = new Set(versions).add(version);
    }
    this.versions = appended(versions, version);
    return true;
  }

  /** The version of `key` that was read. Large sets are not searched, and return undefined. */
  find(key: string): Version<V> | undefined {
    const { versions } = this;
    if (versions.length > FOUND_MAX) return undefined;
    for (let i = 0; i < versions.length; i++) {
      const version = versions[i]!;
      if (version.key === key) return version;
    }
    return undefined;
  }

  addRange(range: RangeRead): void {
    this.ranges ??= [];
    this.ranges.push(range);
  }
}
