/**
 * The chunks of a value, as a list that shares its beginning with the lists of earlier versions.
 *
 * The beginning of a table's list can be replaced by the rows that it leads to (TX-49). A replica then holds
 * these rows only in its table, and encodes them again for a checkpoint or a key migration.
 */
import type { Rows } from "@khonsu/core/values";
import type { WholeTable } from "../gen/shard/chunk.ts";
import { tableChunk } from "./table-chunks.ts";
import { partsBySize } from "./tables/table-parts.ts";

/** The rows that stand for the first chunks of a list. */
export interface HeldRows extends Pick<WholeTable, "keyColumn" | "hash" | "definition"> {
  readonly rows: Rows;
}

const NO_BUFFER = new ArrayBuffer(0);

export class ChunkList {
  /** The number of chunks, as if none had been replaced. It is the same on every replica. */
  readonly count: number;
  #before: ChunkList | undefined;
  /** The last chunk. A typed array would take twice the memory of this whole object. */
  #buffer: ArrayBufferLike;
  readonly #offset: number;
  readonly #length: number;
  #held: HeldRows | undefined = undefined;

  constructor(before: ChunkList | undefined, last: Uint8Array, count: number) {
    this.count = count;
    this.#before = before;
    this.#buffer = last.buffer;
    this.#offset = last.byteOffset;
    this.#length = last.length;
  }

  get before(): ChunkList | undefined {
    return this.#before;
  }

  /** Undefined if it was replaced. */
  get last(): Uint8Array | undefined {
    return this.#held === undefined ? new Uint8Array(this.#buffer, this.#offset, this.#length) : undefined;
  }

  /** Whether iterating over the list encodes rows. */
  get hasHeldRows(): boolean {
    let first: ChunkList = this;
    while (first.#before !== undefined) first = first.#before;
    return first.#held !== undefined;
  }

  /** Frees the chunks, in this list and in all that continue it. */
  replaceBy(held: HeldRows): void {
    this.#held = held;
    this.#before = undefined;
    this.#buffer = NO_BUFFER;
  }

  /** The chunks after this many, which must not have been replaced. */
  after(count: number): Uint8Array[] {
    const chunks: Uint8Array[] = [];
    for (let at: ChunkList | undefined = this; at !== undefined && at.count > count; at = at.#before)
      chunks.push(at.last!);
    return chunks.reverse();
  }

  /** The chunks that follow those of `older`; undefined if this list does not continue it. */
  since(older: ChunkList): Uint8Array[] | undefined {
    const chunks: Uint8Array[] = [];
    let at: ChunkList | undefined = this;
    // The parts of one table have the same count.
    for (; at !== undefined && at !== older && at.count >= older.count; at = at.#before)
      chunks.push(at.last!);
    return at === older ? chunks.reverse() : undefined;
  }

  /** All chunks in order. Rows that stand for chunks are encoded as they are consumed. */
  *[Symbol.iterator](): Generator<Uint8Array, void> {
    let first: ChunkList = this;
    while (first.#before !== undefined) first = first.#before;
    const held = first.#held;
    const rest = this.after(held === undefined ? 0 : first.count);
    if (held !== undefined) yield* encodeHeld(held, first.count);
    yield* rest;
  }
}

function* encodeHeld({ rows, ...table }: HeldRows, count: number): Generator<Uint8Array, void> {
  let isFirst = true;
  for (const batch of rows.eachChunk()) {
    for (const part of partsBySize(batch, isFirst)) yield tableChunk({ ...table, ...part, count });
    isFirst = false;
  }
}
