/**
 * xxHash32 (https://github.com/Cyan4973/xxHash, the 32-bit variant). The checksum detects accidental
 * corruption but does not protect against forged data. It needs only 32-bit arithmetic, which is fast on
 * every platform.
 *
 * The package `js-xxhash` returns the same values, but takes about four times the CPU time from 4 KiB up.
 */

const PRIME_1 = 0x9e3779b1 | 0;
const PRIME_2 = 0x85ebca77 | 0;
const PRIME_3 = 0xc2b2ae3d | 0;
const PRIME_4 = 0x27d4eb2f | 0;
const PRIME_5 = 0x165667b1 | 0;

/** The xxHash32 of the bytes, as an unsigned number. @internal */
export function xxHash32(bytes: Uint8Array, seed = 0): number {
  const { length } = bytes;
  const view = new DataView(bytes.buffer, bytes.byteOffset, length);
  let at = 0;
  let hash = (seed + PRIME_5) | 0;
  if (length >= 16) {
    let a = (seed + PRIME_1 + PRIME_2) | 0;
    let b = (seed + PRIME_2) | 0;
    let c = seed | 0;
    let d = (seed - PRIME_1) | 0;
    // A bundler turns the constants of a module into variables, which the loop would reload on each
    // iteration.
    const prime1 = PRIME_1;
    const prime2 = PRIME_2;
    for (; at + 16 <= length; at += 16) {
      a = (a + Math.imul(view.getInt32(at, true), prime2)) | 0;
      b = (b + Math.imul(view.getInt32(at + 4, true), prime2)) | 0;
      c = (c + Math.imul(view.getInt32(at + 8, true), prime2)) | 0;
      d = (d + Math.imul(view.getInt32(at + 12, true), prime2)) | 0;
      a = Math.imul((a << 13) | (a >>> 19), prime1);
      b = Math.imul((b << 13) | (b >>> 19), prime1);
      c = Math.imul((c << 13) | (c >>> 19), prime1);
      d = Math.imul((d << 13) | (d >>> 19), prime1);
    }
    hash = (rotate(a, 1) + rotate(b, 7) + rotate(c, 12) + rotate(d, 18)) | 0;
  }
  hash = (hash + length) | 0;
  for (; at + 4 <= length; at += 4) {
    hash = Math.imul(rotate((hash + Math.imul(view.getInt32(at, true), PRIME_3)) | 0, 17), PRIME_4);
  }
  for (; at < length; at++) {
    hash = Math.imul(rotate((hash + Math.imul(view.getUint8(at), PRIME_5)) | 0, 11), PRIME_1);
  }
  return avalanche(hash);
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}

function avalanche(hash: number): number {
  let mixed = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  mixed = Math.imul(mixed ^ (mixed >>> 13), PRIME_3);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
