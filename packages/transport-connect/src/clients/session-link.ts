/**
 * A link over one bidirectional stream. Requests made together are sent in one frame. While the client waits
 * for a response, the node must send heartbeats, so that the client quickly detects a stopped node or a dead
 * network.
 */

import { SLOW_BYTES_PER_MS } from "@khonsu/cluster/internal";
import { WireWriter } from "@khonsu/cluster/wire";
import type { Runtime } from "@khonsu/core";
import type { TransportError } from "../errors.ts";
import { SendQueue } from "../flow/send-queue.ts";
import type { DescribeResponse } from "../gen/khonsu/client/v1/client_pb.ts";
import type { FlushScheduler } from "../grpc/flush-scheduler.ts";
import { prefixed, prefixedParts } from "../grpc/message-reader.ts";
import type { PeerStream } from "../peers/peer-stream.ts";
import type { ClientLink, ClientRequest } from "./client-link.ts";
import { ClientRequests, linkLost } from "./client-requests.ts";
import { FRAME_BYTES } from "./protocol.ts";
import {
  type LeaderHints,
  type ResponseHandlers,
  readResponse,
  requestInParts,
  writeRequest,
} from "./session-codec.ts";

export interface SessionLinkOptions {
  readonly address: string;
  /** A call of `ClientService.Session`. */
  readonly stream: PeerStream;
  readonly description: DescribeResponse;
  readonly runtime: Pick<Runtime, "now" | "schedule">;
  /** The heartbeat interval on an idle stream, in milliseconds. */
  readonly idleMs: number;
  /** The same while the client waits for a response. */
  readonly busyMs: number;
  /**
   * How long the node may be silent while the client waits for a response, in milliseconds. Sending large
   * requests extends it.
   */
  readonly silenceMs: number;
  /** Called when the node exceeds that time, before the link is closed. */
  readonly onSilent: () => void;
  /** Receives the node's clock, in milliseconds since 1970. */
  readonly onClock: (milliseconds: number) => void;
  /** Receives the leaders that the node knows, initially and after each change. */
  readonly onLeaders: (leaders: LeaderHints) => void;
  /** Decides when a message is sent. */
  readonly scheduler: FlushScheduler;
  /** Called when the stream has ended. */
  readonly onEnd: () => void;
}

/** The maximum overhead around the body of a request, in bytes. */
const OVERHEAD_BYTES = 32;

/** A frame without requests asks for a heartbeat. The response to a request also counts as one. */
const HEARTBEAT = prefixed(new Uint8Array());

interface Numbered {
  readonly number: number;
  readonly request: ClientRequest;
}

export class SessionLink implements ClientLink {
  readonly address: string;
  readonly description: DescribeResponse;
  readonly broken: Promise<TransportError>;
  readonly #options: SessionLinkOptions;
  readonly #queue: SendQueue<Numbered>;
  readonly #requests: ClientRequests;
  readonly #handlers: ResponseHandlers;
  readonly #writer = new WireWriter(1024);
  #heardAt: number;
  #pingedAt: number;
  #cancel = () => {};
  #onBroken: (error: TransportError) => void = () => {};
  #isBroken = false;

  constructor(options: SessionLinkOptions) {
    const { address, scheduler, description, runtime } = options;
    this.#options = options;
    this.address = address;
    this.description = description;
    this.broken = new Promise((resolve) => {
      this.#onBroken = resolve;
    });
    const write = (items: readonly Numbered[]) => this.#write(items);
    this.#queue = new SendQueue({ frameBytes: FRAME_BYTES, scheduler, write });
    const send = (number: number, request: ClientRequest) =>
      this.#queue.put({ number, request }, request.body.length + OVERHEAD_BYTES);
    const requests = new ClientRequests({ address, limits: description, runtime, send });
    this.#requests = requests;
    this.#handlers = {
      onResponse: (number, body) => requests.onResponse(number, body),
      onPart: (number, body) => requests.onPart(number, body),
      onFailure: (number, failure) => requests.onFailure(number, failure),
      onClock: options.onClock,
      onLeaders: options.onLeaders,
    };
    this.#heardAt = runtime.now();
    this.#pingedAt = this.#heardAt;
    this.#listen();
    this.#watch();
  }

  call(request: ClientRequest, limitMs: number): Promise<Uint8Array> {
    // An idle client does not expect heartbeats, so the silence timeout starts now.
    if (this.#requests.inFlight === 0) this.#heardAt = this.#options.runtime.now();
    return this.#requests.call(request, limitMs);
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
    // Opens the session. The node responds with the leaders of shards.
    stream.write(HEARTBEAT);
  }

  /** @returns whether the stream has room for more */
  #write(items: readonly Numbered[]): boolean {
    const { stream } = this.#options;
    const first = items[0]!;
    // A request of this size is alone in its frame, and need not be copied into it.
    if (first.request.body.length > FRAME_BYTES) {
      const parts = prefixedParts(requestInParts(first.number, first.request));
      return parts.map((part) => stream.write(part)).at(-1)!;
    }
    const writer = this.#writer;
    writer.reset();
    for (const { number, request } of items) writeRequest(writer, number, request);
    return stream.write(prefixed(writer.finish()));
  }

  #watch(): void {
    const { runtime, idleMs, busyMs, silenceMs, address, stream } = this.#options;
    const dueAt = runtime.now() + busyMs;
    this.#cancel = runtime.schedule(busyMs, () => {
      const now = runtime.now();
      // A process that was busy has not yet read what the node sent meanwhile.
      this.#heardAt = Math.min(now, this.#heardAt + Math.max(0, now - dueAt));
      const isAwaited = this.#requests.inFlight > 0;
      // The heartbeat arrives after the responses to everything that was sent before it.
      const timeoutMs = silenceMs + this.#requests.bytes / SLOW_BYTES_PER_MS;
      if (isAwaited && now - this.#heardAt > timeoutMs) {
        this.#options.onSilent();
        this.close(linkLost(address, `the node was silent for ${Math.round(timeoutMs)} ms`));
        return;
      }
      const isQuiet = now - this.#heardAt >= busyMs;
      if ((isAwaited && isQuiet) || now - this.#pingedAt >= idleMs) {
        this.#pingedAt = now;
        stream.write(HEARTBEAT);
      }
      this.#watch();
    });
  }
}
