/**
 * The latest commits, for a watch that begins in the past. The keys and values are stored contiguously in a
 * ring buffer, so that a commit writes to adjacent slots of a few arrays. Keeping the transaction's own
 * arrays, or an object for each commit, would cost more than the rest of a small commit.
 *
 * Invariant: timestamps increase along the ring, and all commits after `forgottenUpTo` are in it.
 */

import { Table } from "../engine/table.ts";
import { TableCommit } from "../engine/table-history.ts";
import type { TableWrite } from "../engine/table-write.ts";
import type { PlainValue } from "../engine/value.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import type { Entry } from "../transaction/conflict-policy.ts";

/** A value as of its commit. */
export type CommittedValue = PlainValue | TableCommit;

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
    values: kept.map(committedValueOf),
  };
}

/** Called once for each write, within its commit. */
export function committedValueOf({ result, rows, isDerived }: Entry): CommittedValue | undefined {
  if (rows !== undefined) return (rows as TableWrite).commit;
  return result instanceof Table ? result.history.installed(isDerived) : result;
}

const CAPACITY_MIN = 64;

export class CommitHistory {
  readonly #commitsMax: number;
  #commits = 0;
  #newest = 0;
  #forgottenUpTo: CommitTimestamp;
  /** The ring buffer: its capacity (a power of two), the first used slot, and the number of used slots. */
  #capacity = CAPACITY_MIN;
  #first = 0;
  #size = 0;
  #keys: string[] = new Array(CAPACITY_MIN).fill("");
  #values: (CommittedValue | undefined)[] = new Array(CAPACITY_MIN).fill(undefined);
  #timestamps = new Float64Array(CAPACITY_MIN);
  /** Whether the value has to be released. The value itself has long left the CPU cache by then. */
  #releases = new Uint8Array(CAPACITY_MIN);

  /** @param commitsMax how many commits are kept; may be 0. */
  constructor(commitsMax: number, lastCommit: CommitTimestamp) {
    this.#commitsMax = commitsMax;
    this.#forgottenUpTo = lastCommit;
  }

  /** At least one commit up to this timestamp is missing from the ring. */
  get forgottenUpTo(): CommitTimestamp {
    return this.#forgottenUpTo;
  }

  /** Adds one write of a commit. */
  add(timestamp: CommitTimestamp, key: string, value: CommittedValue | undefined): void {
    if (this.#commitsMax === 0) {
      this.#forgottenUpTo = timestamp;
      if (value instanceof TableCommit) value.release();
      return;
    }
    if (timestamp !== this.#newest) {
      if (this.#commits === this.#commitsMax) this.#forgetOldest();
      this.#commits++;
      this.#newest = timestamp;
    }
    if (this.#size === this.#capacity) this.#grow();
    const at = (this.#first + this.#size++) & (this.#capacity - 1);
    // A write to an old array costs more than the comparison.
    if (this.#keys[at] !== key) this.#keys[at] = key;
    this.#values[at] = value;
    this.#timestamps[at] = timestamp;
    this.#releases[at] = value instanceof TableCommit && value.needsRelease ? 1 : 0;
  }

  /** Oldest first. */
  *[Symbol.iterator](): IterableIterator<Committed> {
    const mask = this.#capacity - 1;
    for (let i = 0; i < this.#size; ) {
      const timestamp = this.#timestamps[(this.#first + i) & mask]! as CommitTimestamp;
      const keys: string[] = [];
      const values: (CommittedValue | undefined)[] = [];
      for (; i < this.#size && this.#timestamps[(this.#first + i) & mask] === timestamp; i++) {
        const at = (this.#first + i) & mask;
        keys.push(this.#keys[at]!);
        values.push(this.#values[at]);
      }
      yield { timestamp, keys, values };
    }
  }

  #forgetOldest(): void {
    const mask = this.#capacity - 1;
    const timestamp = this.#timestamps[this.#first]!;
    while (this.#size > 0 && this.#timestamps[this.#first] === timestamp) {
      if (this.#releases[this.#first] === 1) (this.#values[this.#first] as TableCommit).release();
      this.#values[this.#first] = undefined;
      this.#first = (this.#first + 1) & mask;
      this.#size--;
    }
    this.#commits--;
    this.#forgottenUpTo = timestamp as CommitTimestamp;
  }

  #grow(): void {
    const order = Array.from({ length: this.#size }, (_, i) => (this.#first + i) & (this.#capacity - 1));
    const capacity = 2 * this.#capacity;
    const timestamps = new Float64Array(capacity);
    const releases = new Uint8Array(capacity);
    for (const [to, from] of order.entries()) {
      timestamps[to] = this.#timestamps[from]!;
      releases[to] = this.#releases[from]!;
    }
    const spare = capacity - order.length;
    this.#keys = [...order.map((at) => this.#keys[at]!), ...new Array<string>(spare).fill("")];
    this.#values = [...order.map((at) => this.#values[at]), ...new Array<undefined>(spare).fill(undefined)];
    this.#timestamps = timestamps;
    this.#releases = releases;
    this.#capacity = capacity;
    this.#first = 0;
  }
}
