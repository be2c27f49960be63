/**
 * A queue of items to send, which it divides into frames. Each frame takes as many items as its size allows,
 * and at least one.
 */
export class FrameCutter<T> {
  readonly #frameBytes: number;
  #items: T[] = [];
  #sizes: number[] = [];
  #bytes = 0;

  /** @param frameBytes the maximum size of a frame with more than one item */
  constructor(frameBytes: number) {
    this.#frameBytes = frameBytes;
  }

  /** The size of the queued items. */
  get bytes(): number {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#items.length === 0;
  }

  put(item: T, bytes: number): void {
    this.#items.push(item);
    this.#sizes.push(bytes);
    this.#bytes += bytes;
  }

  /** The items of the next frame. There must be one. */
  take(): readonly T[] {
    const items = this.#items;
    const sizes = this.#sizes;
    let count = 1;
    let bytes = sizes[0]!;
    while (count < sizes.length && bytes + sizes[count]! <= this.#frameBytes) bytes += sizes[count++]!;
    this.#bytes -= bytes;
    const isAll = count === items.length;
    this.#items = isAll ? [] : items.slice(count);
    this.#sizes = isAll ? [] : sizes.slice(count);
    return isAll ? items : items.slice(0, count);
  }

  clear(): void {
    this.#items = [];
    this.#sizes = [];
    this.#bytes = 0;
  }
}
