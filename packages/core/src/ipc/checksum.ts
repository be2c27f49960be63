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

/**
 * Long input is mixed in blocks. V8 optimizes a function that is called often, while the first hundreds of
 * calls with one long loop run at half the speed.
 */
const BLOCK_BYTES = 2048;
const lanes = new Int32Array(4);

/** The xxHash32 of the bytes, as an unsigned number. @internal */
export function xxHash32(bytes: Uint8Array, seed = 0): number {
  return signedXxHash32(bytes, seed, bytes.length) >>> 0;
}

/** The xxHash32 of the first `length` bytes. */
export function signedXxHash32(bytes: Uint8Array, seed: number, length: number): number {
  let at = 0;
  let hash = (seed + PRIME_5) | 0;
  if (length >= 16) {
    const view = new DataView(bytes.buffer, bytes.byteOffset, length);
    lanes[0] = seed + PRIME_1 + PRIME_2;
    lanes[1] = seed + PRIME_2;
    lanes[2] = seed;
    lanes[3] = seed - PRIME_1;
    at = length - (length % 16);
    for (let from = 0; from < at; from += BLOCK_BYTES) mix(view, from, Math.min(at, from + BLOCK_BYTES));
    hash = (rotate(lanes[0], 1) + rotate(lanes[1], 7) + rotate(lanes[2], 12) + rotate(lanes[3], 18)) | 0;
  }
  hash = (hash + length) | 0;
  for (; at + 4 <= length; at += 4) {
    const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    hash = Math.imul(rotate((hash + Math.imul(word, PRIME_3)) | 0, 17), PRIME_4);
  }
  for (; at < length; at++) {
    hash = Math.imul(rotate((hash + Math.imul(bytes[at]!, PRIME_5)) | 0, 11), PRIME_1);
  }
  return avalanche(hash);
}

/** Mixes a multiple of 16 bytes into `lanes`. */
function mix(view: DataView, from: number, to: number): void {
  let a = lanes[0]!;
  let b = lanes[1]!;
  let c = lanes[2]!;
  let d = lanes[3]!;
  // A bundler turns the constants of a module into variables, which the loop would reload on each iteration.
  const prime1 = PRIME_1;
  const prime2 = PRIME_2;
  for (let at = from; at < to; at += 16) {
    a = (a + Math.imul(view.getInt32(at, true), prime2)) | 0;
    b = (b + Math.imul(view.getInt32(at + 4, true), prime2)) | 0;
    c = (c + Math.imul(view.getInt32(at + 8, true), prime2)) | 0;
    d = (d + Math.imul(view.getInt32(at + 12, true), prime2)) | 0;
    a = Math.imul((a << 13) | (a >>> 19), prime1);
    b = Math.imul((b << 13) | (b >>> 19), prime1);
    c = Math.imul((c << 13) | (c >>> 19), prime1);
    d = Math.imul((d << 13) | (d >>> 19), prime1);
  }
  lanes[0] = a;
  lanes[1] = b;
  lanes[2] = c;
  lanes[3] = d;
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}

function avalanche(hash: number): number {
  let mixed = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  mixed = Math.imul(mixed ^ (mixed >>> 13), PRIME_3);
  return mixed ^ (mixed >>> 16);
}
