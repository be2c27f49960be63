/**
 * AP-10: sends a call until it has a final reply. All attempts have the same id, so the call is applied at
 * most once, whichever nodes they reach.
 */
import type { Runtime } from "@khonsu/core";
import { newCallId } from "./call-id.ts";
import { CallError } from "./errors.ts";
import { errorCodeOf, isRefusal, isReply, refusal } from "./reply.ts";

/** The request header that carries a call's id. */
export const CALL_ID_HEADER = "khonsu-call-id";

export interface Attempt {
  readonly address: string;
  readonly name: string;
  readonly args: string | undefined;
  readonly id: string;
  readonly timeoutMs: number;
}

interface HttpResponse {
  readonly status: number;
  readonly text: string;
}

/** Sends one attempt. Resolves with its reply, or with a response that may also be that of a proxy. */
export type Send = (attempt: Attempt) => Promise<string | HttpResponse>;

export interface ResenderOptions {
  readonly addresses: readonly string[];
  readonly timeoutMs: number;
  readonly runtime: Runtime;
  readonly wallClock: () => number;
}

/** Longer than a node's default timeout, so that an attempt is abandoned only if its node is silent. */
const ATTEMPT_MS = 12_000;
export const CLOSED = refusal("KHONSU_UNAVAILABLE", "The client is closed");
const PAUSE_MIN_MS = 20;
const PAUSE_MAX_MS = 1000;

export class Resender {
  readonly #options: ResenderOptions;
  /** The position of the address that has responded last. */
  #preferred = 0;
  /** The nodes' time minus this machine's, in milliseconds, once a node has refused an id. */
  #clockOffsetMs = 0;
  #isClosed = false;

  constructor(options: ResenderOptions) {
    this.#options = options;
  }

  /** No further attempt is sent. */
  close(): void {
    this.#isClosed = true;
  }

  /**
   * @returns the final reply
   * @throws CallError `KHONSU_IN_DOUBT`, whose cause is the last failure
   */
  async call(name: string, args: string | undefined, send: Send): Promise<string> {
    const { addresses, runtime, timeoutMs, wallClock } = this.#options;
    const deadline = runtime.now() + timeoutMs;
    const first = this.#preferred;
    let id = newCallId(wallClock() + this.#clockOffsetMs);
    let doubt: { readonly cause: unknown } | undefined;
    for (let count = 0; ; count++) {
      if (this.#isClosed) return unlessInDoubt(name, CLOSED, doubt);
      const position = (first + count) % addresses.length;
      const attemptMs = Math.ceil(Math.max(1, Math.min(ATTEMPT_MS, deadline - runtime.now())));
      const attempt = { address: addresses[position]!, name, args, id, timeoutMs: attemptMs };
      let reply: string;
      try {
        const response = await send(attempt);
        reply = typeof response === "string" ? response : replyIn(response, attempt);
      } catch (cause) {
        if (!isRefused(cause)) doubt = { cause };
        const what = isRefused(cause) ? "Cannot connect to" : "No reply from";
        reply = refusal("KHONSU_UNAVAILABLE", `${what} ${attempt.address}`);
      }
      const code = errorCodeOf(reply);
      if (code === "KHONSU_IN_DOUBT") doubt ??= { cause: undefined };
      else if (!isRefusal(code)) {
        this.#preferred = position;
        return reply;
      } else if (code === "KHONSU_OUTCOME_EXPIRED" && doubt === undefined) {
        // No attempt has been applied, so the call may take a new id by the node's clock.
        this.#clockOffsetMs = JSON.parse(reply).error.data.now - wallClock();
        id = newCallId(wallClock() + this.#clockOffsetMs);
      } else {
        const mayChange =
          code === "KHONSU_UNAVAILABLE" ||
          (code === "KHONSU_OVERLOADED" && doubt !== undefined) ||
          // During a rollout only some nodes have a new function.
          (code === "KHONSU_FUNCTION_UNKNOWN" && count + 1 < addresses.length);
        if (!mayChange) return unlessInDoubt(name, reply, doubt);
      }
      const rounds = Math.floor(count / addresses.length);
      const pauseMs = Math.min(PAUSE_MAX_MS, PAUSE_MIN_MS * 2 ** rounds) * (0.5 + runtime.random() / 2);
      if (runtime.now() + pauseMs >= deadline) return unlessInDoubt(name, reply, doubt);
      await new Promise<void>((resolve) => runtime.schedule(pauseMs, resolve));
    }
  }
}

function replyIn({ status, text }: HttpResponse, attempt: Attempt): string {
  // A node without an app has no such route, and its listener refuses unknown hosts and origins.
  if (!isReply(text) && status === 404)
    return refusal("KHONSU_FUNCTION_UNKNOWN", `${attempt.address} runs no app`);
  if (!isReply(text) && status === 403) return refusal("KHONSU_PERMISSION_DENIED", text.slice(0, 500));
  if (!isReply(text))
    throw new Error(`${attempt.address} has not sent a reply of Khonsu: ${text.slice(0, 200)}`);
  // This throws if the reply is truncated.
  JSON.parse(text);
  return text;
}

/** Whether the request cannot have reached a node. */
function isRefused(error: unknown): boolean {
  const { code, cause } = (error ?? {}) as { code?: unknown; cause?: unknown };
  return code === "ECONNREFUSED" || code === "ENOTFOUND" || (cause !== undefined && isRefused(cause));
}

function unlessInDoubt(name: string, reply: string, doubt: { readonly cause: unknown } | undefined): string {
  if (doubt === undefined) return reply;
  const message = `The call of ${name} may have been applied. The last attempt ended with ${errorCodeOf(reply)}`;
  throw new CallError("KHONSU_IN_DOUBT", message, undefined, doubt.cause);
}
