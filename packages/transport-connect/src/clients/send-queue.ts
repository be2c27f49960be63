/**
 * A queue of items to send on a stream. Items that are added together are sent as one message of limited
 * size. Nothing is sent while the stream applies backpressure. The caller checks `bytes` before it adds more.
 */
import type { FlushScheduler } from "../grpc/flush-scheduler.ts";
import type { PeerStream } from "../peers/peer-stream.ts";
import { FrameCutter } from "./frame-cutter.ts";

export interface SendQueueOptions<T> {
  /** The maximum size of a message with more than one item. */
  readonly frameBytes: number;
  /** Decides when a message is sent. */
  readonly departure: FlushScheduler;
  readonly stream: Pick<PeerStream, "write">;
  /** Encodes items as a message, including its prefix. */
  readonly encode: (items: readonly T[]) => Uint8Array;
  /** Called after each message. Default: none. */
  readonly onSent?: () => void;
}

export class SendQueue<T> {
  readonly #options: SendQueueOptions<T>;
  readonly #waiting: FrameCutter<T>;
  #isScheduled = false;
  /** Whether the stream is full. */
  #isPaused = false;
  #isEnded = false;

  constructor(options: SendQueueOptions<T>) {
    this.#options = options;
    this.#waiting = new FrameCutter(options.frameBytes);
  }

  /** The size of the queued items. */
  get bytes(): number {
    return this.#waiting.bytes;
  }

  get isEmpty(): boolean {
    return this.#waiting.isEmpty;
  }

  /** Adds an item. Does nothing after `end`. */
  put(item: T, bytes: number): void {
    if (this.#isEnded) return;
    this.#waiting.put(item, bytes);
    this.#sendLater();
  }

  /** Called when the stream has drained. */
  resume(): void {
    this.#isPaused = false;
    if (!this.isEmpty) this.#sendLater();
  }

  /** Drops the queued items and accepts no more. */
  end(): void {
    this.#isEnded = true;
    this.#waiting.clear();
  }

  #sendLater(): void {
    if (this.#isScheduled || this.#isPaused) return;
    this.#isScheduled = true;
    this.#options.departure.schedule(() => this.#send());
  }

  #send(): void {
    const { departure, encode, onSent, stream } = this.#options;
    this.#isScheduled = false;
    while (!this.isEmpty && !this.#isPaused) {
      const items = this.#waiting.take();
      departure.hasLeft(items.length);
      this.#isPaused = !stream.write(encode(items));
    }
    onSent?.();
  }
}
