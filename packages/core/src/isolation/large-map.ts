/**
 * A map without V8's limit of 2^24 entries, at which `Map.set` throws. A commit must not fail while it is
 * installed, so additional entries go to another map.
 */

/** A map with more live entries than this may fail to grow, because deleted ones count until a rehash. */
const PART_SIZE_MAX = 2 ** 23;

export class LargeMap<K, V extends object> {
  readonly #first = new Map<K, V>();
  readonly #partSizeMax: number;
  #rest: LargeMap<K, V> | undefined = undefined;

  constructor(partSizeMax = PART_SIZE_MAX) {
    this.#partSizeMax = partSizeMax;
  }

  get size(): number {
    return this.#first.size + (this.#rest?.size ?? 0);
  }

  get(key: K): V | undefined {
    return this.#first.get(key) ?? this.#rest?.get(key);
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  set(key: K, value: V): void {
    const hasRoom = this.#first.size < this.#partSizeMax;
    if (hasRoom ? this.#rest?.has(key) !== true : this.#first.has(key)) this.#first.set(key, value);
    else {
      this.#rest ??= new LargeMap(this.#partSizeMax);
      this.#rest.set(key, value);
    }
  }

  delete(key: K): void {
    if (!this.#first.delete(key)) this.#rest?.delete(key);
  }

  *keys(): Generator<K, undefined, undefined> {
    yield* this.#first.keys();
    if (this.#rest !== undefined) yield* this.#rest.keys();
  }
}
