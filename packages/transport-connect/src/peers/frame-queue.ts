/**
 * The frames queued for one stream. Each frame is written directly into the next batch, so that a batch needs
 * one buffer. A batch is sent once the stream has room and `flush-scheduler.ts` allows it. The size is
 * limited, and frames beyond it are rejected (WIRE-7). Frames stay in order (WIRE-10).
 */

import { WireWriter } from "@khonsu/cluster/wire";
import type { TransportError } from "../errors.ts";
import { NodeFlushScheduler } from "../grpc/flush-scheduler.ts";
import { sealed } from "./batch-message.ts";
import { FRAME_OVERHEAD, writeFrame } from "./frames.ts";
import type { Frame } from "./gen/peer.ts";
import type { PeerStream } from "./peer-stream.ts";
import type { TrafficCounter } from "./status.ts";

export interface QueueLimits {
  readonly batchBytesMax: number;
  readonly queueBytesMax: number;
}

const CAPACITY_MIN = 1024;

interface OpenBatch {
  readonly writer: WireWriter;
  frames: number;
}

export class FrameQueue {
  readonly #limits: QueueLimits;
  readonly #sent: TrafficCounter;
  /** The full batches in order. */
  readonly #full: OpenBatch[] = [];
  #open: OpenBatch | undefined;
  #bytes = 0;
  #spare: WireWriter | undefined;
  #isEnded = false;
  #error: TransportError | undefined;
  #stream: Pick<PeerStream, "write" | "end"> | undefined;
  /** Whether the stream is full. */
  #isPaused = false;
  #isFlushing = false;
  readonly #flushScheduler = new NodeFlushScheduler();

  constructor(limits: QueueLimits, sent: TrafficCounter) {
    this.#limits = limits;
    this.#sent = sent;
  }

  /** The size of the queued frames. */
  get bytes(): number {
    return this.#bytes;
  }

  /** @returns false if there is no room or the queue has ended */
  push(kind: Frame["kind"], number: number, name: string, body: Uint8Array): boolean {
    const size = body.length + FRAME_OVERHEAD;
    if (this.#isEnded) return false;
    // An empty queue accepts a frame of any size, because the size of frames is limited elsewhere.
    if (this.#bytes > 0 && this.#bytes + size > this.#limits.queueBytesMax) return false;
    this.#open ??= { writer: this.#writer(), frames: 0 };
    const { writer } = this.#open;
    const before = writer.length;
    writeFrame(writer, { kind, number, name, body });
    this.#open.frames++;
    this.#bytes += writer.length - before;
    if (writer.length >= this.#limits.batchBytesMax) {
      this.#full.push(this.#open);
      this.#open = undefined;
    }
    this.#flushLater();
    return true;
  }

  /** Sends all queued and later frames on `stream`. */
  sendBy(stream: Pick<PeerStream, "write" | "end">): void {
    this.#stream = stream;
    if (this.#isEnded) stream.end(this.#error);
    else if (this.#bytes > 0) this.#flushLater();
  }

  /** Called when the stream has drained. */
  resume(): void {
    this.#isPaused = false;
    if (this.#bytes > 0) this.#flushLater();
  }

  /** Ends the stream, normally or with an error for the other side. Queued frames are dropped. */
  end(error?: TransportError): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#error = error;
    this.#full.length = 0;
    this.#open = undefined;
    this.#bytes = 0;
    this.#stream?.end(error);
  }

  #flushLater(): void {
    if (this.#isFlushing || this.#isPaused || this.#stream === undefined) return;
    this.#isFlushing = true;
    this.#flushScheduler.schedule(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushing = false;
    while (!this.#isPaused && !this.#isEnded) {
      const batch = this.#take();
      if (batch === undefined) return;
      this.#flushScheduler.hasLeft(batch.frames);
      const message = sealed(batch.writer.finish());
      // The message is a copy, so the buffer can be reused.
      this.#spare = batch.writer;
      this.#isPaused = !this.#stream!.write(message);
    }
  }

  #take(): OpenBatch | undefined {
    let batch = this.#full.shift();
    if (batch === undefined) {
      batch = this.#open;
      this.#open = undefined;
    }
    if (batch === undefined) return undefined;
    this.#bytes -= batch.writer.length;
    this.#sent.count(batch.frames, batch.writer.length);
    return batch;
  }

  /** The buffer of the last sent batch if it is not too large, or a new one. */
  #writer(): WireWriter {
    const spare = this.#spare;
    this.#spare = undefined;
    if (spare === undefined || spare.capacity > 4 * this.#limits.batchBytesMax)
      return new WireWriter(CAPACITY_MIN);
    spare.reset();
    return spare;
  }
}
