/** Zstandard compression, by the functions of Node. */
import { pipeline } from "node:stream";
import { createZstdDecompress, zstdDecompressSync } from "node:zlib";
import { ByteReader } from "./byte-reader.ts";

const MAGIC = 0xfd2f_b528;
/** The last four bits may have any value. */
const SKIPPABLE = 0x184d_2a50;

/**
 * Decompresses data whose original length is known.
 * @returns the `length` original bytes
 */
export function decompressZstd(bytes: Uint8Array, length: number): Uint8Array {
  return zstdDecompressSync(bytes, { maxOutputLength: Math.max(1, length) });
}

/** Whether the bytes begin with a frame of data, or with one that readers skip, as `pzstd` writes it. */
export function isZstd(start: Uint8Array): boolean {
  const magic = start.length < 4 ? 0 : integerOf(start.subarray(0, 4));
  return magic === MAGIC || magic >>> 4 === SKIPPABLE >>> 4;
}

/**
 * Decompresses a stream with any number of frames. Node's decompressor ends after the first frame and accepts
 * one that is cut short, so the frames are separated here.
 */
export async function* zstdBytes(
  source: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  const reader = new ByteReader(source);
  try {
    for (let magic = await reader.take(4); magic.length > 0; magic = await reader.take(4)) {
      if (!isZstd(magic)) throw new Error("a frame is followed by other data");
      if (integerOf(magic) !== MAGIC) await exactly(reader, integerOf(await exactly(reader, 4)));
      else yield* pipeline(frameOf(magic, reader), createZstdDecompress({ chunkSize: 2 ** 17 }), () => {});
    }
  } finally {
    await reader.close();
  }
}

/** The bytes of one frame, block by block (RFC 8878, section 3.1.1). */
async function* frameOf(magic: Uint8Array, reader: ByteReader): AsyncGenerator<Uint8Array> {
  const descriptor = await exactly(reader, 1);
  const flags = descriptor[0]!;
  const hasWindow = (flags & 0x20) === 0;
  const sizeBytes = [hasWindow ? 0 : 1, 2, 4, 8][flags >> 6]!;
  const rest = await exactly(reader, Number(hasWindow) + [0, 1, 2, 4][flags & 3]! + sizeBytes);
  yield Buffer.concat([magic, descriptor, rest]);
  for (let isLast = false; !isLast;) {
    const head = await exactly(reader, 3);
    const word = integerOf(head);
    isLast = (word & 1) === 1;
    const isRepeatedByte = ((word >> 1) & 3) === 1;
    const checksumBytes = isLast && flags & 4 ? 4 : 0;
    yield Buffer.concat([head, await exactly(reader, (isRepeatedByte ? 1 : word >> 3) + checksumBytes)]);
  }
}

async function exactly(reader: ByteReader, length: number): Promise<Uint8Array> {
  const bytes = await reader.take(length);
  if (bytes.length < length) throw new Error("it ends within a frame");
  return bytes;
}

function integerOf(bytes: Uint8Array): number {
  return bytes.reduceRight((value, byte) => value * 256 + byte, 0);
}
