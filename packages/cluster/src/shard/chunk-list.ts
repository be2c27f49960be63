/**
 * The chunks of a value, as a list that shares its beginning with the lists of earlier versions.
 *
 * The beginning of a table's list can be replaced by the rows that it leads to (TX-49). A replica then holds
 * these rows only in its table, and encodes them again for a checkpoint or a key migration.
 */
import type { Rows } from "@khonsu/core/values";
import type { WholeTable } from "../gen/shard/chunk.ts";
import { differenceFrom, withDifference } from "./shared-bytes.ts";
import { tableChunk } from "./table-chunks.ts";
import { partsBySize } from "./tables/table-parts.ts";

/** The rows that stand for the first chunks of a list. */
export interface HeldRows extends Pick<WholeTable, "keyColumn" | "hash" | "definition"> {
  readonly rows: Rows;
}

const NO_BYTES = new Uint8Array(0);

export class ChunkList {
  /** The number of chunks, as if none had been replaced. It is the same on every replica. */
  readonly count: number;
  #before: ChunkList | undefined;
  /**
   * The last chunk: the buffer that it is a part of, since a typed array would take twice the memory of this
   * whole object, or else the template of `#offset`, which is then a result of `differenceFrom`.
   */
  #source: ArrayBufferLike | Uint8Array;
  readonly #offset: number | string;
  readonly #length: number;
  #held: HeldRows | undefined = undefined;

  /** @param isChange whether `last` has changes of rows, like the chunks that will follow it */
  constructor(before: ChunkList | undefined, last: Uint8Array, count: number, isChange = false) {
    this.count = count;
    this.#before = before;
    this.#length = last.length;
    const source = isChange && before !== undefined ? before.#source : undefined;
    const difference = source instanceof Uint8Array ? differenceFrom(source, last) : undefined;
    if (difference !== undefined) [this.#source, this.#offset] = [source!, difference];
    else [this.#source, this.#offset] = isChange ? [last, 0] : [last.buffer, last.byteOffset];
  }

  get before(): ChunkList | undefined {
    return this.#before;
  }

  /** Undefined if it was replaced. */
  get last(): Uint8Array | undefined {
    const [source, offset] = [this.#source, this.#offset];
    if (this.#held !== undefined) return undefined;
    if (typeof offset === "string") return withDifference(source as Uint8Array, offset);
    return source instanceof Uint8Array ? source : new Uint8Array(source, offset, this.#length);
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
    this.#source = NO_BYTES;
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
    return this.#listsSince(older)?.map(({ last }) => last!);
  }

  /** The size of the result of `since`. */
  bytesSince(older: ChunkList): number | undefined {
    return this.#listsSince(older)?.reduce((sum, list) => sum + list.#length, 0);
  }

  #listsSince(older: ChunkList): ChunkList[] | undefined {
    const lists: ChunkList[] = [];
    let at: ChunkList | undefined = this;
    // The parts of one table have the same count.
    for (; at !== undefined && at !== older && at.count >= older.count; at = at.#before) lists.push(at);
    return at === older ? lists.reverse() : undefined;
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
