/**
 * Reads, writes and copies runs of bits. Arrow packs validity and booleans in this way, least significant bit
 * first. Source and target may begin at any bit.
 */
import type { Data } from "apache-arrow";
import { popcnt_bit_range } from "apache-arrow/util/bit";

/** Copies `count` bits. The target bits must be zero. */
export function copyBits(
  source: Uint8Array,
  sourceBit: number,
  target: Uint8Array,
  targetBit: number,
  count: number,
): void {
  const head = Math.min(count, -targetBit & 7);
  const bytes = Math.floor((count - head) / 8);
  const from = Math.floor((sourceBit + head) / 8);
  const to = Math.ceil(targetBit / 8);
  const skipped = (sourceBit + head) & 7;
  if (skipped === 0 && bytes > 0) target.set(source.subarray(from, from + bytes), to);
  else
    for (let i = 0; i < bytes; i++)
      target[to + i] = (source[from + i]! | (source[from + i + 1]! << 8)) >> skipped;
  for (let i = 0; i < head; i++) if (isBitSet(source, sourceBit + i)) setBit(target, targetBit + i);
  for (let i = head + 8 * bytes; i < count; i++)
    if (isBitSet(source, sourceBit + i)) setBit(target, targetBit + i);
}

/** The number of zeros among the first `count` bits. */
export function countZeros(bitmap: Uint8Array, count: number): number {
  return count - popcnt_bit_range(bitmap, 0, count);
}

/** Sets `count` bits to one. */
export function fillBits(target: Uint8Array, targetBit: number, count: number): void {
  let bit = targetBit;
  const end = targetBit + count;
  for (; bit < end && (bit & 7) !== 0; bit++) setBit(target, bit);
  const bytes = Math.floor((end - bit) / 8);
  if (bytes > 0) target.fill(255, bit / 8, bit / 8 + bytes);
  for (bit += Math.max(bytes, 0) * 8; bit < end; bit++) setBit(target, bit);
}

export function isBitSet(bitmap: Uint8Array, bit: number): boolean {
  return ((bitmap[Math.floor(bit / 8)] ?? 0) & (1 << (bit & 7))) !== 0;
}

/** Sets one bit to one. */
export function setBit(bitmap: Uint8Array, bit: number): void {
  const byte = Math.floor(bit / 8);
  bitmap[byte] = (bitmap[byte] ?? 0) | (1 << (bit & 7));
}

/** A zeroed bitmap for `count` bits, padded to 64 bits as the format recommends. */
export function newBitmap(count: number): Uint8Array {
  return new Uint8Array(Math.ceil(count / 64) * 8);
}

/** Whether a row of a column without children is null. */
export function isNullAt(column: Data, row: number): boolean {
  // The getter `nullCount` tests for unions on each call. It caches the count in this field.
  const known = (column as unknown as { readonly _nullCount: number })._nullCount;
  return (known < 0 ? column.nullCount : known) > 0 && !isBitSet(column.nullBitmap, column.offset + row);
}
