/**
 * The versions of a shard at one moment, which the caller consumes lazily. Versions that are installed
 * meanwhile are recorded here, so that they are skipped. Nothing may be purged until the caller has finished
 * or closed the iteration.
 */
import type { CommitTimestamp, Version, VersionChain } from "@khonsu/core/isolation";
import type { ShardValue } from "./values/shard-value.ts";
import { commitsOf, firstTimestampOf } from "./values/table-version.ts";

export class Capture implements IterableIterator<Version<ShardValue>> {
  readonly #threshold: CommitTimestamp;
  #versions: Iterator<Version<ShardValue>, void>;
  readonly #onEnd: (capture: Capture) => void;
  readonly #later = new Set<Version<ShardValue>>();
  /** The values that versions had before they changed. */
  readonly #former = new Map<Version<ShardValue>, ShardValue | undefined>();

  /** @param chains the chains of all keys, in order. Chains may be added while they are consumed. */
  constructor(
    chains: Iterable<VersionChain<ShardValue>>,
    gcThreshold: CommitTimestamp,
    onEnd: (capture: Capture) => void,
  ) {
    this.#threshold = gcThreshold;
    this.#versions = this.#retained(chains);
    this.#onEnd = onEnd;
  }

  /** To be called for each version that is installed before the end. */
  installed(version: Version<ShardValue>): void {
    this.#later.add(version);
  }

  /** To be called before the value of a version changes. */
  changes(version: Version<ShardValue>): void {
    if (!this.#later.has(version) && !this.#former.has(version)) this.#former.set(version, version.value);
  }

  /** Captures the rest now, because versions are about to change or to be removed. */
  finish(): void {
    const rest: Version<ShardValue>[] = [];
    for (let step = this.#versions.next(); !step.done; step = this.#versions.next()) rest.push(step.value);
    this.#versions = rest[Symbol.iterator]() as Iterator<Version<ShardValue>, void>;
  }

  next(): IteratorResult<Version<ShardValue>, void> {
    const step = this.#versions.next();
    if (step.done) this.#onEnd(this);
    return step;
  }

  return(): IteratorResult<Version<ShardValue>, void> {
    this.#onEnd(this);
    this.#versions = [][Symbol.iterator]();
    return { done: true, value: undefined };
  }

  [Symbol.iterator](): this {
    return this;
  }

  /** The versions that reads at or above the GC threshold can see. */
  *#retained(chains: Iterable<VersionChain<ShardValue>>): Generator<Version<ShardValue>, void> {
    const later = this.#later;
    for (const chain of chains) {
      let newest: Version<ShardValue> | undefined = chain.newest;
      while (newest !== undefined && later.has(newest)) newest = newest.older;
      if (newest === undefined) continue;
      let at: Version<ShardValue> | undefined = this.#oldestVisible(newest);
      // A version may have been added between older ones.
      for (; at !== undefined; at = at.newer)
        if (!later.has(at)) yield* commitsOf(at, this.#threshold, this.#former.get(at));
    }
  }

  /**
   * The newest version at or below the GC threshold, or the oldest version if all are above it. A deletion at
   * or below the threshold equals an absent key, so the next version follows.
   */
  #oldestVisible(newest: Version<ShardValue>): Version<ShardValue> | undefined {
    let version = newest;
    const isPassed = (each: Version<ShardValue>) =>
      firstTimestampOf(each) > this.#threshold || this.#later.has(each);
    while (isPassed(version) && version.older !== undefined) version = version.older;
    return version.value === undefined && version.timestamp <= this.#threshold ? version.newer : version;
  }
}
