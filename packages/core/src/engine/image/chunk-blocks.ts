/**
 * A chunk as the blocks of an image: first the offsets of its rows, and then each column. The slots of
 * deleted rows are left out.
 */
import { asBytes } from "../../arrow/build-data.ts";
import { Chunk } from "../rows/chunk.ts";
import type { RowStore } from "../rows/row-store.ts";
import { decodeColumn, encodeColumn } from "./column-block.ts";
import type { ImageBlock, LoadedBlock } from "./image-block.ts";

/** The blocks of chunks that have rows, in order. */
export function blocksOfChunks(rows: RowStore, numbers: readonly number[]): ImageBlock[] {
  const blocks: ImageBlock[] = [];
  for (const number of numbers) {
    const chunk = rows.chunks[number]!;
    const versions = chunk.takeVersions();
    for (let part = 0; part < versions.length; part++)
      blocks.push(new ChunkBlock(versions[part]!, chunk, part));
  }
  return blocks;
}

class ChunkBlock implements ImageBlock {
  readonly version: object;
  readonly #chunk: Chunk;
  /** 0 for the offsets, and otherwise the position of a column plus 1. */
  readonly #part: number;

  constructor(version: object, chunk: Chunk, part: number) {
    this.version = version;
    this.#chunk = chunk;
    this.#part = part;
  }

  hold(): () => Uint8Array[] {
    const part = this.#part;
    // The columns of a copy never change (RW-17), and converting them leaves the table's own as they are.
    const copy = this.#chunk.copy((columns) => (part === 0 ? [] : [columns[part - 1]!]));
    return () => (part === 0 ? encodeOffsets(copy) : encodeOnlyColumn(copy));
  }
}

/** The block is empty if the rows have the first offsets. */
function encodeOffsets(chunk: Chunk): Uint8Array[] {
  return chunk.hasGaps ? [asBytes(Uint16Array.from(chunk.offsets()))] : [];
}

function encodeOnlyColumn(chunk: Chunk): Uint8Array[] {
  if (!chunk.isCompact) chunk.compact();
  return encodeColumn(chunk.columns[0]!.type.type, chunk.arrowColumn(0), "only-used");
}

/** The inverse of `blocksOfChunks`. The chunks use the bytes of the blocks in place. */
export function chunksOfBlocks(rows: RowStore, blocks: readonly LoadedBlock[]): Chunk[] {
  const chunks: Chunk[] = [];
  const perChunk = rows.types.length + 1;
  for (let first = 0; first < blocks.length; first += perChunk) {
    const own = blocks.slice(first, first + perChunk);
    const { buffer, byteOffset, length } = own[0]!.bytes;
    const offsets = length === 0 ? undefined : [...new Uint16Array(buffer, byteOffset, length / 2)];
    const columns = rows.types.map(({ type }, i) => decodeColumn(type, own[i + 1]!.bytes));
    const chunk = Chunk.over(rows.types, columns, offsets);
    chunk.versions = own.map(({ version }) => version);
    chunks.push(chunk);
  }
  return chunks;
}
