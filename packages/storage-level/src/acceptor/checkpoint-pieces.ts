/**
 * Stores the checkpoints of one Paxos group. A checkpoint's data is stored in pieces. The `checkpoint`
 * records of the stream identify the current checkpoint. The data is stored before its checkpoint becomes
 * current, and is deleted after another checkpoint has become current.
 */
import { crc32 } from "node:zlib";
import type { LevelDatabase } from "../database.ts";
import { corrupt, quoted } from "../failures.ts";
import type { Totals } from "../totals.ts";
import type { BatchOperation } from "../write-batch.ts";
import { envelop, type Opened, open } from "./envelope.ts";
import { checkpointKey, integersIn } from "./log-keys.ts";

interface Piece {
  readonly offset: number;
  readonly length: number;
  /** The checksum of the header. */
  readonly checksum: number;
  /** The size of the record's value. */
  readonly bytes: number;
}

/** The header of a piece. The slot and the offset are in the key. */
interface PieceHeader {
  readonly length: number;
  /** The CRC-32 of the content. */
  readonly content: number;
}

/** A piece that was read from the database, without its content. */
export interface FoundPiece extends Piece {
  readonly slot: number;
  readonly isDamaged: boolean;
}

/** @param bytes the size of the record's value */
export function foundPiece(
  key: Uint8Array,
  { checksum, header, content }: Opened,
  bytes: number,
): FoundPiece {
  const [slot, offset] = integersIn(key, 2) as [number, number];
  const said: PieceHeader = JSON.parse(header.toString());
  return { slot, offset, length: said.length, checksum, bytes, isDamaged: said.content !== crc32(content) };
}

export class CheckpointPieces {
  readonly #database: LevelDatabase;
  readonly #group: string;
  readonly #totals: Totals;
  /** The pieces of each checkpoint by slot, in offset order, without a gap. */
  readonly #checkpointData = new Map<number, Piece[]>();

  constructor(database: LevelDatabase, group: string, totals: Totals) {
    this.#database = database;
    this.#group = group;
    this.#totals = totals;
  }

  /** Registers the pieces that were found in the database. */
  restore(found: readonly FoundPiece[]): void {
    for (const piece of found) this.#pieces(piece.slot).push(piece);
  }

  /** Adds a piece to the checkpoint at `slot`, and deletes the pieces from `offset` on. */
  put(slot: number, offset: number, content: Uint8Array, operations: BatchOperation[]): void {
    const pieces = this.#pieces(slot);
    while (pieces.length > 0 && pieces.at(-1)!.offset >= offset) this.#drop(slot, pieces.pop()!, operations);
    if (this.size(slot) !== offset)
      throw new RangeError(`a piece at ${offset} of a checkpoint of ${this.size(slot)} bytes`);
    const key = checkpointKey(this.#group, slot, offset);
    const header: PieceHeader = { length: content.byteLength, content: crc32(content) };
    const { value, checksum } = envelop(key, JSON.stringify(header), content);
    pieces.push({ offset, length: content.byteLength, checksum, bytes: value.byteLength });
    this.#totals.add(checksum, value.byteLength);
    operations.push({ type: "put", key, value });
  }

  /** Deletes the checkpoints for whose slots `isUnwanted` returns true. */
  remove(isUnwanted: (slot: number) => boolean, operations: BatchOperation[]): void {
    for (const [slot, pieces] of this.#checkpointData) {
      if (!isUnwanted(slot)) continue;
      for (const piece of pieces) this.#drop(slot, piece, operations);
      this.#checkpointData.delete(slot);
    }
  }

  #drop(slot: number, piece: Piece, operations: BatchOperation[]): void {
    this.#totals.remove(piece.checksum, piece.bytes);
    operations.push({ type: "del", key: checkpointKey(this.#group, slot, piece.offset) });
  }

  /** The number of stored bytes of the checkpoint at `slot`. */
  size(slot: number): number {
    const last = this.#checkpointData.get(slot)?.at(-1);
    return last === undefined ? 0 : last.offset + last.length;
  }

  /**
   * Up to `length` bytes at `offset` of the checkpoint at `slot`.
   *
   * @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if a piece in that range is missing or damaged
   */
  async read(slot: number, offset: number, length: number): Promise<Uint8Array> {
    const end = Math.min(offset + length, this.size(slot));
    const parts: Uint8Array[] = [];
    for (const piece of this.#checkpointData.get(slot) ?? []) {
      if (piece.offset + piece.length <= offset || piece.offset >= end) continue;
      const content = await this.#content(slot, piece);
      parts.push(content.subarray(Math.max(0, offset - piece.offset), end - piece.offset));
    }
    const bytes = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  async #content(slot: number, piece: Piece): Promise<Uint8Array> {
    const key = checkpointKey(this.#group, slot, piece.offset);
    const [value] = await this.#database.getMany([key]);
    const opened = value === undefined ? undefined : open(key, value);
    if (opened !== undefined) {
      const header: PieceHeader = JSON.parse(opened.header.toString());
      if (header.content === crc32(opened.content)) return opened.content;
    }
    throw corrupt(
      `the checkpoint of group ${quoted(this.#group)} at slot ${slot} is damaged at byte ${piece.offset} or after`,
    );
  }

  #pieces(slot: number): Piece[] {
    return this.#checkpointData.getOrInsert(slot, []);
  }
}
