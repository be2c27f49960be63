/** Reads chunks of a requested size from a stream of arbitrarily sized chunks. */
export class ByteReader {
  readonly #source: AsyncIterator<Uint8Array>;
  /** The current chunk, which is used from `#at` on. */
  #piece: Uint8Array = new Uint8Array(0);
  #at = 0;
  #taken = 0;

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** The number of bytes consumed. */
  get taken(): number {
    return this.#taken;
  }

  /**
   * Takes the next `length` bytes, or fewer at the end. They begin at a multiple of 8 in memory, as Arrow's
   * numbers require.
   */
  async take(length: number): Promise<Uint8Array> {
    // A damaged file may claim a huge length. Memory is reserved only for bytes that exist.
    let bytes = new Uint8Array(Math.min(length, 2 ** 20));
    let filled = 0;
    while (filled < length && (await this.#fill())) {
      const part = this.#piece.subarray(this.#at, this.#at + length - filled);
      if (filled + part.length > bytes.length) {
        const larger = new Uint8Array(Math.min(length, 2 * (filled + part.length)));
        larger.set(bytes.subarray(0, filled));
        bytes = larger;
      }
      bytes.set(part, filled);
      filled += part.length;
      this.#at += part.length;
    }
    this.#taken += filled;
    return bytes.subarray(0, filled);
  }

  /** The remaining bytes, chunk by chunk. */
  async *rest(): AsyncGenerator<Uint8Array, void, undefined> {
    while (await this.#fill()) {
      const piece = this.#piece.subarray(this.#at);
      this.#at = this.#piece.length;
      this.#taken += piece.length;
      yield piece;
    }
  }

  async close(): Promise<void> {
    await this.#source.return?.();
  }

  /** @returns false at the end */
  async #fill(): Promise<boolean> {
    while (this.#at === this.#piece.length) {
      const next = await this.#source.next();
      if (next.done) return false;
      this.#piece = next.value;
      this.#at = 0;
    }
    return true;
  }
}
