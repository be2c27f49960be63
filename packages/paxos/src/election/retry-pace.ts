/**
 * How long to wait for a response before resending. Large messages take longer. If they were resent as early
 * as small ones, the copies would fill the links faster than members can respond.
 */

import type { Context } from "../context.ts";
import type { ReplicaId } from "../replica-id.ts";

/** A member that receives less than this in `retryTicks` is not keeping up, and may have lost the message. */
const STEADY_BYTES = 2 ** 18;
/** No message waits longer than this many times `retryTicks`. */
const FACTOR_MAX = 32;

/** Tracks the responses in flight, so that a repeated request does not cause a large one to be sent twice. */
export class LargeResponses {
  private readonly context: Context;
  private readonly sent = new Map<ReplicaId, { readonly request: string; readonly until: number }>();

  constructor(context: Context) {
    this.context = context;
  }

  isInFlight(to: ReplicaId, request: string): boolean {
    const response = this.sent.get(to);
    return response?.request === request && this.context.now < response.until;
  }

  /** @param bytes the size of the commands in the response */
  note(to: ReplicaId, request: string, bytes: number): void {
    const { now, options } = this.context;
    // The other replica retries after `retryTicks`.
    const until = now + timeoutFor(bytes, options.retryTicks) - options.retryTicks;
    if (until > now) this.sent.set(to, { request, until });
    else this.sent.delete(to);
  }
}

/** @param bytes the size of the unacknowledged commands */
export function timeoutFor(bytes: number, retryTicks: number): number {
  return retryTicks * Math.min(1 + Math.floor(bytes / STEADY_BYTES), FACTOR_MAX);
}
