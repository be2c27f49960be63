/**
 * An established link. It has two streams that carry frames in both directions, and heartbeats. The link ends
 * if a frame cannot be read (WIRE-4) or if the other side is silent (WIRE-8).
 */

import type { Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { TransportError, type TransportErrorCode } from "../errors.ts";
import { Budget } from "../flow/budget.ts";
import { unsealed } from "./batch-message.ts";
import type { FrameQueue } from "./frame-queue.ts";
import { type Batch, readFrames } from "./frames.ts";
import type { Frame } from "./gen/peer.ts";
import type { Agreed } from "./handshake.ts";
import type { PeerLimits } from "./options.ts";
import type { PeerOutbox } from "./outbox.ts";
import type { PeerStream } from "./peer-stream.ts";
import type { TrafficCounter } from "./status.ts";

const decoder = new TextDecoder();

export interface LinkHandlers {
  readonly onMessage: (group: number, body: Uint8Array) => void;
  readonly onCall: (channel: string, body: Uint8Array) => Promise<Uint8Array>;
  /** Called once. */
  readonly onEnd: (error: TransportError) => void;
}

export interface LinkOptions {
  readonly remote: Agreed;
  /** The number of the node that dialled. */
  readonly dialledBy: number;
  /** The id of the handshake, in hexadecimal. */
  readonly id: string;
  readonly outbox: PeerOutbox;
  readonly limits: PeerLimits;
  readonly runtime: Runtime;
  readonly received: TrafficCounter;
  readonly handlers: LinkHandlers;
}

export class Link {
  readonly remote: Agreed;
  readonly dialledBy: number;
  readonly id: string;
  readonly outbox: PeerOutbox;
  readonly #options: LinkOptions;
  /** Aborted when the link has ended. */
  readonly ended = new AbortController();
  readonly #serving: Budget;
  #silentHeartbeats = 0;
  #pingedAt: number | undefined;
  #lastPing = 0;
  #roundTripMs: number | undefined;
  /**
   * When a second process claims to be the remote node, this link sends a ping. A pong proves that the first
   * process still runs. The key is the start mark of the second process, and the value is the ping's number.
   */
  readonly #challenges = new Map<number, number>();
  #lastPong = -1;

  constructor(options: LinkOptions) {
    this.remote = options.remote;
    this.dialledBy = options.dialledBy;
    this.id = options.id;
    this.outbox = options.outbox;
    this.#options = options;
    this.#serving = new Budget(options.limits.servedMax, (used) => `${used} requests are being served`);
  }

  get serving(): number {
    return this.#serving.used;
  }

  get roundTripMs(): number | undefined {
    return this.#roundTripMs;
  }

  get isEnded(): boolean {
    return this.ended.signal.aborted;
  }

  /** Whether this node has no pending request on the link. */
  get isIdle(): boolean {
    return this.serving === 0 && this.outbox.pending.size === 0 && this.outbox.queuedBytes === 0;
  }

  /** Sends the frames of `queue` on `stream`, and reads those of the other side, until the link ends. */
  carry(stream: PeerStream, queue: FrameQueue): void {
    const left = new TransportError("KHONSU_PEER_UNREACHABLE", `Node ${this.remote.node} ended the link`);
    stream.handlers = {
      onMessage: (message) => this.#receiveBatch(unsealed(message)),
      onDrain: () => queue.resume(),
      onEnd: (error) => this.end(error ?? left),
    };
    queue.sendBy(stream);
  }

  /**
   * Called at each heartbeat. Ends the link if the other side was silent for too long, and otherwise sends a
   * ping.
   */
  beat(): void {
    const { limits, runtime } = this.#options;
    this.#silentHeartbeats++;
    if (this.#silentHeartbeats > limits.silentHeartbeatsMax) {
      const silence = `Node ${this.remote.node} was silent for ${this.#silentHeartbeats} heartbeats`;
      this.end(new TransportError("KHONSU_PEER_UNREACHABLE", silence));
      return;
    }
    this.#pingedAt = runtime.now();
    this.#lastPing = this.outbox.ping();
  }

  /**
   * Whether the other node has responded on this link since the first call with this mark, which shows that
   * it is running alongside the process that has the mark.
   */
  isProvedAlive(mark: number): boolean {
    if (!this.#challenges.has(mark)) {
      this.#pingedAt = this.#options.runtime.now();
      this.#lastPing = this.outbox.ping();
      this.#challenges.set(mark, this.#lastPing);
    }
    return this.#lastPong >= this.#challenges.get(mark)!;
  }

  /** Ends both streams. If the other side is at fault, it is told why. */
  end(error: TransportError): void {
    if (this.isEnded) return;
    this.ended.abort();
    const isTheirFault = error.code.startsWith("KHONSU_FRAME_");
    this.outbox.end(unreachable(this.remote.node, error), isTheirFault ? error : undefined);
    this.#options.handlers.onEnd(error);
  }

  #receiveBatch(batch: Batch): void {
    this.#silentHeartbeats = 0;
    const frames = readFrames(batch);
    for (const frame of frames) this.#onFrame(frame);
    this.#options.received.count(frames.length, batch.frames.length);
  }

  #onFrame({ kind, number, name, body }: Frame): void {
    const { pending } = this.outbox;
    switch (kind) {
      case "message":
        this.#options.handlers.onMessage(number, body);
        break;
      case "question":
        void this.#serve(number, name, body);
        break;
      case "answer":
        pending.resolve(number, body);
        break;
      case "failure":
        pending.reject(number, this.#failure(name, decoder.decode(body)));
        break;
      case "ping":
        this.outbox.pong(number);
        break;
      case "pong":
        this.outbox.onPong(number);
        this.#lastPong = number;
        if (number === this.#lastPing && this.#pingedAt !== undefined) {
          this.#roundTripMs = this.#options.runtime.now() - this.#pingedAt;
        }
        break;
    }
  }

  async #serve(number: number, channel: string, body: Uint8Array): Promise<void> {
    let release: (() => void) | undefined;
    try {
      release = this.#serving.lease();
      this.outbox.response(number, await this.#options.handlers.onCall(channel, body));
    } catch (error) {
      this.outbox.failure(number, { code: failureCodeOf(error), message: messageOf(error) });
    } finally {
      release?.();
    }
  }

  /** The error that the other side has reported. A code of another package becomes part of the message. */
  #failure(code: string, message: string): TransportError {
    const known: TransportErrorCode[] = [
      "KHONSU_OVERLOADED",
      "KHONSU_FRAME_TOO_LARGE",
      "KHONSU_TRANSPORT_CLOSED",
    ];
    const own = known.find((each) => each === code);
    if (own !== undefined) return new TransportError(own, `Node ${this.remote.node}: ${message}`);
    return new TransportError("KHONSU_PEER_FAILED", `Node ${this.remote.node} failed (${code}): ${message}`);
  }
}

/** The error for requests on a link that has ended. */
function unreachable(node: number, cause: TransportError): TransportError {
  if (cause.code === "KHONSU_TRANSPORT_CLOSED") return cause;
  const message = `The link to node ${node} ended before the response arrived: ${cause.message}`;
  return new TransportError("KHONSU_PEER_UNREACHABLE", message, { cause });
}

function failureCodeOf(error: unknown): string {
  const code = typeof error === "object" && error !== null && "code" in error ? error.code : undefined;
  return typeof code === "string" ? code.slice(0, 100) : "KHONSU_PEER_FAILED";
}
