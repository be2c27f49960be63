/**
 * Reads blocks from their packs straight into their final memory. The system fills several runs of blocks in
 * other threads, while this one verifies the checksums of those that are complete.
 */
import type { LoadedBlock } from "@khonsu/core/internal";
import { Buffer } from "../buffer.ts";
import { checksumOfPieces } from "../checksum.ts";
import { corrupt, quoted } from "../failures.ts";
import type { Location, OpenPack, PackFiles } from "./pack.ts";

/** One read has about so many bytes at most, and so many blocks. */
const RUN_BYTES = 2 ** 21;
const RUN_BLOCKS = 200;
const RUNS_AHEAD = 3;
/** Reading so many unused bytes between two blocks costs less than another read. */
const GAP_BYTES_MAX = 2 ** 16;

/** The memory that the block with this position in a list is read into. */
type Targets = (index: number) => Uint8Array[];

interface Block {
  readonly location: Location;
  /** The memory that it is read into. */
  readonly pieces: Uint8Array[];
}

export interface PackSource {
  /** The key of the table, for messages. */
  readonly key: string;
  /** The packs of the table by number: the bytes of a record, or undefined for a file. */
  readonly packs: ReadonlyMap<number, Uint8Array | undefined>;
  readonly files: PackFiles | undefined;
  /** Called with the size of each read from a file. */
  readonly onBytes: (bytes: number) => void;
}

export class BlockReader {
  readonly #source: PackSource;
  /** Takes the bytes of gaps, which nothing uses. */
  #gap: Uint8Array | undefined = undefined;

  constructor(source: PackSource) {
    this.#source = source;
  }

  /**
   * Each block in a buffer of its own, so that a write to a column frees its old bytes. The version of a
   * block is its location.
   *
   * @throws KhonsuError `KHONSU_STORAGE_CORRUPT`
   */
  async read(locations: readonly Location[]): Promise<LoadedBlock[]> {
    const blocks = new Array<LoadedBlock>(locations.length);
    await this.fill(locations, (index) => {
      const version = locations[index]!;
      // Unlike a new `Uint8Array`, it is not cleared first.
      const { buffer } = Buffer.allocUnsafeSlow(version.size);
      blocks[index] = { version, bytes: new Uint8Array(buffer) };
      return [blocks[index].bytes];
    });
    return blocks;
  }

  /** Like `read`, into memory that the caller has. No read is in progress once it has settled. */
  async fill(locations: readonly Location[], targets: Targets): Promise<void> {
    const inFiles = new Map<number, number[]>();
    for (const [index, location] of locations.entries()) {
      const bytes = this.#source.packs.get(location.pack);
      if (bytes === undefined) inFiles.getOrInsertComputed(location.pack, () => []).push(index);
      else this.#copy(bytes, { location, pieces: targets(index) });
    }
    for (const [number, indexes] of inFiles) {
      indexes.sort((a, b) => locations[a]!.offset - locations[b]!.offset);
      await using pack = await this.#open(number);
      const reads: Promise<void>[] = [];
      try {
        for (const run of runsOf(indexes, locations)) {
          const blocks = run.map((index) => ({ location: locations[index]!, pieces: targets(index) }));
          const read = this.#readRun(pack, blocks);
          // The failure is reported when its turn comes.
          read.catch(() => {});
          if (reads.push(read) > RUNS_AHEAD) await reads.shift();
        }
        while (reads.length > 0) await reads.shift();
      } finally {
        await Promise.allSettled(reads);
      }
    }
  }

  /** @param pack the bytes of a record */
  #copy(pack: Uint8Array, block: Block): void {
    let at = block.location.offset;
    for (const piece of block.pieces) {
      piece.set(pack.subarray(at, at + piece.length));
      at += piece.length;
    }
    this.#verify(block);
  }

  #open(number: number): Promise<OpenPack> {
    const { key, packs, files } = this.#source;
    if (!packs.has(number)) throw corrupt(`${this.#nameOf(number)} is missing`);
    if (files === undefined)
      throw corrupt(`table ${quoted(key)} has files beside the database, which only LevelStorage.open reads`);
    return files.open(number);
  }

  async #readRun(pack: OpenPack, blocks: readonly Block[]): Promise<void> {
    const first = blocks[0]!.location;
    const targets: Uint8Array[] = [];
    let end = first.offset;
    for (const { location, pieces } of blocks) {
      if (location.offset > end) {
        this.#gap ??= new Uint8Array(GAP_BYTES_MAX);
        targets.push(this.#gap.subarray(0, location.offset - end));
      }
      targets.push(...pieces);
      // An empty block has the same offset as the next one, and may be sorted after it.
      end = Math.max(end, location.offset + location.size);
    }
    const size = await pack.read(targets, first.offset);
    if (size < end - first.offset) throw corrupt(`${this.#nameOf(first.pack)} ends before byte ${end}`);
    for (const block of blocks) this.#verify(block);
    this.#source.onBytes(size);
  }

  #verify({ location: { pack, offset, checksum }, pieces }: Block): void {
    if (checksumOfPieces(pieces) !== checksum)
      throw corrupt(`the checksum of the block at byte ${offset} in ${this.#nameOf(pack)} does not match`);
  }

  #nameOf(pack: number): string {
    return `pack ${pack} of table ${quoted(this.#source.key)}`;
  }
}

/** @param indexes of blocks in one pack, in the order of their offsets */
function* runsOf(indexes: readonly number[], locations: readonly Location[]): Generator<number[]> {
  let run: number[] = [];
  let [start, end] = [0, 0];
  for (const index of indexes) {
    const { offset, size } = locations[index]!;
    const isFull = run.length === RUN_BLOCKS || end - start >= RUN_BYTES;
    if (run.length > 0 && (isFull || offset - end > GAP_BYTES_MAX)) {
      yield run;
      run = [];
    }
    if (run.push(index) === 1) start = end = offset;
    end = Math.max(end, offset + size);
  }
  yield run;
}
