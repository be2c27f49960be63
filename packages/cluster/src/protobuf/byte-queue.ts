/** A byte queue that is filled and drained in parts of any size. Nothing is copied unless it spans parts. */
export class ByteQueue {
  #parts: Uint8Array[] = [];
  /** The index in `#parts` of the first part that is not fully consumed, and the offset within it. */
  #first = 0;
  #used = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    this.#parts.push(bytes);
    this.#length += bytes.length;
  }

  /** The next `length` bytes; undefined, without consuming any, if fewer are available. */
  take(length: number): Uint8Array | undefined {
    if (length > this.#length) return undefined;
    if (length === 0) return new Uint8Array();
    const first = this.#some(length);
    return first.length === length ? first : this.#joined(first, length);
  }

  /** Like `take`, but the result keeps no part in memory. There must be enough bytes. */
  takeCopy(length: number): Uint8Array {
    return length === 0 ? new Uint8Array() : this.#joined(this.#some(length), length);
  }

  #joined(first: Uint8Array, length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    bytes.set(first);
    for (let at = first.length; at < length;) {
      const part = this.#some(length - at);
      bytes.set(part, at);
      at += part.length;
    }
    return bytes;
  }

  /** Up to `most` bytes of the first part. */
  #some(most: number): Uint8Array {
    const part = this.#parts[this.#first]!;
    const some = part.subarray(this.#used, this.#used + most);
    this.#used += some.length;
    this.#length -= some.length;
    if (this.#used === part.length) this.#drop();
    return some;
  }

  #drop(): void {
    this.#used = 0;
    this.#first++;
    if (2 * this.#first < this.#parts.length) return;
    this.#parts = this.#parts.slice(this.#first);
    this.#first = 0;
  }
}
