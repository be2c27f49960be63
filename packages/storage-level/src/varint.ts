/** Safe integers from 0, in groups of seven bits, lowest first. The varints of core have only 32 bits. */

export function varintBytes(value: number): number {
  let bytes = 1;
  for (let limit = 128; value >= limit; limit *= 128) bytes++;
  return bytes;
}

/** Returns the position after the varint. */
export function writeVarint(target: Uint8Array, position: number, value: number): number {
  let at = position;
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) target[at++] = rest | 128;
  target[at] = rest;
  return at + 1;
}

export class VarintReader {
  readonly #bytes: Uint8Array;
  position: number;

  constructor(bytes: Uint8Array, position: number) {
    this.#bytes = bytes;
    this.position = position;
  }

  /** Infinity if the varint has no end within the bytes, or is too long for a safe integer. */
  next(): number {
    let value = 0;
    for (let factor = 1; factor < 2 ** 53 && this.position < this.#bytes.length; factor *= 128) {
      const byte = this.#bytes[this.position++]!;
      value += (byte & 127) * factor;
      if (byte < 128) return value;
    }
    return Infinity;
  }

  /** A view of the next bytes. */
  take(length: number): Uint8Array {
    this.position += length;
    return this.#bytes.subarray(this.position - length, this.position);
  }
}
