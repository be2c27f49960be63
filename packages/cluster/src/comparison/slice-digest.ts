/**
 * A 32-bit digest of the entries of a slice. It detects faults, not deliberate collisions.
 *
 * Rows are hashed by their values and summed, so the result does not depend on chunks, dictionaries, the
 * order of rows or the bytes underlying nulls (RC-2).
 */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { type Identity, identityReader } from "@khonsu/core/values";
import { RowError, wrapRowErrors } from "../shard/row-error.ts";
import { decodeRows } from "../shard/rows-change.ts";
import type { ShardValue } from "../shard/values/shard-value.ts";
import { chunksOf } from "../values/stored-value.ts";
import type { SliceEntry } from "./slice.ts";

/** Work is counted in units of about one cell, which takes about 0.1 µs. */
const WORK_PER_SLICE = 20_000;
const WORK_PER_KEY = 10;
const WORK_PER_DECODING = 500;
const CHARACTERS_PER_UNIT = 16;

/** A table that has not changed is hashed once. */
const tableHashes = new WeakMap<ShardValue, number>();

export class SliceDigest {
  readonly #nextTurn: () => Promise<void>;
  #work = 0;
  #sliceEnd = WORK_PER_SLICE;

  /** @param nextTurn is awaited every few milliseconds. Its rejection ends the digest. */
  constructor(nextTurn: () => Promise<void>) {
    this.#nextTurn = nextTurn;
  }

  /** The units of work so far. */
  get work(): number {
    return this.#work;
  }

  /**
   * @param isByRows whether to decode every value. Otherwise a value that was never changed by key
   * contributes the already known hash of its bytes.
   */
  async of(entries: readonly SliceEntry[], isByRows: boolean): Promise<number> {
    let digest = 0;
    for (const { key, timestamp, value } of entries) {
      const contents = value.isTable || isByRows ? await this.#hashValue(value) : value.hash;
      digest = mix(this.#add(this.#add(digest, key), timestamp), contents);
      this.#work += WORK_PER_KEY;
    }
    return digest >>> 0;
  }

  async #hashValue(value: ShardValue): Promise<number> {
    const known = tableHashes.get(value);
    if (known !== undefined) return known;
    let sum = 0;
    try {
      for (const batch of batchesOf(value)) sum = (sum + (await this.#hashRows(batch))) | 0;
    } catch (error) {
      // A client may write bytes that are not rows. Every replica has the same ones.
      if (error instanceof RowError) return value.hash;
      throw error;
    }
    if (value.isTable) tableHashes.set(value, sum);
    return sum;
  }

  async #hashRows({ data, numRows, schema }: RecordBatch): Promise<number> {
    const columns = data.children.map(identityReader);
    const names = schema.fields.reduce((hash, { name }) => this.#add(hash, name), 0);
    this.#work += WORK_PER_DECODING;
    let sum = 0;
    for (let row = 0; row < numRows; row++) {
      let hash = names;
      for (const read of columns) hash = this.#add(hash, read(row));
      sum = (sum + hash) | 0;
      if (this.#work < this.#sliceEnd) continue;
      this.#sliceEnd = this.#work + WORK_PER_SLICE;
      await this.#nextTurn();
    }
    return sum;
  }

  #add(start: number, value: Identity): number {
    this.#work++;
    if (value === null) return mix(start, NULL_MARK);
    // NaN has many bit patterns.
    if (typeof value === "number" && !Number.isNaN(value)) {
      scratch.setFloat64(0, value);
      return mix(mix(start, scratch.getInt32(0)), scratch.getInt32(4));
    }
    const text = String(value);
    this.#work += text.length / CHARACTERS_PER_UNIT;
    let hash = mix(start, text.length);
    for (let i = 0; i < text.length; i++) hash = mix(hash, text.charCodeAt(i));
    return hash;
  }
}

/** The rows of a value other than a table are not cached, so that a comparison retains no memory. */
function* batchesOf(value: ShardValue): Generator<RecordBatch> {
  if (value.isTable) yield* chunksOf(value.decode());
  else for (const chunk of value.chunks()) yield* chunksOf(wrapRowErrors(() => decodeRows(chunk)));
}

const NULL_MARK = -1;
const scratch = new DataView(new ArrayBuffer(8));

function mix(hash: number, word: number): number {
  const product = Math.imul((hash ^ word) + 0x7f4a7c15, 0x9e3779b1);
  return Math.imul(product ^ (product >>> 15), 0x85ebca6b) ^ (product >>> 17);
}
