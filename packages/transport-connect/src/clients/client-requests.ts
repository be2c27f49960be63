/**
 * CL-4, CL-5: a client's pending requests on one link. Each has a number and gets one response, in any order.
 * The node limits how many may be in flight, and further requests are queued here in order. Long polls have a
 * separate limit.
 */

import { EarliestTimer } from "@khonsu/cluster";
import type { Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { TransportError } from "../errors.ts";
import type { DescribeResponse } from "../gen/khonsu/client/v1/client_pb.ts";
import type { Failure } from "../gen/khonsu/client/v1/failure_pb.ts";
import type { ClientRequest } from "./client-link.ts";
import { fromFailure } from "./failure.ts";

interface Pending {
  /** 0 while the request is queued here. */
  number: number;
  readonly asked: ClientRequest;
  readonly limitMs: number;
  /** The deadline, which each part of the response extends. */
  lateAt: number;
  readonly resolve: (response: Uint8Array) => void;
  readonly reject: (error: unknown) => void;
  parts: Uint8Array[] | undefined;
  /** The client no longer waits for the response, but the node is still working on it. */
  isLate: boolean;
}

export interface ClientRequestsOptions {
  readonly address: string;
  readonly limits: Pick<DescribeResponse, "questionsMax" | "waitsMax" | "questionBytesMax">;
  readonly runtime: Pick<Runtime, "now" | "schedule">;
  /** Sends a request. */
  readonly send: (number: number, asked: ClientRequest) => void;
}

/** The maximum number of bytes that a frame adds to a request. */
const OVERHEAD_BYTES = 64;
/**
 * The map of requests is replaced after this many requests. V8 keeps the old tables of a long-lived map until
 * its next full collection, and with them every request and response that they held.
 */
const RENEWED_EVERY = 1024;

export class ClientRequests {
  readonly #options: ClientRequestsOptions;
  #inProgress = new Map<number, Pending>();
  readonly #waiting = { questions: [] as Pending[], waits: [] as Pending[] };
  readonly #counts = { questions: 0, waits: 0 };
  #number = 0;
  /** The size of the requests that are in flight or queued. */
  #bytes = 0;
  #onIdle = () => {};
  #ended: TransportError | undefined;
  readonly #timer: EarliestTimer;

  constructor(options: ClientRequestsOptions) {
    this.#options = options;
    this.#timer = new EarliestTimer(options.runtime, (now) => this.#expireLate(now));
  }

  /** The number of requests in flight. */
  get underWay(): number {
    return this.#inProgress.size;
  }

  /** The size of the requests that are in flight or queued. */
  get bytes(): number {
    return this.#bytes;
  }

  ask(asked: ClientRequest, limitMs: number): Promise<Uint8Array> {
    const { limits, runtime } = this.#options;
    const bytes = asked.body.length;
    if (bytes + OVERHEAD_BYTES > limits.questionBytesMax) {
      const message = `Cannot send the request: it has ${bytes} bytes, and the node accepts up to ${limits.questionBytesMax - OVERHEAD_BYTES}`;
      return Promise.reject(new TransportError("KHONSU_FRAME_TOO_LARGE", message));
    }
    return new Promise((resolve, reject) => {
      if (this.#ended !== undefined) return reject(this.#ended);
      const lateAt = runtime.now() + limitMs;
      const pending = { number: 0, asked, limitMs, lateAt, resolve, reject, parts: undefined, isLate: false };
      this.#bytes += bytes;
      if (this.#hasRoom(asked.isWait)) this.#dispatch(pending);
      else this.#waiting[asked.isWait ? "waits" : "questions"].push(pending);
      this.#timer.setFor(lateAt);
    });
  }

  onAnswer(number: number, body: Uint8Array): void {
    const pending = this.#settle(number);
    pending?.resolve(pending.parts === undefined ? body : joined([...pending.parts, body]));
  }

  onPart(number: number, body: Uint8Array): void {
    const pending = this.#inProgress.get(number);
    if (pending === undefined || pending.isLate) return;
    pending.parts ??= [];
    pending.parts.push(body);
    pending.lateAt = this.#options.runtime.now() + pending.limitMs;
  }

  /** @param failure undefined if the reply is empty */
  onFailure(number: number, failure: Failure | undefined): void {
    const error =
      failure === undefined
        ? new TransportError("KHONSU_FRAME_MALFORMED", "Cannot read the reply: it is empty")
        : fromFailure(failure);
    this.#settle(number)?.reject(error);
  }

  /** Discards the received parts of a response, because the request is being resent. */
  restart(number: number): void {
    const pending = this.#inProgress.get(number);
    if (pending !== undefined) pending.parts = undefined;
  }

  /** Calls `run` once no request is pending. */
  whenIdle(run: () => void): void {
    this.#onIdle = run;
    if (this.#inProgress.size === 0) run();
  }

  /** Rejects all requests. */
  end(error: TransportError): void {
    if (this.#ended !== undefined) return;
    this.#ended = error;
    this.#timer.clear();
    const all = this.#all();
    this.#inProgress.clear();
    this.#waiting.questions.length = 0;
    this.#waiting.waits.length = 0;
    this.#bytes = 0;
    for (const { reject } of all) reject(error);
  }

  #all(): Pending[] {
    const { questions, waits } = this.#waiting;
    return [...this.#inProgress.values(), ...questions, ...waits];
  }

  #hasRoom(isWait: boolean): boolean {
    const { questionsMax, waitsMax } = this.#options.limits;
    return isWait ? this.#counts.waits < waitsMax : this.#counts.questions < questionsMax;
  }

  /**
   * Completes a request and sends the next queued one. Returns undefined if the client no longer waits for
   * it.
   */
  #settle(number: number): Pending | undefined {
    const pending = this.#inProgress.get(number);
    if (pending === undefined) return undefined;
    const { body, isWait } = pending.asked;
    this.#inProgress.delete(number);
    this.#counts[isWait ? "waits" : "questions"]--;
    this.#bytes -= body.length;
    this.#next(isWait);
    if (this.#inProgress.size === 0) this.#onIdle();
    return pending.isLate ? undefined : pending;
  }

  #next(isWait: boolean): void {
    const waiting = this.#waiting[isWait ? "waits" : "questions"];
    const next = waiting.length === 0 ? undefined : waiting.shift();
    if (next !== undefined) this.#dispatch(next);
  }

  #dispatch(pending: Pending): void {
    const { asked } = pending;
    pending.number = this.#nextNumber();
    if (pending.number % RENEWED_EVERY === 0) this.#inProgress = new Map(this.#inProgress);
    this.#inProgress.set(pending.number, pending);
    this.#counts[asked.isWait ? "waits" : "questions"]++;
    asked.isSent = true;
    this.#options.send(pending.number, asked);
  }

  #nextNumber(): number {
    this.#number = this.#number === 0xffff_ffff ? 1 : this.#number + 1;
    return this.#number;
  }

  /** Rejects requests that have timed out. @returns the next deadline */
  #expireLate(now: number): number {
    let next = Number.POSITIVE_INFINITY;
    for (const pending of this.#all()) {
      if (pending.isLate) continue;
      if (pending.lateAt <= now) this.#expire(pending);
      else next = Math.min(next, pending.lateAt);
    }
    return next;
  }

  /** A queued request is never sent. A sent one counts against the limit until the node has responded. */
  #expire(pending: Pending): void {
    const { asked, limitMs, number } = pending;
    pending.isLate = true;
    pending.parts = undefined;
    if (number === 0) {
      const waiting = this.#waiting[asked.isWait ? "waits" : "questions"];
      waiting.splice(waiting.indexOf(pending), 1);
      this.#bytes -= asked.body.length;
    }
    const message = `${this.#options.address} did not answer within ${limitMs} ms`;
    pending.reject(new TransportError("KHONSU_PEER_TIMEOUT", message));
  }
}

/** The error for a link that broke for any reason. */
export function linkLost(address: string, cause: unknown): TransportError {
  const message = `The link to ${address} broke: ${messageOf(cause)}`;
  return new TransportError("KHONSU_PEER_UNREACHABLE", message, { cause });
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
