/**
 * A queue of items for a stream whose reader pulls each frame. The items of one event loop turn form one
 * frame of limited size. If the reader is slow, the queue grows, so the caller checks `bytes` before it adds
 * more.
 */
import { FrameCutter } from "../frame-cutter.ts";

export interface PullQueueOptions {
  /** The maximum size of a frame with more than one item. */
  readonly frameBytes: number;
  /** Resolves at the end of the turn, when all items of the turn have been added. */
  readonly endOfTurn: () => Promise<void>;
}

export class PullQueue<T> {
  readonly #options: PullQueueOptions;
  readonly #waiting: FrameCutter<T>;
  #isEnded = false;
  #error: unknown;
  #wake = () => {};

  constructor(options: PullQueueOptions) {
    this.#options = options;
    this.#waiting = new FrameCutter(options.frameBytes);
  }

  /** The size of the queued items. */
  get bytes(): number {
    return this.#waiting.bytes;
  }

  /** Adds an item. Does nothing after `end`. */
  put(item: T, bytes: number): void {
    if (this.#isEnded) return;
    this.#waiting.put(item, bytes);
    this.#wake();
  }

  /** Ends the stream after the queued items, or immediately if there is an error. */
  end(error?: unknown): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#error = error;
    if (error !== undefined) this.#waiting.clear();
    this.#wake();
  }

  /** The frames, for one reader. The queue ends when it stops reading. */
  async *frames(): AsyncGenerator<readonly T[], void, undefined> {
    try {
      for (;;) {
        if (!this.#waiting.isEmpty) {
          yield this.#waiting.take();
          continue;
        }
        if (this.#error !== undefined) throw this.#error;
        if (this.#isEnded) return;
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        await this.#options.endOfTurn();
      }
    } finally {
      this.#waiting.clear();
      this.end();
    }
  }
}
