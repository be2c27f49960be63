/**
 * The pending requests on a link, by number. Each completes once: with a response, an error, a timeout, or
 * the end of the link (WIRE-9).
 */
import { EarliestTimer } from "@khonsu/cluster";
import type { Runtime } from "@khonsu/core";
import { TransportError } from "../errors.ts";

interface Pending {
  readonly resolve: (body: Uint8Array) => void;
  readonly reject: (error: TransportError) => void;
  readonly what: string;
  readonly timeoutMs: number;
  readonly lateAt: number;
}

export class OpenRequests {
  readonly #runtime: Runtime;
  readonly #pending = new Map<number, Pending>();
  #last = 0;
  readonly #timer: EarliestTimer;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#timer = new EarliestTimer(runtime, (now) => this.#failLate(now));
  }

  get size(): number {
    return this.#pending.size;
  }

  /** Registers a request. @param what its subject, for the timeout error */
  open(what: string, timeoutMs: number): { readonly number: number; readonly answer: Promise<Uint8Array> } {
    const number = ++this.#last;
    const lateAt = this.#runtime.now() + timeoutMs;
    const answer = new Promise<Uint8Array>((resolve, reject) => {
      this.#pending.set(number, { resolve, reject, what, timeoutMs, lateAt });
    });
    this.#timer.setFor(lateAt);
    return { number, answer };
  }

  /** Completes a request. A late response is ignored. */
  answer(number: number, body: Uint8Array): void {
    this.#end(number)?.resolve(body);
  }

  fail(number: number, error: TransportError): void {
    this.#end(number)?.reject(error);
  }

  failAll(error: TransportError): void {
    this.#timer.clear();
    for (const number of [...this.#pending.keys()]) this.fail(number, error);
  }

  #end(number: number): Pending | undefined {
    const pending = this.#pending.get(number);
    this.#pending.delete(number);
    return pending;
  }

  /** Rejects requests that have timed out. @returns the next deadline */
  #failLate(now: number): number {
    let next = Number.POSITIVE_INFINITY;
    for (const [number, { lateAt, timeoutMs, what }] of this.#pending) {
      if (lateAt > now) next = Math.min(next, lateAt);
      else {
        const message = `${what} did not answer within ${timeoutMs} ms`;
        this.fail(number, new TransportError("KHONSU_PEER_TIMEOUT", message));
      }
    }
    return next;
  }
}
