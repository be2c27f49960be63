/**
 * Keeps the version chains of all keys. Transactions use only the interface, so that another store can
 * replace the in-memory one.
 */
import { LargeMap } from "./large-map.ts";
import { type KeyCursor, OrderedKeys } from "./ordered-keys.ts";
import { type Version, VersionChain } from "./version-chain.ts";

export interface VersionStore<V> {
  /** The number of chains, including those of absent keys. */
  readonly size: number;
  /**
   * The newest version of `key`, or undefined without a chain. Most reads need no other field of the chain.
   */
  find(key: string): Version<V> | undefined;
  /**
   * The chain of `key`. If there is none, it is created with a version that has the timestamp 0 and no value.
   */
  obtain(key: string): VersionChain<V>;
  /**
   * Makes `version` the newest of its chain, which is in the store. Only this method sets
   * `VersionChain.newest`.
   */
  install(version: Version<V>): void;
  /** Removes the chain of an absent key. It has one version, without a value, and `isForgotten` is set. */
  remove(chain: VersionChain<V>): void;
  /**
   * The chains with keys at or above `from`, in ascending order. Chains may be added and removed between the
   * steps of the cursor.
   */
  ascend(from: string): KeyCursor<V>;
  /** The chains with keys below `from`, or all if it is undefined, in descending order. */
  descend(from: string | undefined): KeyCursor<V>;
}

const FORGOTTEN_MAX = 1024;

/**
 * The in-memory store: a hash map for single keys, and ordered blocks for ranges.
 *
 * A removed key keeps its entry in the map for a while. Each deletion from a JavaScript map leaves a hole in
 * the key's bucket until the map is rebuilt. A key that is created and deleted often, such as a lock, would
 * otherwise accumulate holes, and each lookup would have to skip all of them.
 */
export class MemoryVersionStore<V> implements VersionStore<V> {
  readonly #newest = new LargeMap<string, Version<V>>();
  readonly #ordered = new OrderedKeys<V>();
  /** A ring buffer of the most recently removed chains. */
  readonly #forgotten: VersionChain<V>[] = [];
  #forgottenNext = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  find(key: string): Version<V> | undefined {
    const newest = this.#newest.get(key);
    if (newest === undefined || (newest.value === undefined && newest.chain.isForgotten)) return undefined;
    return newest;
  }

  obtain(key: string): VersionChain<V> {
    const known = this.find(key);
    if (known !== undefined) return known.chain;
    const chain = new VersionChain<V>(key);
    this.#newest.set(key, chain.newest);
    this.#ordered.insert(chain);
    this.#size++;
    return chain;
  }

  install(version: Version<V>): void {
    this.#newest.set(version.key, version);
    version.chain.newest = version;
  }

  remove(chain: VersionChain<V>): void {
    this.#ordered.remove(chain.key);
    this.#size--;
    const evicted = this.#forgotten[this.#forgottenNext];
    if (evicted !== undefined && this.#newest.get(evicted.key) === evicted.newest)
      this.#newest.delete(evicted.key);
    this.#forgotten[this.#forgottenNext] = chain;
    this.#forgottenNext = (this.#forgottenNext + 1) % FORGOTTEN_MAX;
  }

  ascend(from: string): KeyCursor<V> {
    return this.#ordered.ascend(from);
  }

  descend(from: string | undefined): KeyCursor<V> {
    return this.#ordered.descend(from);
  }
}
