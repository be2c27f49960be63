/**
 * The requests on a link that wait for a response, by number. Each completes once: with a response, an error,
 * a timeout, or the end of the link (CL-4, WIRE-9). What arrives for it afterwards is ignored.
 */
import { EarliestTimer } from "@khonsu/cluster/internal";
import { ByteQueue } from "@khonsu/cluster/wire";
import type { Runtime } from "@khonsu/core";
import { TransportError } from "../errors.ts";

interface Pending {
  readonly resolve: (body: Uint8Array) => void;
  readonly reject: (error: unknown) => void;
  readonly timeoutMs: number;
  /** Each part of the response extends it. */
  deadline: number;
  parts: ByteQueue | undefined;
}

export interface PendingRequestsOptions {
  /** The other side, for the timeout error. */
  readonly remote: string;
  readonly runtime: Pick<Runtime, "now" | "schedule">;
  /** Called for each request that has timed out. Default: none. */
  readonly onTimeout?: (number: number) => void;
}

/** The client protocol has 32 bits for a number. */
const NUMBER_MAX = 0xffff_ffff;
/**
 * The map of requests is replaced after this many requests. V8 keeps the old tables of a long-lived map until
 * its next full collection, and with them every response that they held.
 */
const RENEWED_EVERY = 1024;

export class PendingRequests {
  readonly #options: PendingRequestsOptions;
  readonly #timer: EarliestTimer;
  #pending = new Map<number, Pending>();
  #last = 0;

  constructor(options: PendingRequestsOptions) {
    this.#options = options;
    this.#timer = new EarliestTimer(options.runtime, (now) => this.#expire(now));
  }

  get size(): number {
    return this.#pending.size;
  }

  open(timeoutMs: number): { readonly number: number; readonly response: Promise<Uint8Array> } {
    this.#last = (this.#last % NUMBER_MAX) + 1;
    const number = this.#last;
    // With many requests pending, the copies would cost more than they save.
    if (number % RENEWED_EVERY === 0 && this.size <= 4 * RENEWED_EVERY)
      this.#pending = new Map(this.#pending);
    const deadline = this.#options.runtime.now() + timeoutMs;
    const response = new Promise<Uint8Array>((resolve, reject) => {
      this.#pending.set(number, { resolve, reject, timeoutMs, deadline, parts: undefined });
    });
    this.#timer.setFor(deadline);
    return { number, response };
  }

  /** Adds a part of a response that is too large for one frame. */
  addPart(number: number, body: Uint8Array): void {
    const pending = this.#pending.get(number);
    if (pending === undefined) return;
    pending.parts ??= new ByteQueue();
    pending.parts.push(body);
    pending.deadline = this.#options.runtime.now() + pending.timeoutMs;
  }

  /** Discards the parts of a response, and starts its timeout again. */
  restart(number: number): void {
    const pending = this.#pending.get(number);
    if (pending === undefined) return;
    pending.parts = undefined;
    pending.deadline = this.#options.runtime.now() + pending.timeoutMs;
  }

  /** @param body the response, or its last part */
  resolve(number: number, body: Uint8Array): void {
    const pending = this.#remove(number);
    const parts = pending?.parts;
    parts?.push(body);
    pending?.resolve(parts?.take(parts.length) ?? body);
  }

  reject(number: number, error: unknown): void {
    this.#remove(number)?.reject(error);
  }

  rejectAll(error: TransportError): void {
    this.#timer.clear();
    for (const number of this.#pending.keys()) this.reject(number, error);
  }

  #remove(number: number): Pending | undefined {
    const pending = this.#pending.get(number);
    this.#pending.delete(number);
    return pending;
  }

  /** Rejects requests that have timed out. @returns the next deadline */
  #expire(now: number): number {
    const { onTimeout, remote } = this.#options;
    let next = Number.POSITIVE_INFINITY;
    for (const [number, { deadline, timeoutMs }] of this.#pending) {
      if (deadline > now) {
        next = Math.min(next, deadline);
        continue;
      }
      const message = `${remote} did not answer within ${timeoutMs} ms`;
      this.reject(number, new TransportError("KHONSU_PEER_TIMEOUT", message));
      onTimeout?.(number);
    }
    return next;
  }
}
