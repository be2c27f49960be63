/**
 * CL-17: bounds the replies and events that a node has made and that their callers have not read.
 *
 * The limits on open requests do not cover them, because a request ends when its reply is queued. A page
 * whose network has stalled can ask for 60 documents, and so can each further page of the same visitor. Nor
 * can such requests be refused beforehand, since the size of a reply is known only once it exists.
 *
 * Each outgoing stream therefore has a `Backlog`, which counts for its caller and for the node. When either
 * exceeds its limit, streams are closed: of the caller who holds the most, the one that has been stalled for
 * longest. That looks like a lost connection, which every client already handles.
 *
 * Invariant: without the largest backlog, the others fit the limit. That one is left out so that a reply of
 * any size can be sent, and its own protocol bounds it.
 */
import type { EventEmitter } from "node:events";
import type { ServerResponse } from "node:http";
import { Http2ServerResponse } from "node:http2";
import { addressOf, type NodeRequest } from "../server/connection-info.ts";

/** A socket, a stream of HTTP/2, or a response. It emits "drain" and "close". */
export interface Output extends Pick<EventEmitter, "on"> {
  readonly writableLength: number;
  readonly destroyed: boolean;
  destroy(): void;
}

/** What waits to be sent on one stream. It ends with its stream. */
export interface Backlog {
  /**
   * Call it after adding to the stream or to its queue. It may close this stream, or others.
   *
   * @param nextBytes what the caller is about to write. Default: 0
   */
  update(nextBytes?: number): void;
  /** @param queued the bytes that wait outside the stream, given those in it */
  include(queued: (writtenBytes: number) => number): void;
  /** Counts it for a user or a visitor, whose share is limited, instead of the client at its address. */
  chargeTo(account: string): void;
}

/** The most that one user or visitor may leave unread. */
export const ACCOUNT_BYTES_MAX = 64 * 2 ** 20;
/** A stream that holds no more than this keeps up with its replies. */
const STALLED_BYTES = 64 * 1024;

/** The streams of one caller, or of the node. */
class Group {
  readonly streams = new Set<Stream>();
  readonly name: string;
  readonly bytesMax: number;
  bytes = 0;
  /** The size of the largest backlog, when the group was last found above its limit. */
  exemptBytes = 0;

  constructor(name: string, bytesMax: number) {
    this.name = name;
    this.bytesMax = bytesMax;
  }

  add(bytes: number): void {
    this.bytes += bytes;
    if (this.bytes <= this.bytesMax) this.exemptBytes = 0;
  }

  get isFull(): boolean {
    return this.bytes - this.exemptBytes > this.bytesMax;
  }
}

interface Stream {
  readonly output: Output;
  /** Ends the connection that the output waits for. */
  readonly carrier: Pick<Output, "destroy" | "destroyed">;
  queued: (writtenBytes: number) => number;
  /** Undefined once the stream is closed. */
  caller: Group | undefined;
  /** As last measured. A stream drains unnoticed, so it may hold less. */
  bytes: number;
  /** When it last kept up, as a count of all such moments. */
  keptUpAt: number;
}

export class UnsentReplies {
  readonly #node: Group;
  readonly #callers = new Map<string, Group>();
  #moments = 0;

  constructor(bytesMax: number) {
    this.#node = new Group("", bytesMax);
  }

  /** The bytes that can still be queued without closing a stream. */
  get room(): number {
    return Math.max(0, this.#node.bytesMax - this.#node.bytes);
  }

  /** The backlog of a WebSocket. */
  ofSocket(request: NodeRequest): Backlog {
    return this.open(request.socket, addressOf(request));
  }

  ofResponse(request: NodeRequest, response: ServerResponse | Http2ServerResponse): Backlog {
    if (response instanceof Http2ServerResponse) return this.open(response.stream, addressOf(request));
    // The response to a pipelined request has no socket yet, and so neither notices its end nor can cause it.
    return this.open(response, addressOf(request), request.socket);
  }

  open(output: Output, address: string, carrier: Stream["carrier"] = output): Backlog {
    const stream: Stream = { output, carrier, queued: () => 0, caller: undefined, bytes: 0, keptUpAt: 0 };
    if (!output.destroyed && !carrier.destroyed) this.#join(stream, `client ${address}`, Infinity);
    output.on("close", () => this.#leave(stream));
    output.on("drain", () => {
      stream.keptUpAt = ++this.#moments;
      this.#measure(stream);
    });
    return {
      update: (nextBytes) => this.#update(stream, nextBytes),
      include: (queued) => {
        stream.queued = queued;
      },
      chargeTo: (account) => {
        if (stream.caller === undefined || stream.caller.name === account) return;
        this.#leave(stream);
        this.#join(stream, account, Math.min(ACCOUNT_BYTES_MAX, this.#node.bytesMax / 2));
        this.#update(stream);
      },
    };
  }

  #update(stream: Stream, nextBytes = 0): void {
    if (stream.bytes <= STALLED_BYTES) stream.keptUpAt = ++this.#moments;
    this.#measure(stream, nextBytes);
    if (stream.caller?.isFull) this.#relieve(stream.caller, stream);
    if (this.#node.isFull) this.#relieve(this.#node, stream);
  }

  #measure(stream: Stream, nextBytes = 0): void {
    const { writableLength } = stream.output;
    if (stream.carrier.destroyed) this.#leave(stream);
    else this.#count(stream, writableLength + stream.queued(writableLength) + nextBytes);
  }

  #count(stream: Stream, bytes: number): void {
    if (stream.caller === undefined) return;
    stream.caller.add(bytes - stream.bytes);
    this.#node.add(bytes - stream.bytes);
    stream.bytes = bytes;
  }

  #relieve(group: Group, measured: Stream): void {
    for (const stream of group.streams) if (stream !== measured) this.#measure(stream);
    while (group.bytes > group.bytesMax) {
      const holders = [...group.streams].filter(({ bytes }) => bytes > 0);
      group.exemptBytes = holders.reduce((most, { bytes }) => Math.max(most, bytes), 0);
      if (!group.isFull) return;
      const victim = holders.reduce(firstToClose);
      this.#leave(victim);
      victim.carrier.destroy();
    }
  }

  #join(stream: Stream, name: string, bytesMax: number): void {
    stream.caller = this.#callers.get(name) ?? new Group(name, bytesMax);
    this.#callers.set(name, stream.caller);
    stream.caller.streams.add(stream);
    this.#node.streams.add(stream);
  }

  #leave(stream: Stream): void {
    const { caller } = stream;
    if (caller === undefined) return;
    this.#count(stream, 0);
    stream.caller = undefined;
    caller.streams.delete(stream);
    this.#node.streams.delete(stream);
    if (caller.streams.size === 0) this.#callers.delete(caller.name);
  }
}

function firstToClose(a: Stream, b: Stream): Stream {
  // An idle connection has not been seen to keep up for long, but closing it would free nearly nothing.
  const isStalled = ({ bytes }: Stream): number => Number(bytes > STALLED_BYTES);
  const difference =
    a.caller!.bytes - b.caller!.bytes || isStalled(a) - isStalled(b) || b.keptUpAt - a.keptUpAt;
  return difference >= 0 ? a : b;
}
