/**
 * A hash index from key to row id. The ids are stored in many small hash tables, each of which splits in two
 * when it is full (extendible hashing, Fagin et al. 1979). So no change has to wait for a large table to be
 * resized.
 *
 * All versions of a value share the hash tables. A table may therefore hold row ids that a version does not
 * have, or that have a different key in that version, so each lookup compares the key of the version's row.
 * Ids of deleted rows stay in a table until it is full, and are then omitted only from the new table.
 *
 * Invariant: for every version that uses the index, each of its indexed rows with a key is in it.
 */
import { isSameKey, type KeyValue } from "../arrow/key-value.ts";

/** The rows of one version. */
export interface KeyedPlaces {
  /** The key of a row: null if it has none, undefined if the row does not exist. */
  keyAt(place: number): KeyValue | null | undefined;
}

const SLOTS_MIN = 16;
/** A table with more slots splits, unless most of its keys have the same hash. */
const SLOTS_MAX = 2048;
const SPLITS_MAX = 20;

class HashTable {
  /** The number of leading hash bits that its keys share. */
  readonly depth: number;
  entries = 0;
  /** Each row id is stored plus one. Zero is an empty slot. */
  readonly places: Int32Array;
  /** Eight bits of each key's hash, so that most other keys need no comparison. */
  readonly tags: Uint8Array;

  constructor(depth: number, slots: number) {
    this.depth = depth;
    this.places = new Int32Array(slots);
    this.tags = new Uint8Array(slots);
  }

  get isFull(): boolean {
    return 4 * this.entries >= 3 * this.places.length;
  }

  /** Adds a row id unless the table already has it. */
  add(hash: number, place: number): void {
    const { places, tags } = this;
    const mask = places.length - 1;
    const tag = tagOf(hash);
    let at = hash & mask;
    for (; places[at] !== 0; at = (at + 1) & mask) {
      if (places[at] === place + 1 && tags[at] === tag) return;
    }
    places[at] = place + 1;
    tags[at] = tag;
    this.entries++;
  }
}

export class KeyPlaces {
  /** Indexed by the first `#bits` bits of the hash. Adjacent entries may be the same table. */
  readonly #tables: readonly HashTable[];
  readonly #bits: number;
  /** The last key that was found: a row that is changed has usually just been read. */
  #lastKey: KeyValue | undefined = undefined;
  #lastPlace = 0;
  /**
   * Row id minus key, while the last keys that were found agree on it; otherwise NaN. Serial keys are then
   * found without the hash tables, which saves a cache miss.
   */
  #offset = Number.NaN;

  private constructor(tables: readonly HashTable[], bits: number) {
    this.#tables = tables;
    this.#bits = bits;
  }

  /** An empty index with room for this many rows. */
  static for(rows: number): KeyPlaces {
    const bits = Math.max(0, Math.ceil(Math.log2(Math.max(1, rows) / (SLOTS_MAX / 2))));
    const slots = bits > 0 ? SLOTS_MAX : slotsFor(rows);
    return new KeyPlaces(
      Array.from({ length: 2 ** bits }, () => new HashTable(bits, slots)),
      bits,
    );
  }

  /** The id of the version's row with this key, or -1. */
  find(key: KeyValue, version: KeyedPlaces): number {
    if (this.#lastKey === key && version.keyAt(this.#lastPlace) === key) return this.#lastPlace;
    if (typeof key === "number") {
      const guess = key + this.#offset;
      if (guess >= 0 && (guess | 0) === guess && version.keyAt(guess | 0) === key) return guess | 0;
    }
    const hash = hashOf(key);
    const { places, tags } = this.#tables[this.#tableOf(hash)]!;
    const mask = places.length - 1;
    const tag = tagOf(hash);
    for (let at = hash & mask; places[at] !== 0; at = (at + 1) & mask) {
      if (tags[at] !== tag) continue;
      const place = places[at]! - 1;
      if (!isSameKey(version.keyAt(place), key)) continue;
      const last = this.#lastKey;
      const isSerial =
        typeof key === "number" && typeof last === "number" && place - key === this.#lastPlace - last;
      this.#offset = isSerial ? place - key : Number.NaN;
      this.#lastKey = key;
      this.#lastPlace = place;
      return place;
    }
    return -1;
  }

  /**
   * Whether the version has the key in a row other than `place`. `find` cannot determine this: which of two
   * row ids it returns depends on earlier searches and on other versions.
   *
   * @param end rows from this id on are ignored
   */
  hasOther(key: KeyValue, place: number, version: KeyedPlaces, end = Number.POSITIVE_INFINITY): boolean {
    const hash = hashOf(key);
    const { places, tags } = this.#tables[this.#tableOf(hash)]!;
    const mask = places.length - 1;
    const tag = tagOf(hash);
    for (let at = hash & mask; places[at] !== 0; at = (at + 1) & mask) {
      const other = places[at]! - 1;
      if (tags[at] === tag && other !== place && other < end && isSameKey(version.keyAt(other), key))
        return true;
    }
    return false;
  }

  /**
   * Returns the index with a row id added: the same object, unless a table was full.
   *
   * @param version the rows that the result must contain in addition to the new one
   */
  add(key: KeyValue, place: number, version: KeyedPlaces): KeyPlaces {
    const hash = hashOf(key);
    const table = this.#tables[this.#tableOf(hash)]!;
    if (table.isFull) return this.#grow(hash, version).add(key, place, version);
    table.add(hash, place);
    return this;
  }

  #tableOf(hash: number): number {
    return this.#bits === 0 ? 0 : hash >>> (32 - this.#bits);
  }

  /** The index with the table of `hash` rebuilt from the version's rows. */
  #grow(hash: number, version: KeyedPlaces): KeyPlaces {
    const at = this.#tableOf(hash);
    const old = this.#tables[at]!;
    const hashes: number[] = [];
    const places: number[] = [];
    for (const stored of old.places) {
      const key = stored === 0 ? undefined : version.keyAt(stored - 1);
      if (key === undefined || key === null) continue;
      const found = hashOf(key);
      // The row id may have been added for the key that this row has in another version.
      if (this.#tables[this.#tableOf(found)] !== old) continue;
      hashes.push(found);
      places.push(stored - 1);
    }
    const splits = 2 * places.length >= SLOTS_MAX && old.depth < SPLITS_MAX;
    if (splits && old.depth === this.#bits) {
      const doubled = this.#tables.flatMap((table) => [table, table]);
      return new KeyPlaces(doubled, this.#bits + 1).#grow(hash, version);
    }
    const depth = splits ? old.depth + 1 : old.depth;
    const slots = slotsFor(places.length);
    const halves = [new HashTable(depth, slots), splits ? new HashTable(depth, slots) : undefined];
    const halfOf = (hash: number) => halves[splits ? (hash >>> (31 - old.depth)) & 1 : 0]!;
    for (let i = 0; i < places.length; i++) halfOf(hashes[i]!).add(hashes[i]!, places[i]!);
    const tables = this.#tables.slice();
    const span = 2 ** (this.#bits - old.depth);
    const first = at - (at % span);
    for (let i = 0; i < span; i++) tables[first + i] = halves[splits && 2 * i >= span ? 1 : 0]!;
    return new KeyPlaces(tables, this.#bits);
  }
}

/** The smallest power of two that `entries` fills less than half. */
function slotsFor(entries: number): number {
  return Math.max(SLOTS_MIN, 2 ** Math.ceil(Math.log2(2 * entries + 1)));
}

function tagOf(hash: number): number {
  return (hash >>> 12) & 255;
}

const double = new Float64Array(1);
const halves = new Int32Array(double.buffer);

/** Equal keys have equal hashes; in particular, 0 and -0 do. */
function hashOf(key: KeyValue): number {
  switch (typeof key) {
    case "number": {
      if ((key | 0) === key) return mix(key);
      double[0] = Number.isNaN(key) ? Number.NaN : key;
      return mix(halves[0]! ^ Math.imul(halves[1]!, 0x9e3779b1));
    }
    case "string": {
      let hash = key.length;
      for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x5bd1e995);
      return mix(hash);
    }
    case "bigint":
      return mix(
        Number(BigInt.asIntN(32, key)) ^ Math.imul(Number(BigInt.asIntN(32, key >> 32n)), 0x9e3779b1),
      );
    case "boolean":
      return mix(key ? 1 : 0);
  }
}

/** Spreads the bits of an integer over 32 bits. Different integers get different results. */
function mix(bits: number): number {
  let hash = Math.imul(bits ^ (bits >>> 16), 0x45d9f3b);
  hash = Math.imul(hash ^ (hash >>> 16), 0x45d9f3b);
  return (hash ^ (hash >>> 16)) >>> 0;
}
