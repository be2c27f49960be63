/** Integers from 0 in groups of seven bits, lowest first, as protobuf has them. */

/** Writes a safe integer to `buffer` at `at`, which must have room. @returns the position after it */
export function writeVarint(buffer: Uint8Array, at: number, value: number): number {
  let end = at;
  let rest = value;
  if (rest >= 0x1000_0000) {
    // The lower 28 bits go first, so that the rest has 32 at most. A floating-point modulo would be slow.
    const low = rest & 0x0fff_ffff;
    buffer[end++] = low | 0x80;
    buffer[end++] = (low >>> 7) | 0x80;
    buffer[end++] = (low >>> 14) | 0x80;
    buffer[end++] = (low >>> 21) | 0x80;
    rest = (rest - low) / 0x1000_0000;
  }
  rest >>>= 0;
  while (rest >= 0x80) {
    buffer[end++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  buffer[end++] = rest;
  return end;
}

/** The number of bytes that an integer of up to 35 bits takes. */
export function varintSize(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x20_0000) return 3;
  if (value < 0x1000_0000) return 4;
  return 5;
}
