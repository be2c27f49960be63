/**
 * The newest undo record of each key, in a hash table whose buckets are linked through the records. A `Map`
 * whose keys come and go rehashes often, and V8 links each old table to the next. Once one of them is in the
 * old generation, all later ones and their records survive the young collections.
 */
import { isSameRowKey, type RowKey } from "../../row-codec/row-key.ts";
import type { IndexLayout } from "../indexes/index-layout.ts";

export interface KeyedRecord<R> {
  readonly rowKey: RowKey | null;
  /** Only `RecordsByKey` uses these. */
  hash: number;
  nextInBucket: R | undefined;
}

const BITS_MIN = 8;

/** Each record that is passed to it has a key. */
export class RecordsByKey<R extends KeyedRecord<R>> {
  /** Allocated at the first record, since most tables never have one. */
  #buckets: (R | undefined)[] = [];
  #bits = 0;
  #size = 0;
  readonly #primary: IndexLayout;

  constructor(primary: IndexLayout) {
    this.#primary = primary;
  }

  get(key: RowKey): R | undefined {
    return this.#size === 0 ? undefined : this.#find(key, this.#primary.hashOf(key));
  }

  /** Returns the record that it replaces. */
  set(record: R): R | undefined {
    if (this.#size >= this.#buckets.length) this.#resize(Math.max(BITS_MIN, this.#bits + 1));
    record.hash = this.#primary.hashOf(record.rowKey!);
    const old = this.#find(record.rowKey!, record.hash);
    if (old !== undefined) this.#unlink(old);
    this.#link(record);
    return old;
  }

  /** The record must be in the table. */
  delete(record: R): void {
    this.#unlink(record);
    if (this.#bits > BITS_MIN && 8 * this.#size < this.#buckets.length) this.#resize(this.#bits - 1);
  }

  #find(key: RowKey, hash: number): R | undefined {
    let record = this.#buckets[this.#bucketOf(hash)];
    while (record !== undefined && (record.hash !== hash || !isSameRowKey(record.rowKey, key)))
      record = record.nextInBucket;
    return record;
  }

  #bucketOf(hash: number): number {
    return Math.imul(hash, 0x9e3779b1) >>> (32 - this.#bits);
  }

  #link(record: R): void {
    const bucket = this.#bucketOf(record.hash);
    record.nextInBucket = this.#buckets[bucket];
    this.#buckets[bucket] = record;
    this.#size++;
  }

  #unlink(record: R): void {
    const bucket = this.#bucketOf(record.hash);
    let before = this.#buckets[bucket]!;
    if (before === record) {
      this.#buckets[bucket] = record.nextInBucket;
    } else {
      while (before.nextInBucket !== record) before = before.nextInBucket!;
      before.nextInBucket = record.nextInBucket;
    }
    record.nextInBucket = undefined;
    this.#size--;
  }

  #resize(bits: number): void {
    const old = this.#buckets;
    this.#buckets = new Array<R | undefined>(2 ** bits).fill(undefined);
    this.#bits = bits;
    this.#size = 0;
    for (let record of old) {
      while (record !== undefined) {
        const next = record.nextInBucket;
        this.#link(record);
        record = next;
      }
    }
  }
}
