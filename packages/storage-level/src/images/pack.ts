/**
 * Packs, in which the blocks of images are stored. A pack is a sequence of blocks that is written once and
 * deleted as a whole. Its record in the database either holds it, or says that it is a file (SF-18).
 */
import { Buffer } from "../buffer.ts";
import { checksumOfPieces } from "../checksum.ts";

/** Where a block is stored. */
export interface Location {
  readonly pack: number;
  readonly offset: number;
  readonly size: number;
  /** The CRC-32 of the block. */
  readonly checksum: number;
}

/** A pack that has yet to be stored. */
export interface NewPack {
  readonly number: number;
  readonly pieces: Uint8Array[];
  size: number;
}

/** The files beside a database. Without them, all packs are records. */
export interface PackFiles {
  /** The numbers of the packs that have a file. */
  list(): Promise<number[]>;
  /**
   * Resolves once the file and its name are durable. After a rejection, any part of it may exist.
   *
   * @param stepBytes how much to write before each sync. Default: all.
   */
  write(pack: NewPack, stepBytes?: number): Promise<void>;
  /** @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if there is no such file */
  open(number: number): Promise<OpenPack>;
  /** Never rejects, since the next opening removes a file that is left over. */
  remove(number: number): Promise<void>;
  /** Lets the event loop turn, so that commits continue while a large pack is put together. */
  pause(): Promise<void>;
}

export interface OpenPack extends AsyncDisposable {
  /** Fills the targets with consecutive bytes. @returns how many there were */
  read(targets: Uint8Array[], offset: number): Promise<number>;
}

/** A smaller pack that a commit waits for is durable sooner as a record, with one sync in place of three. */
export const COMMIT_FILE_BYTES_MIN = 2 ** 19;
/** No commit waits for the file of a checkpoint, but one would wait for its record. */
export const CHECKPOINT_FILE_BYTES_MIN = 2 ** 16;
/** A pack takes no further block once it has this size. */
const FULL_BYTES = { file: 2 ** 24, record: 2 ** 19 };

/** Puts blocks into new packs. */
export class Packer {
  readonly #nextNumber: () => number;
  readonly #fullBytes: number;
  #pack: NewPack | undefined = undefined;

  constructor(nextNumber: () => number, hasFiles: boolean) {
    this.#nextNumber = nextNumber;
    this.#fullBytes = hasFiles ? FULL_BYTES.file : FULL_BYTES.record;
  }

  /** Whether the caller should `take` the pack before it adds another block. */
  get isFull(): boolean {
    return this.#pack !== undefined && this.#pack.size >= this.#fullBytes;
  }

  add(pieces: readonly Uint8Array[]): Location {
    this.#pack ??= { number: this.#nextNumber(), pieces: [], size: 0 };
    const pack = this.#pack;
    const offset = pack.size;
    for (const piece of pieces) {
      pack.pieces.push(piece);
      pack.size += piece.length;
    }
    return { pack: pack.number, offset, size: pack.size - offset, checksum: checksumOfPieces(pieces) };
  }

  /** The pack with the blocks since the last call; undefined if there are none. */
  take(): NewPack | undefined {
    const pack = this.#pack;
    this.#pack = undefined;
    return pack;
  }
}

/** Locations as JSON holds them: four numbers for each. */
export function flatLocations(locations: readonly Location[]): number[] {
  const numbers: number[] = [];
  for (const { pack, offset, size, checksum } of locations) numbers.push(pack, offset, size, checksum);
  return numbers;
}

export function parseLocations(numbers: readonly number[]): Location[] {
  const locations: Location[] = [];
  for (let at = 0; at < numbers.length; at += 4)
    locations.push({
      pack: numbers[at]!,
      offset: numbers[at + 1]!,
      size: numbers[at + 2]!,
      checksum: numbers[at + 3]!,
    });
  return locations;
}

/** The checksum of the record, whether the pack is a file, and its size. */
const HEADER_BYTES = 16;

/** The record of a pack, without its checksum. */
export function encodePack({ pieces, size }: NewPack, isFile: boolean): Uint8Array {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32LE(Number(isFile), 4);
  header.writeUIntLE(size, 8, 6);
  return isFile ? header : Buffer.concat([header, ...pieces]);
}

/** The record of a pack with a valid checksum. `bytes` is undefined for a file. */
export function decodePack(value: Uint8Array): { size: number; bytes: Uint8Array | undefined } | undefined {
  if (value.length < HEADER_BYTES) return undefined;
  const header = Buffer.from(value.subarray(0, HEADER_BYTES));
  const bytes = header.readUInt32LE(4) === 0 ? value.subarray(HEADER_BYTES) : undefined;
  return { size: header.readUIntLE(8, 6), bytes };
}
