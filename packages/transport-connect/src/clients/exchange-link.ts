/**
 * A link for browsers, which cannot open bidirectional streams. The requests of one event loop turn share one
 * HTTP request, and each reply is sent as soon as it is ready. Long polls use a WebSocket if there is one
 * (`wait-socket.ts`). Otherwise they all share one HTTP request: adding a long poll resends the pending ones
 * in a new HTTP request.
 */
import { create } from "@bufbuild/protobuf";
import type { Client } from "@connectrpc/connect";
import type { Runtime } from "@khonsu/core";
import type { TransportError } from "../errors.ts";
import {
  type ClientService,
  type DescribeResponse,
  ExchangeRequestSchema,
  type Question,
  QuestionSchema,
  type Reply,
} from "../gen/khonsu/client/v1/client_pb.ts";
import type { ClientLink, ClientRequest } from "./client-link.ts";
import { ClientRequests, linkLost } from "./client-requests.ts";
import { type SocketOptions, WaitSocket } from "./wait-socket.ts";

export interface ExchangeLinkOptions {
  readonly address: string;
  readonly client: Client<typeof ClientService>;
  readonly description: DescribeResponse;
  readonly runtime: Runtime;
  /** Undefined if long polls use HTTP requests, as they do over HTTP/2. */
  readonly socket?: SocketOptions | undefined;
  readonly onEnd: () => void;
}

interface Sized {
  readonly request: Question;
  readonly bytes: number;
}

interface Wait extends Sized {
  /** When it was first sent in an HTTP request. */
  sentAt?: number;
}

/**
 * A resend restarts the node's wait, and an idle watch gets a newer position only at its end. So a long poll
 * that is this old keeps its HTTP request. A wait is no longer, so there is usually one such request.
 */
const RESENT_MAX_MS = 10_000;
/**
 * A page cannot tell a proxy or an older node that refuses a WebSocket from an outage, so it tries again
 * after this time. The time doubles, because each attempt may delay the long polls.
 */
const SOCKET_RETRY_MS = 15_000;

export class ExchangeLink implements ClientLink {
  readonly address: string;
  readonly description: DescribeResponse;
  readonly broken: Promise<TransportError>;
  readonly #options: ExchangeLinkOptions;
  readonly #requests: ClientRequests;
  readonly #abort = new AbortController();
  #batch: Sized[] = [];
  /** Long polls that have no reply yet, and may be resent. */
  readonly #waits = new Map<number, Wait>();
  /** Ends the newest HTTP requests of long polls. */
  #waiting = new AbortController();
  #isResending = false;
  readonly #socket: WaitSocket | undefined;
  /** Long polls use HTTP requests until then, because the socket could not be opened. */
  #socketRetryAt = Number.NEGATIVE_INFINITY;
  #socketFailures = 0;
  #onBroken: (error: TransportError) => void = () => {};

  constructor(options: ExchangeLinkOptions) {
    this.#options = options;
    this.address = options.address;
    this.description = options.description;
    this.broken = new Promise((resolve) => {
      this.#onBroken = resolve;
    });
    const { address, description: limits, runtime } = options;
    const send = (number: number, request: ClientRequest) =>
      this.#send(toRequest(number, request), request.body.length, request.isWait);
    this.#requests = new ClientRequests({ address, limits, runtime, send });
    this.#socket =
      options.socket &&
      new WaitSocket(options.socket, runtime, {
        onReply: (reply) => this.#onReply(reply),
        onRefused: () => {
          this.#socketRetryAt = runtime.now() + SOCKET_RETRY_MS * 2 ** this.#socketFailures++;
          this.#resend();
        },
        onClosed: (cause) => {
          if (this.#waits.size > 0) this.close(linkLost(address, cause));
        },
      });
  }

  call(request: ClientRequest, limitMs: number): Promise<Uint8Array> {
    return this.#requests.call(request, limitMs);
  }

  retire(reason: TransportError): void {
    this.#requests.whenIdle(() => this.close(reason));
  }

  close(reason: TransportError): void {
    if (this.#abort.signal.aborted) return;
    this.#abort.abort(reason);
    this.#socket?.close();
    this.#requests.end(reason);
    this.#onBroken(reason);
    this.#options.onEnd();
  }

  #send(request: Question, bytes: number, isWait: boolean): void {
    if (isWait) {
      this.#waits.set(request.number, { request, bytes });
      if (this.#socket === undefined || this.#options.runtime.now() < this.#socketRetryAt) this.#resend();
      else this.#socket.send(request);
      return;
    }
    if (this.#batch.length === 0) {
      queueMicrotask(() => {
        const batch = this.#batch;
        this.#batch = [];
        this.#exchangeAll(batch, this.#abort.signal);
      });
    }
    this.#batch.push({ request, bytes });
  }

  /** Sends the long polls in a new HTTP request, which usually replaces the previous one. */
  #resend(): void {
    if (this.#isResending) return;
    this.#isResending = true;
    queueMicrotask(() => {
      this.#isResending = false;
      if (this.#waits.size === 0 || this.#abort.signal.aborted) return;
      const now = this.#options.runtime.now();
      const isKept = [...this.#waits.values()].some(({ sentAt = now }) => now - sentAt >= RESENT_MAX_MS);
      if (!isKept) this.#waiting.abort();
      this.#waiting = new AbortController();
      for (const [number, wait] of this.#waits) {
        if (isKept && wait.sentAt !== undefined) this.#waits.delete(number);
        else this.#requests.restart(number);
        wait.sentAt ??= now;
      }
      this.#exchangeAll(
        [...this.#waits.values()],
        AbortSignal.any([this.#waiting.signal, this.#abort.signal]),
      );
    });
  }

  /** Sends the requests in as few HTTP requests as the node's limits allow. */
  #exchangeAll(all: readonly Sized[], signal: AbortSignal): void {
    let requests: Question[] = [];
    let size = 0;
    for (const { request, bytes } of all) {
      if (size + bytes > this.description.questionBytesMax && requests.length > 0) {
        void this.#exchange(requests, signal);
        requests = [];
        size = 0;
      }
      requests.push(request);
      size += bytes;
    }
    if (requests.length > 0) void this.#exchange(requests, signal);
  }

  async #exchange(requests: Question[], signal: AbortSignal): Promise<void> {
    const open = new Set(requests.map(({ number }) => number));
    try {
      for await (const { replies } of this.#options.client.exchange(
        create(ExchangeRequestSchema, { questions: requests }),
        { signal },
      )) {
        if (signal.aborted) return;
        for (const reply of replies) {
          if (reply.reply.case !== "part") open.delete(reply.number);
          this.#onReply(reply);
        }
      }
      if (open.size > 0) throw new Error("the node left requests unanswered");
    } catch (error) {
      if (!signal.aborted) this.close(linkLost(this.address, error));
    }
  }

  #onReply({ number, reply }: Reply): void {
    if (reply.case !== "part") this.#waits.delete(number);
    if (reply.case === "answer") this.#requests.onResponse(number, reply.value);
    else if (reply.case === "part") this.#requests.onPart(number, reply.value);
    else this.#requests.onFailure(number, reply.value);
  }
}

function toRequest(number: number, { shard, body, timeoutMs }: ClientRequest): Question {
  if (shard === undefined) {
    return create(QuestionSchema, {
      number,
      question: { case: "coordinator", value: body },
      knowsPartitions: true,
    });
  }
  const value = { shard, request: body, patienceMs: timeoutMs };
  return create(QuestionSchema, { number, question: { case: "shard", value }, knowsPartitions: true });
}
