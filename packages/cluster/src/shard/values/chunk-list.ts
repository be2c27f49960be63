/**
 * The chunks of a value, as a list that shares its beginning with the lists of earlier versions.
 *
 * The beginning of a table's list can be replaced by the rows that it leads to (TX-49). A replica then holds
 * these rows only in its table, and encodes them again for a checkpoint or a key migration.
 */

import { append, NO_ITEMS } from "../../protobuf/lists.ts";
import { RowList } from "../../values/row-list.ts";
import type { Rows } from "../../values/rows.ts";
import type { WholeTable } from "../gen/chunk.ts";
import type { RowsChange } from "../rows-change.ts";
import { partsBySize } from "../tables/table-parts.ts";
import { type PackedBytes, SharedBytes } from "./shared-bytes.ts";
import { tableChunk } from "./table-chunks.ts";

/** The rows that stand for the first chunks of a list. */
export interface HeldRows extends Pick<WholeTable, "keyColumn" | "hash" | "definition"> {
  readonly rows: Rows;
}

const NO_BYTES = new Uint8Array(0);

/** Its own bytes are the last chunk. */
export class ChunkList extends SharedBytes {
  /** The number of chunks, as if none had been replaced. It is the same on every replica. */
  readonly count: number;
  /** The earlier chunks, or the rows that stand for them and for the last one. */
  #rest: ChunkList | HeldRows | undefined;

  /** @param change the content of `last` if it changes rows, like the chunks that will follow it */
  constructor(before: ChunkList | undefined, last: Uint8Array, count: number, change?: RowsChange) {
    const isShort = RowList.hasShortSchema(change?.put ?? change?.deleted ?? NO_BYTES);
    super(last, change !== undefined, before, !isShort);
    this.count = count;
    this.#rest = before;
  }

  /** A list of nothing but the rows that stand for this many chunks. */
  static holding(held: HeldRows, count: number): ChunkList {
    const list = new ChunkList(undefined, NO_BYTES, count);
    list.#rest = held;
    return list;
  }

  get before(): ChunkList | undefined {
    return this.#rest instanceof ChunkList ? this.#rest : undefined;
  }

  get #held(): HeldRows | undefined {
    return this.#rest instanceof ChunkList ? undefined : this.#rest;
  }

  /** Undefined if it was replaced. */
  get last(): Uint8Array | undefined {
    return this.#held === undefined ? this.bytes : undefined;
  }

  /** Whether iterating over the list encodes rows. */
  get hasHeldRows(): boolean {
    return this.#first().#held !== undefined;
  }

  #first(): ChunkList {
    let first: ChunkList = this;
    while (first.before !== undefined) first = first.before;
    return first;
  }

  /** Frees the chunks, in this list and in all that continue it. */
  replaceBy(held: HeldRows): void {
    this.#rest = held;
    this.freeBytes();
  }

  /**
   * Packs the changes that follow `older`, and lets them follow `held` instead, which stands for the same
   * chunks. Other lists that continue `older` stay as they are.
   */
  detach(older: ChunkList, held: HeldRows, packed: PackedBytes): void {
    const lists = this.#listsSince(older)!;
    for (const list of lists) list.packInto(packed);
    lists[0]!.#rest = ChunkList.holding(held, older.count);
  }

  /** The chunks after this many, which must not have been replaced. */
  after(count: number): Uint8Array[] {
    const chunks: Uint8Array[] = [];
    for (let at: ChunkList | undefined = this; at !== undefined && at.count > count; at = at.before)
      chunks.push(at.last!);
    return chunks.reverse();
  }

  /**
   * The chunks that follow those of `older`; undefined if this list does not continue it.
   *
   * @param hash of `older`, by which rows that stand for it are recognized
   */
  since(older: ChunkList, hash: number): Uint8Array[] | undefined {
    return this.#listsSince(older, hash)?.map(({ last }) => last!);
  }

  /** The size of the result of `since`. */
  bytesSince(older: ChunkList, hash: number): number | undefined {
    return this.#listsSince(older, hash)?.reduce((sum, list) => sum + list.length, 0);
  }

  #listsSince(older: ChunkList, hash?: number): readonly ChunkList[] | undefined {
    let lists: readonly ChunkList[] = NO_ITEMS;
    // The parts of one table have the same count.
    for (let at: ChunkList | undefined = this; at !== undefined && at.count >= older.count; at = at.before) {
      if (at === older || (at.count === older.count && (at.#held?.hash ?? -1) === hash))
        return lists.length > 1 ? lists.toReversed() : lists;
      lists = append(lists, at);
    }
    return undefined;
  }

  /** All chunks in order. Rows that stand for chunks are encoded as they are consumed. */
  *[Symbol.iterator](): Generator<Uint8Array, void> {
    const first = this.#first();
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
