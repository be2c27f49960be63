/** Zstandard compression, by the functions of Node. */
import { zstdDecompressSync } from "node:zlib";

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
  const magic = start.length < 4 ? 0 : new DataView(start.buffer, start.byteOffset).getUint32(0, true);
  return magic === MAGIC || magic >>> 4 === SKIPPABLE >>> 4;
}
