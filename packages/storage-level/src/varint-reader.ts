/** Reads what `writeVarint` writes. The `ByteReader` of core reads only 32 bits. */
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
