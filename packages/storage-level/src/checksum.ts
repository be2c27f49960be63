/**
 * Checksums of records. CRC-32 is native in Node, and detects every burst of up to 32 flipped bits. A
 * record's checksum covers its key as well as its value, so that it also detects a value under the wrong key
 * (SF-2).
 *
 * The head record has the sum of the digests of all records (SF-5). CRCs are linear, so two changes could
 * cancel each other in a sum of CRCs. The digest is therefore the CRC after the finalizer of MurmurHash3,
 * which is not linear.
 */
import portable from "crc-32";

/** Browsers have no `node:zlib`, and an import of it would break their bundles. */
const crc32: (data: Uint8Array, seed?: number) => number =
  globalThis.process?.getBuiltinModule?.("node:zlib")?.crc32 ??
  ((data, seed) => portable.buf(data, seed) >>> 0);

/** The CRC-32 of the key and of the value starting at byte 4. The first 4 bytes are the checksum. */
export function checksumOf(recordKey: Uint8Array, value: Uint8Array): number {
  return crc32(value.subarray(4), crc32(recordKey));
}

/** The CRC-32 of the bytes of a block. */
export function checksumOfPieces(pieces: readonly Uint8Array[]): number {
  // zlib returns 0 for a buffer without memory, whatever the seed.
  return pieces.reduce((sum, piece) => (piece.length === 0 ? sum : crc32(piece, sum)), 0);
}

/** A 32-bit digest of a record with this checksum. */
export function digestOf(checksum: number): number {
  let h = checksum;
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}
