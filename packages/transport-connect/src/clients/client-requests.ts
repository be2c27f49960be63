/**
 * CL-5: a client's requests on one link. The node limits how many may be in flight, and further requests are
 * queued here in order. Long polls have a separate limit.
 */

import type { Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { TransportError } from "../errors.ts";
import { PendingRequests } from "../flow/pending-requests.ts";
import type { DescribeResponse } from "../gen/khonsu/client/v1/client_pb.ts";
import type { Failure } from "../gen/khonsu/client/v1/failure_pb.ts";
import type { ClientRequest } from "./client-link.ts";
import { fromFailure } from "./failure.ts";

export interface ClientRequestsOptions {
  readonly address: string;
  readonly limits: Pick<DescribeResponse, "questionsMax" | "waitsMax" | "questionBytesMax">;
  readonly runtime: Pick<Runtime, "now" | "schedule">;
  /** Sends a request. */
  readonly send: (number: number, request: ClientRequest) => void;
}

/** The requests under one limit of the node. */
interface Lane {
  readonly max: number;
  /** The size of each sent request by number. One that has timed out counts until the node responds. */
  readonly sent: Map<number, number>;
  readonly queued: { readonly number: number; readonly request: ClientRequest }[];
}

/** The maximum number of bytes that a frame adds to a request. */
const OVERHEAD_BYTES = 64;

export class ClientRequests {
  readonly #options: ClientRequestsOptions;
  readonly #pending: PendingRequests;
  readonly #calls: Lane;
  readonly #waits: Lane;
  #bytes = 0;
  #onIdle = () => {};
  #ended: TransportError | undefined;

  constructor(options: ClientRequestsOptions) {
    const { address: remote, limits, runtime } = options;
    this.#options = options;
    this.#pending = new PendingRequests({ remote, runtime, onTimeout: (number) => this.#unqueue(number) });
    this.#calls = { max: limits.questionsMax, sent: new Map(), queued: [] };
    this.#waits = { max: limits.waitsMax, sent: new Map(), queued: [] };
  }

  /** The number of requests in flight. */
  get inFlight(): number {
    return this.#calls.sent.size + this.#waits.sent.size;
  }

  /** The size of the requests that are in flight or queued. */
  get bytes(): number {
    return this.#bytes;
  }

  call(request: ClientRequest, limitMs: number): Promise<Uint8Array> {
    const bytes = request.body.length;
    const bytesMax = this.#options.limits.questionBytesMax - OVERHEAD_BYTES;
    if (bytes > bytesMax) {
      const message = `Cannot send the request: it has ${bytes} bytes, and the node accepts up to ${bytesMax}`;
      return Promise.reject(new TransportError("KHONSU_FRAME_TOO_LARGE", message));
    }
    if (this.#ended !== undefined) return Promise.reject(this.#ended);
    const { number, response } = this.#pending.open(limitMs);
    const lane = request.isWait ? this.#waits : this.#calls;
    this.#bytes += bytes;
    if (lane.sent.size < lane.max) this.#send(lane, number, request);
    else lane.queued.push({ number, request });
    return response;
  }

  onResponse(number: number, body: Uint8Array): void {
    if (!this.#isSent(number)) return;
    this.#pending.resolve(number, body);
    this.#release(number);
  }

  onPart(number: number, body: Uint8Array): void {
    if (this.#isSent(number)) this.#pending.addPart(number, body);
  }

  /** @param failure undefined if the reply is empty */
  onFailure(number: number, failure: Failure | undefined): void {
    if (!this.#isSent(number)) return;
    const error =
      failure === undefined
        ? new TransportError("KHONSU_FRAME_MALFORMED", "Cannot read the reply: it is empty")
        : fromFailure(failure);
    this.#pending.reject(number, error);
    this.#release(number);
  }

  /** Called when a request is resent, which the node then serves from the start. */
  restart(number: number): void {
    this.#pending.restart(number);
  }

  /** Calls `run` once no request is in flight. */
  whenIdle(run: () => void): void {
    this.#onIdle = run;
    if (this.inFlight === 0) run();
  }

  /** Rejects all requests. */
  end(error: TransportError): void {
    this.#ended ??= error;
    for (const { queued, sent } of [this.#calls, this.#waits]) {
      sent.clear();
      queued.length = 0;
    }
    this.#bytes = 0;
    this.#pending.rejectAll(error);
  }

  #isSent(number: number): boolean {
    return this.#calls.sent.has(number) || this.#waits.sent.has(number);
  }

  #send(lane: Lane, number: number, request: ClientRequest): void {
    lane.sent.set(number, request.body.length);
    request.isSent = true;
    this.#options.send(number, request);
  }

  /** Gives the slot of a sent request to the next queued one. */
  #release(number: number): void {
    const lane = this.#calls.sent.has(number) ? this.#calls : this.#waits;
    this.#bytes -= lane.sent.get(number)!;
    lane.sent.delete(number);
    const next = lane.queued.shift();
    if (next !== undefined) this.#send(lane, next.number, next.request);
    if (this.inFlight === 0) this.#onIdle();
  }

  /** A queued request that has timed out is never sent. */
  #unqueue(number: number): void {
    if (this.#isSent(number)) return;
    for (const { queued } of [this.#calls, this.#waits]) {
      const at = queued.findIndex((each) => each.number === number);
      if (at >= 0) this.#bytes -= queued.splice(at, 1)[0]!.request.body.length;
    }
  }
}

/** The error for a link that broke for any reason. */
export function linkLost(address: string, cause: unknown): TransportError {
  const message = `The link to ${address} broke: ${messageOf(cause)}`;
  return new TransportError("KHONSU_PEER_UNREACHABLE", message, { cause });
}
