/** Finds row ids by key: open addressing with linear probing, over pairs of a hash and a row id plus one. */
import type { KeyValue } from "../../arrow/key-value.ts";
import { textKeyOf } from "../../row-codec/text-key.ts";
import { copyOf, type IndexArray } from "./array-copies.ts";

/** The rows of an index. The hash table holds no keys, so it compares theirs. */
export interface KeyedRows {
  hasKey(rowId: number, key: KeyValue): boolean;
}

const BITS_MIN = 3;
const LOAD_MAX = 0.7;

export class HashIndex {
  #slots: Int32Array;
  #unusedBits: number;
  #size = 0;

  constructor(rows: number) {
    const bits = Math.max(BITS_MIN, Math.ceil(Math.log2((rows + 1) / LOAD_MAX)));
    this.#slots = new Int32Array(2 * 2 ** bits);
    this.#unusedBits = 32 - bits;
  }

  get arrays(): readonly IndexArray[] {
    return [this.#slots];
  }

  copy(): HashIndex {
    const copy = new HashIndex(0);
    copy.#slots = copyOf(this.#slots);
    copy.#unusedBits = this.#unusedBits;
    copy.#size = this.#size;
    return copy;
  }

  /** The id of a row with this key, or -1. */
  find(key: KeyValue, rows: KeyedRows): number {
    const slots = this.#slots;
    const hash = hashOf(key);
    for (let at = this.#first(hash); slots[at + 1] !== 0; at = (at + 2) & (slots.length - 1)) {
      if (slots[at] === hash && rows.hasKey(slots[at + 1]! - 1, key)) return slots[at + 1]! - 1;
    }
    return -1;
  }

  add(key: KeyValue, rowId: number): void {
    if (2 * ++this.#size > LOAD_MAX * this.#slots.length) this.#resize(this.#unusedBits - 1);
    this.#put(hashOf(key), rowId + 1);
  }

  /** @param hash `hashOf` the row's key */
  remove(hash: number, rowId: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let free = this.#first(hash);
    for (; slots[free + 1] !== rowId + 1; free = (free + 2) & mask) {
      if (slots[free + 1] === 0) throw new Error("Invariant TB-11: a hash index has every row with a key");
    }
    // Later entries of the run move back, unless that would put them before their first slot.
    for (let at = (free + 2) & mask; slots[at + 1] !== 0; at = (at + 2) & mask) {
      if (((at - this.#first(slots[at]!)) & mask) < ((at - free) & mask)) continue;
      slots[free] = slots[at]!;
      slots[free + 1] = slots[at + 1]!;
      free = at;
    }
    slots[free + 1] = 0;
    if (32 * --this.#size < slots.length && this.#unusedBits < 32 - 2 * BITS_MIN)
      this.#resize(this.#unusedBits + 2);
  }

  /** Fibonacci hashing. */
  #first(hash: number): number {
    return (Math.imul(hash, 0x9e3779b1) >>> this.#unusedBits) << 1;
  }

  #put(hash: number, target: number): void {
    const slots = this.#slots;
    let at = this.#first(hash);
    while (slots[at + 1] !== 0) at = (at + 2) & (slots.length - 1);
    slots[at] = hash;
    slots[at + 1] = target;
  }

  #resize(unusedBits: number): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * 2 ** (32 - unusedBits));
    this.#unusedBits = unusedBits;
    for (let at = 0; at < old.length; at += 2) if (old[at + 1] !== 0) this.#put(old[at]!, old[at + 1]!);
  }
}

const float = new Float64Array(1);
const words = new Int32Array(float.buffer);

/** Equal keys have equal hashes, also 0 and -0. A 32-bit integer is its own hash. */
export function hashOf(key: KeyValue): number {
  if (typeof key === "number") {
    if ((key | 0) === key || Number.isNaN(key)) return key | 0;
    float[0] = key;
    return mix(words[0]!, words[1]!);
  }
  if (typeof key === "string") return textKeyOf(key).hash;
  if (typeof key === "boolean") return key ? 1 : 0;
  return mix(Number(BigInt.asIntN(32, key)), Number(BigInt.asIntN(32, key >> 32n)));
}

function mix(low: number, high: number): number {
  const hash = Math.imul(high ^ (high >>> 16), 0x85ebca6b) ^ low;
  return hash ^ (hash >>> 15);
}
