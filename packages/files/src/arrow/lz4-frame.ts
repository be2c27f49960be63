/**
 * Reads and writes LZ4 frames, the default compression of Arrow's buffers. The reader supports all features
 * of a frame except dictionaries. The writer produces independent blocks. The existing libraries need native
 * code, have been unmaintained for years, or can only read. Sources: the descriptions of the LZ4 frame format
 * and of the LZ4 block format.
 */
import { xxHash32 } from "@khonsu/core/values";

const MAGIC = 0x184d_2204;
const BLOCK_BYTES = 4 * 2 ** 20;
/** Version 1 with independent blocks of at most 4 MiB. */
const DESCRIPTOR = Uint8Array.of(0x60, 0x70);
const STORED = 0x8000_0000;
const MATCH_MIN = 4;
const DISTANCE_MAX = 0xffff;
/**
 * The last match begins at least this many bytes before the end, and the last 5 bytes never belong to a
 * match.
 */
const MATCH_END = 12;
const LITERALS_LAST = 5;
const HASH_BITS = 14;

/**
 * Decompresses the `length` bytes of a frame.
 *
 * @throws RangeError if the frame is damaged or has a different length
 */
export function decompressLz4(frame: Uint8Array, length: number): Uint8Array {
  const view = new DataView(frame.buffer, frame.byteOffset, frame.byteLength);
  if (frame.length < 7 || view.getUint32(0, true) !== MAGIC) throw new RangeError("it is not an LZ4 frame");
  const flags = frame[4]!;
  if (flags >>> 6 !== 1 || (flags & 1) !== 0) throw new RangeError("its LZ4 frame type is not supported");
  const blockEnd = (flags & 0x10) === 0 ? 0 : 4;
  const output = new Uint8Array(length);
  let at = 7 + ((flags & 8) === 0 ? 0 : 8);
  let written = 0;
  for (;;) {
    if (at + 4 > frame.length) throw new RangeError("an LZ4 frame is cut short");
    const head = view.getUint32(at, true);
    at += 4;
    if (head === 0) break;
    const size = head % STORED;
    if (at + size > frame.length) throw new RangeError("an LZ4 frame is cut short");
    const block = frame.subarray(at, at + size);
    if (head < STORED) written = decompressBlock(block, output, written);
    else {
      if (written + size > length) throw new RangeError("an LZ4 frame is longer than its declared length");
      output.set(block, written);
      written += size;
    }
    at += size + blockEnd;
  }
  if (written !== length) throw new RangeError("an LZ4 frame is shorter than its declared length");
  return output;
}

/** @returns the position after the output */
function decompressBlock(block: Uint8Array, output: Uint8Array, from: number): number {
  let at = 0;
  let to = from;
  const lengthAt = (first: number) => {
    let length = first;
    for (let more = first === 15 ? 255 : 0; more === 255;) {
      more = block[at++] ?? Number.NaN;
      length += more;
    }
    return length;
  };
  while (at < block.length) {
    const token = block[at++]!;
    const literals = lengthAt(token >>> 4);
    if (!(at + literals <= block.length && to + literals <= output.length))
      throw new RangeError("an LZ4 block is damaged");
    if (literals > 32) output.set(block.subarray(at, at + literals), to);
    else for (let i = 0; i < literals; i++) output[to + i] = block[at + i]!;
    at += literals;
    to += literals;
    // The last sequence has no match.
    if (at === block.length) return to;
    const distance = block[at]! | (block[at + 1]! << 8);
    at += 2;
    const length = lengthAt(token & 15) + MATCH_MIN;
    if (!(distance > 0 && distance <= to && to + length <= output.length))
      throw new RangeError("an LZ4 block is damaged");
    if (distance >= length && length > 32) output.copyWithin(to, to - distance, to - distance + length);
    // If the source overlaps the target, the copied bytes repeat.
    else for (let i = 0; i < length; i++) output[to + i] = output[to + i - distance]!;
    to += length;
  }
  return to;
}

export function compressLz4(bytes: Uint8Array): Uint8Array {
  const blocks = Math.ceil(bytes.length / BLOCK_BYTES);
  // A block that compression does not shorten is stored uncompressed.
  const frame = new Uint8Array(7 + bytes.length + 4 * blocks + 4);
  const view = new DataView(frame.buffer);
  view.setUint32(0, MAGIC, true);
  frame.set(DESCRIPTOR, 4);
  frame[6] = (xxHash32(DESCRIPTOR) >>> 8) & 0xff;
  let at = 7;
  for (let from = 0; from < bytes.length; from += BLOCK_BYTES) {
    const block = bytes.subarray(from, from + BLOCK_BYTES);
    const size = compressBlock(block, frame.subarray(at + 4, at + 4 + block.length));
    view.setUint32(at, size ?? block.length + STORED, true);
    if (size === undefined) frame.set(block, at + 4);
    at += 4 + (size ?? block.length);
  }
  return frame.subarray(0, at + 4);
}

/** @returns the length of the output; undefined if it does not fit */
function compressBlock(block: Uint8Array, output: Uint8Array): number | undefined {
  /** For each hash of four bytes, their last position plus 1. */
  const seen = new Int32Array(2 ** HASH_BITS);
  const view = new DataView(block.buffer, block.byteOffset, block.byteLength);
  let to = 0;
  let anchor = 0;
  const writeLength = (length: number) => {
    for (; length >= 255; length -= 255) output[to++] = 255;
    output[to++] = length;
  };
  const write = (end: number, match: number, distance: number) => {
    const literals = end - anchor;
    if (to + literals + (literals + match) / 255 + 8 > output.length) return false;
    output[to++] = (Math.min(literals, 15) << 4) | Math.min(match, 15);
    if (literals >= 15) writeLength(literals - 15);
    if (literals > 32) output.set(block.subarray(anchor, end), to);
    else for (let i = 0; i < literals; i++) output[to + i] = block[anchor + i]!;
    to += literals;
    if (distance === 0) return true;
    output[to++] = distance & 0xff;
    output[to++] = distance >>> 8;
    if (match >= 15) writeLength(match - 15);
    return true;
  };
  const last = block.length - MATCH_END;
  for (let at = 0, missed = 0; at <= last;) {
    const word = view.getUint32(at, true);
    const hash = Math.imul(word, 2_654_435_761) >>> (32 - HASH_BITS);
    const before = seen[hash]! - 1;
    seen[hash] = at + 1;
    if (before < 0 || at - before > DISTANCE_MAX || view.getUint32(before, true) !== word) {
      // The step grows with the number of positions that had no match.
      at += 1 + (missed++ >>> 6);
      continue;
    }
    let length = MATCH_MIN;
    while (at + length < block.length - LITERALS_LAST && block[at + length] === block[before + length])
      length++;
    if (!write(at, length - MATCH_MIN, at - before)) return undefined;
    at += length;
    anchor = at;
    missed = 0;
  }
  return write(block.length, 0, 0) ? to : undefined;
}
