/**
 * The outgoing state of one link: the frames queued on both streams, and the pending requests. It exists
 * before the link is up, so that messages are buffered during the first dial. It ends with the link, so that
 * a request is never answered by a later run of the node (WIRE-9).
 */
import type { Runtime } from "@khonsu/core";
import { TransportError } from "../errors.ts";
import { PendingRequests } from "../flow/pending-requests.ts";
import { FrameQueue } from "./frame-queue.ts";
import type { PeerLimits, SendOptions } from "./options.ts";
import type { Dropped, TrafficCounter } from "./status.ts";

const EMPTY: Uint8Array = new Uint8Array();
const encoder = new TextEncoder();

export interface OutboxOptions {
  /** The number of the other node, for errors. */
  readonly node: number;
  readonly limits: PeerLimits;
  readonly runtime: Runtime;
  readonly sent: TrafficCounter;
  readonly dropped: Dropped;
}

export class PeerOutbox {
  readonly main: FrameQueue;
  readonly bulk: FrameQueue;
  readonly pending: PendingRequests;
  readonly #options: OutboxOptions;
  /** The messages with a key that have not arrived yet, each with the number of the ping that follows it. */
  readonly #undelivered = new Map<string, number>();
  #pings = 0;

  constructor(options: OutboxOptions) {
    this.#options = options;
    this.main = new FrameQueue(options.limits, options.sent);
    this.bulk = new FrameQueue(options.limits, options.sent);
    this.pending = new PendingRequests({ remote: `Node ${options.node}`, runtime: options.runtime });
  }

  get queuedBytes(): number {
    return this.main.bytes + this.bulk.bytes;
  }

  /** Sends a message. If there is no room, it is dropped and counted. */
  message(group: number, body: Uint8Array, { bulk, key }: SendOptions): void {
    const queue = bulk ? this.bulk : this.main;
    if (key === undefined) this.#push(queue, group, body);
    else this.#pushOnce(queue, group, body, `${group} ${key}`);
  }

  /** WIRE-14: a stream delivers in order, so the pong to a ping behind a message confirms its arrival. */
  #pushOnce(queue: FrameQueue, group: number, body: Uint8Array, key: string): void {
    let ping = this.#undelivered.get(key);
    if (ping === undefined) {
      if (!this.#push(queue, group, body)) return;
      ping = ++this.#pings;
      this.#undelivered.set(key, ping);
    }
    // Each copy repeats the ping, since a full queue drops pings and pongs too.
    queue.push("ping", ping, "", EMPTY);
  }

  #push(queue: FrameQueue, group: number, body: Uint8Array): boolean {
    const { dropped, limits } = this.#options;
    if (body.length > limits.messageBytesMax) dropped.tooLarge++;
    else if (queue.push("message", group, "", body)) return true;
    else dropped.full++;
    return false;
  }

  request(channel: string, body: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    const { dropped, limits, node } = this.#options;
    if (body.length > limits.messageBytesMax) {
      dropped.tooLarge++;
      return Promise.reject(tooLarge("A request", body.length, limits.messageBytesMax));
    }
    if (this.pending.size >= limits.callsMax) {
      dropped.full++;
      return Promise.reject(
        overloaded(`${this.pending.size} requests to node ${node} are waiting for a response`),
      );
    }
    const { response, number } = this.pending.open(timeoutMs);
    if (!this.main.push("question", number, channel, body)) {
      dropped.full++;
      this.pending.reject(number, overloaded(`the queue for node ${node} is full`));
    }
    return response;
  }

  /** Sends a response. If there is no room, it is lost, and the request times out. */
  response(number: number, body: Uint8Array): void {
    const { dropped, limits } = this.#options;
    if (body.length > limits.messageBytesMax) {
      dropped.tooLarge++;
      this.failure(number, tooLarge("The response", body.length, limits.messageBytesMax));
    } else if (!this.main.push("answer", number, "", body)) dropped.full++;
  }

  failure(number: number, { code, message }: { readonly code: string; readonly message: string }): void {
    const text = encoder.encode(message.slice(0, 1000));
    if (!this.main.push("failure", number, code, text)) this.#options.dropped.full++;
  }

  /** @returns the number of the ping, which is above all earlier ones */
  ping(): number {
    this.main.push("ping", ++this.#pings, "", EMPTY);
    return this.#pings;
  }

  onPong(number: number): void {
    for (const [key, ping] of this.#undelivered) if (ping === number) this.#undelivered.delete(key);
  }

  pong(number: number): void {
    this.main.push("pong", number, "", EMPTY);
  }

  /**
   * Drops queued frames and rejects pending requests.
   *
   * @param error for the pending requests
   * @param tell the reason for the other side; undefined to end the stream without one
   */
  end(error: TransportError, tell?: TransportError): void {
    this.main.end(tell);
    this.bulk.end(tell);
    this.pending.rejectAll(error);
  }
}

function tooLarge(what: string, bytes: number, max: number): TransportError {
  return new TransportError(
    "KHONSU_FRAME_TOO_LARGE",
    `${what} of ${bytes} bytes is above the limit of ${max}`,
  );
}

function overloaded(why: string): TransportError {
  return new TransportError("KHONSU_OVERLOADED", `Cannot send the request: ${why}`);
}
