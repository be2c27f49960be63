/**
 * A queue of items to send on a stream. Items that are added together are sent as one message of limited
 * size. Nothing is sent while the stream applies backpressure. The caller checks `bytes` before it adds more.
 */
import type { FlushScheduler } from "../grpc/flush-scheduler.ts";

export interface SendQueueOptions<T> {
  /** The maximum size of a message with more than one item. */
  readonly frameBytes: number;
  /** Decides when a message is sent. */
  readonly scheduler: FlushScheduler;
  /** Sends items as one message. Returns false if the stream is full, until `resume`. */
  readonly write: (items: readonly T[]) => boolean;
  /** Replaces an item that has to wait for the stream, so that it holds no more memory than its size. */
  readonly keep?: ((item: T) => T) | undefined;
  /** Called after the messages that could be sent. Default: none. */
  readonly onSent?: () => void;
}

export class SendQueue<T> {
  readonly #options: SendQueueOptions<T>;
  #items: T[] = [];
  #sizes: number[] = [];
  #bytes = 0;
  /** How many of the first items have passed through `keep`. */
  #keptCount = 0;
  #isScheduled = false;
  /** Whether the stream is full. */
  #isPaused = false;
  #isEnded = false;

  constructor(options: SendQueueOptions<T>) {
    this.#options = options;
  }

  /** The size of the queued items. */
  get bytes(): number {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#items.length === 0;
  }

  /** Adds an item. Does nothing after `end`. */
  put(item: T, bytes: number): void {
    if (this.#isEnded) return;
    this.#items.push(item);
    this.#sizes.push(bytes);
    this.#bytes += bytes;
    if (this.#isPaused) this.#keepItems();
    else this.#sendLater();
  }

  /** Called when the stream has drained. */
  resume(): void {
    this.#isPaused = false;
    if (!this.isEmpty) this.#sendLater();
  }

  /** Drops the queued items and accepts no more. */
  end(): void {
    this.#isEnded = true;
    this.#items = [];
    this.#sizes = [];
    this.#bytes = 0;
  }

  #sendLater(): void {
    if (this.#isScheduled || this.#isPaused) return;
    this.#isScheduled = true;
    this.#options.scheduler.schedule(() => this.#send());
  }

  #send(): void {
    const { scheduler, onSent, write } = this.#options;
    this.#isScheduled = false;
    while (!this.isEmpty && !this.#isPaused) {
      const items = this.#take();
      scheduler.hasLeft(items.length);
      this.#isPaused = !write(items);
    }
    this.#keepItems();
    onSent?.();
  }

  #keepItems(): void {
    const { keep } = this.#options;
    if (keep === undefined) return;
    const items = this.#items;
    for (; this.#keptCount < items.length; this.#keptCount++)
      items[this.#keptCount] = keep(items[this.#keptCount]!);
  }

  /** As many items as the size of a message allows, and at least one. */
  #take(): readonly T[] {
    const { frameBytes } = this.#options;
    const sizes = this.#sizes;
    let count = 1;
    let bytes = sizes[0]!;
    while (count < sizes.length && bytes + sizes[count]! <= frameBytes) bytes += sizes[count++]!;
    this.#bytes -= bytes;
    this.#keptCount = Math.max(0, this.#keptCount - count);
    sizes.splice(0, count);
    return this.#items.splice(0, count);
  }
}
