/**
 * A link over one bidirectional stream. The questions of one moment leave in one frame. While the client
 * waits for an answer, the node must send signs of life, so that the client soon notices a stopped node or a
 * dead network.
 */
import { WireWriter } from "@khonsu/cluster/wire";
import type { Runtime } from "@khonsu/core";
import type { TransportError } from "../errors.ts";
import type { DescribeResponse } from "../gen/khonsu/client/v1/client_pb.ts";
import type { FlushScheduler } from "../grpc/flush-scheduler.ts";
import { prefixed } from "../grpc/message-reader.ts";
import type { PeerStream } from "../peers/peer-stream.ts";
import type { ClientLink, ClientRequest } from "./client-link.ts";
import { ClientRequests, linkLost } from "./client-requests.ts";
import { FRAME_BYTES } from "./protocol.ts";
import { SendQueue } from "./send-queue.ts";
import { type LeaderHints, type ResponseHandlers, readResponse, writeRequest } from "./session-codec.ts";

export interface SessionLinkOptions {
  readonly address: string;
  /** A call of `ClientService.Session`. */
  readonly stream: PeerStream;
  readonly description: DescribeResponse;
  readonly runtime: Pick<Runtime, "now" | "schedule">;
  /** The time between two signs of life on an idle stream, in milliseconds. */
  readonly idleMs: number;
  /** The same while the client waits for an answer. */
  readonly askMs: number;
  /**
   * How long the node may be silent while the client waits for an answer, in milliseconds. Sending large
   * questions extends it.
   */
  readonly silenceMs: number;
  /** Called when the node was silent for longer, before the link ends. */
  readonly onSilent: () => void;
  /** Receives the node's clock, in milliseconds since 1970. */
  readonly onClock: (milliseconds: number) => void;
  /** Receives the leaders that the node knows, at first and after each change. */
  readonly onLeaders: (leaders: LeaderHints) => void;
  /** Decides when a message leaves. */
  readonly departure: FlushScheduler;
  /** Called when the stream has ended. */
  readonly onEnd: () => void;
}

/** The lowest assumed speed of a network, in bytes per millisecond. This is about 8 Mbit/s. */
const SLOW_BYTES_PER_MS = 1000;
/** The most bytes around the body of a question. */
const OVERHEAD_BYTES = 32;
/** The buffer for questions is used again, unless it has grown larger than this. */
const SPARE_BYTES_MAX = 4 * FRAME_BYTES;

/** A frame without questions asks for a sign of life. The answer to a question is one by itself. */
const SIGN_OF_LIFE = prefixed(new Uint8Array());

interface Numbered {
  readonly number: number;
  readonly asked: ClientRequest;
}

export class SessionLink implements ClientLink {
  readonly address: string;
  readonly description: DescribeResponse;
  readonly broken: Promise<TransportError>;
  readonly #options: SessionLinkOptions;
  readonly #queue: SendQueue<Numbered>;
  readonly #requests: ClientRequests;
  readonly #handlers: ResponseHandlers;
  #writer = new WireWriter(1024);
  #heardAt: number;
  #askedAt: number;
  #cancel = () => {};
  #onBroken: (error: TransportError) => void = () => {};
  #isBroken = false;

  constructor(options: SessionLinkOptions) {
    const { address, departure, description, runtime, stream } = options;
    this.#options = options;
    this.address = address;
    this.description = description;
    this.broken = new Promise((resolve) => {
      this.#onBroken = resolve;
    });
    const encode = (items: readonly Numbered[]) => this.#encode(items);
    this.#queue = new SendQueue({ frameBytes: FRAME_BYTES, departure, stream, encode });
    const send = (number: number, asked: ClientRequest) =>
      this.#queue.put({ number, asked }, asked.body.length + OVERHEAD_BYTES);
    const requests = new ClientRequests({ address, limits: description, runtime, send });
    this.#requests = requests;
    this.#handlers = {
      onAnswer: (number, body) => requests.onAnswer(number, body),
      onPart: (number, body) => requests.onPart(number, body),
      onFailure: (number, failure) => requests.onFailure(number, failure),
      onClock: options.onClock,
      onLeaders: options.onLeaders,
    };
    this.#heardAt = runtime.now();
    this.#askedAt = this.#heardAt;
    this.#listen();
    this.#watch();
  }

  ask(asked: ClientRequest, limitMs: number): Promise<Uint8Array> {
    // An idle client does not expect signs of life, so the time of silence starts now.
    if (this.#requests.underWay === 0) this.#heardAt = this.#options.runtime.now();
    return this.#requests.ask(asked, limitMs);
  }

  retire(reason: TransportError): void {
    this.#requests.whenIdle(() => this.close(reason));
  }

  close(reason: TransportError): void {
    if (this.#isBroken) return;
    this.#isBroken = true;
    this.#cancel();
    this.#queue.end();
    this.#requests.end(reason);
    this.#options.stream.end();
    this.#onBroken(reason);
    this.#options.onEnd();
  }

  #listen(): void {
    const { address, runtime, stream } = this.#options;
    stream.handlers = {
      onMessage: (message) => {
        this.#heardAt = runtime.now();
        readResponse(message, this.#handlers);
      },
      onDrain: () => this.#queue.resume(),
      onEnd: (error) => this.close(linkLost(address, error ?? "the node ended it")),
    };
    // Opens the session. The node answers with the leaders of shards.
    stream.write(SIGN_OF_LIFE);
  }

  #encode(items: readonly Numbered[]): Uint8Array {
    const writer = this.#writer;
    writer.reset();
    for (const { number, asked } of items) writeRequest(writer, number, asked);
    if (writer.capacity > SPARE_BYTES_MAX) this.#writer = new WireWriter(1024);
    return prefixed(writer.finish());
  }

  #watch(): void {
    const { runtime, idleMs, askMs, silenceMs, address, stream } = this.#options;
    const dueAt = runtime.now() + askMs;
    this.#cancel = runtime.schedule(askMs, () => {
      const now = runtime.now();
      // A process that was busy has not read yet what the node sent meanwhile.
      this.#heardAt = Math.min(now, this.#heardAt + Math.max(0, now - dueAt));
      const isAwaited = this.#requests.underWay > 0;
      // The sign of life comes after the answers to everything that was sent before it.
      const timeoutMs = silenceMs + this.#requests.bytes / SLOW_BYTES_PER_MS;
      if (isAwaited && now - this.#heardAt > timeoutMs) {
        this.#options.onSilent();
        this.close(linkLost(address, `the node was silent for ${Math.round(timeoutMs)} ms`));
        return;
      }
      const isQuiet = now - this.#heardAt >= askMs;
      if ((isAwaited && isQuiet) || now - this.#askedAt >= idleMs) {
        this.#askedAt = now;
        stream.write(SIGN_OF_LIFE);
      }
      this.#watch();
    });
  }
}
