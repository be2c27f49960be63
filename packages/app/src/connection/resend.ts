/**
 * AP-10, AP-24: sends the calls of one client until each has a final reply. All attempts of a call have the
 * same id, so it is applied at most once. The calls travel on one connection at a time, and each connection
 * gets the open ones in the order in which they were made.
 */

import type { Runtime } from "@khonsu/core";
import { newCallId } from "../call-id.ts";
import { type Connection, OpenCall } from "../open-call.ts";
import { errorCodeOf, isRefusal, mayBeResent, OUT_OF_ORDER, refusal } from "../reply.ts";
import { type BackoffLimits, backoffMs } from "./backoff.ts";
import type { Tokens } from "./tokens.ts";

export interface ResenderOptions {
  readonly addresses: readonly string[];
  readonly timeoutMs: number;
  readonly runtime: Runtime;
  readonly wallClock: () => number;
}

/** Longer than a node's default timeout, so that an attempt is abandoned only if its node is silent. */
const ATTEMPT_MS = 12_000;
export const CLOSED = refusal("KHONSU_UNAVAILABLE", "The client is closed");
const NOT_SENT = refusal("KHONSU_TIMEOUT", "The call could not be sent within its timeout");
/** A token function that makes a new token each time must not hide that all of them are refused. */
const RENEWALS_MAX = 2;
const BACKOFF: BackoffLimits = { minMs: 20, maxMs: 1000 };

export class Resender {
  readonly #options: ResenderOptions;
  readonly #connect: (address: string) => Connection;
  readonly #tokens: Tokens | undefined;
  /** Oldest first, which is also the order of their deadlines. */
  readonly #open = new Set<OpenCall>();
  /** The open calls that wait for `#connection`, from `#nextUnsent` on. */
  #unsent: OpenCall[] = [];
  #nextUnsent = 0;
  #addressIndex = 0;
  #connection: Connection | undefined = undefined;
  /** The attempts on `#connection` that have no reply, and how many there may be since an overload. */
  #sentCount = 0;
  #sentMax = Number.POSITIVE_INFINITY;
  /** "interrupted": the connection has to be resumed before the next attempt. */
  #state: "sending" | "interrupted" | "resuming" = "sending";
  #cancelPause: (() => void) | undefined = undefined;
  #cancelDeadline: (() => void) | undefined = undefined;
  /** The interruptions since the last final reply. */
  #failureCount = 0;
  /** What a call ends with if it never gets its turn. */
  #obstacle = NOT_SENT;
  /** The nodes' time minus this machine's, in milliseconds, once a node has refused an id. */
  #clockOffsetMs = 0;
  #isClosed = false;

  /** @param connect returns the same connection for as long as it is usable */
  constructor(options: ResenderOptions, connect: (address: string) => Connection, tokens?: Tokens) {
    this.#options = options;
    this.#connect = connect;
    this.#tokens = tokens;
  }

  /** No further attempt is sent. */
  close(): void {
    this.#isClosed = true;
    for (const call of this.#open) if (call.attemptCount === 0) this.#giveUp(call, CLOSED);
  }

  call(name: string, args: string | undefined): OpenCall {
    const { runtime, timeoutMs } = this.#options;
    const call = new OpenCall(name, args, runtime.now() + timeoutMs);
    if (this.#isClosed) call.giveUp(CLOSED);
    else {
      this.#open.add(call);
      this.#unsent.push(call);
      this.#fetchToken(call, undefined);
      this.#send();
    }
    return call;
  }

  /** @param refused the reply to the call's token, if it has had one */
  #fetchToken(call: OpenCall, refused: string | undefined): void {
    const token = this.#tokens?.get();
    call.hasToken = typeof token !== "object";
    if (typeof token !== "object") {
      call.token = token;
      return;
    }
    const onToken = (given: string | undefined): void => {
      // AP-10: an outcome belongs to a user, so all attempts are made as the same one.
      if (refused !== undefined && !this.#tokens!.renews(call.token, given)) this.#giveUp(call, refused);
      else if (!call.isEnded) [call.token, call.hasToken] = [given, true];
    };
    const onError = (error: unknown): void => {
      if (refused === undefined) call.fail(error);
      this.#giveUp(call, refused ?? NOT_SENT);
    };
    void token.then(onToken, onError).then(() => this.#send());
  }

  #send(): void {
    while (this.#cancelPause === undefined && this.#state !== "resuming" && this.#open.size > 0) {
      const call = this.#unsent[this.#nextUnsent];
      if (this.#state === "sending" && call?.isEnded) this.#nextUnsent++;
      else if (this.#state === "sending" && (!call?.hasToken || this.#sentCount >= this.#sentMax)) break;
      else if (this.#isClosed) return;
      else this.#step(call);
    }
    if (this.#nextUnsent > 0 && this.#nextUnsent === this.#unsent.length) this.#restartWith([]);
    if (this.#unsent.length > 0) this.#watchDeadlines();
  }

  /** Sends the next call, or else prepares the connection for it. */
  #step(next: OpenCall | undefined): void {
    const address = this.#options.addresses[this.#addressIndex]!;
    const connection = this.#connect(address);
    if (connection !== this.#connection) {
      this.#connection = connection;
      this.#sentCount = 0;
      for (const call of this.#open) call.sentOn = undefined;
      this.#resume();
    } else if (this.#state === "interrupted") {
      this.#state = "resuming";
      connection.resume(() => {
        this.#resume();
        this.#send();
      });
    } else {
      this.#nextUnsent++;
      this.#attempt(next!, connection, address);
    }
  }

  #resume(): void {
    this.#state = "sending";
    this.#restartWith([...this.#open].filter(({ sentOn }) => sentOn === undefined));
    // However many calls are still open, one more may find room now.
    this.#sentMax = Math.max(this.#sentMax, this.#sentCount + 1);
  }

  #restartWith(unsent: OpenCall[]): void {
    this.#unsent = unsent;
    this.#nextUnsent = 0;
  }

  #attempt(call: OpenCall, connection: Connection, address: string): void {
    const { runtime, wallClock } = this.#options;
    // Unless an attempt may have been applied, a call takes a new id when the clock has been corrected.
    if (call.clockOffsetMs !== this.#clockOffsetMs && (call.id === "" || !call.mayBeApplied)) {
      call.clockOffsetMs = this.#clockOffsetMs;
      call.id = newCallId(wallClock() + this.#clockOffsetMs);
    }
    const { args, id, name, token } = call;
    const timeoutMs = Math.ceil(Math.max(1, Math.min(ATTEMPT_MS, call.deadline - runtime.now())));
    const number = ++call.lastAttempt;
    call.sentOn = connection;
    call.attemptCount++;
    this.#sentCount++;
    connection.send({ address, name, args, id, token, timeoutMs, call }, (reply, doubt) => {
      const isLatest = call.sentOn !== undefined && call.lastAttempt === number;
      const code = errorCodeOf(reply);
      call.attemptCount--;
      call.doubt = doubt ?? call.doubt ?? (code === "KHONSU_IN_DOUBT" ? { cause: undefined } : undefined);
      if (isLatest) this.#sentCount--;
      if (isRefusal(code) || code === "KHONSU_IN_DOUBT") this.#onFailure(call, reply, code!, isLatest);
      else this.#onOutcome(call, reply, connection);
      if (isLatest) call.sentOn = undefined;
      this.#send();
    });
  }

  #onOutcome(call: OpenCall, reply: string, connection: Connection): void {
    this.#failureCount = 0;
    this.#obstacle = NOT_SENT;
    this.#sentMax += 1 / this.#sentMax;
    call.finish(reply, connection);
    this.#remove(call);
  }

  /** @param isLatest false if the call has moved to another connection since the attempt */
  #onFailure(call: OpenCall, reply: string, code: string, isLatest: boolean): void {
    if (reply !== OUT_OF_ORDER) call.lastReply = reply;
    const isResent = !call.isEnded && (!isLatest || this.#prepareResend(call, reply, code));
    if (isLatest && mayBeResent(code) && this.#state === "sending") this.#state = "interrupted";
    if (isLatest && isResent && this.#cancelPause === undefined) this.#pauseAfter(call, reply, code);
    const isLate = this.#isClosed || call.deadline <= this.#options.runtime.now();
    if (!isResent || (isLate && call.attemptCount === 0))
      this.#giveUp(call, this.#isClosed ? CLOSED : (call.lastReply ?? this.#obstacle));
    else this.#watchDeadlines();
  }

  /** Returns whether another attempt may have another reply. */
  #prepareResend(call: OpenCall, reply: string, code: string): boolean {
    switch (code) {
      case "KHONSU_FUNCTION_UNKNOWN":
        // During a rollout only some nodes have a new function.
        return ++call.unknownCount < this.#options.addresses.length;
      case "KHONSU_OUTCOME_EXPIRED":
        if (call.mayBeApplied) return false;
        this.#clockOffsetMs = JSON.parse(reply).error.data.now - this.#options.wallClock();
        call.clockOffsetMs = undefined;
        return true;
      case "KHONSU_UNAUTHENTICATED":
        if (++call.refusedCount > RENEWALS_MAX || this.#tokens?.mayRenew(call.token) !== true) return false;
        this.#fetchToken(call, reply);
        return true;
      default:
        return mayBeResent(code);
    }
  }

  /** The first failure on a connection decides where and when the calls continue. */
  #pauseAfter(call: OpenCall, reply: string, code: string): void {
    const { addresses, runtime } = this.#options;
    if (code === "KHONSU_UNAUTHENTICATED" || reply === OUT_OF_ORDER) return;
    if (code === "KHONSU_OVERLOADED") this.#sentMax = Math.max(1, this.#sentBefore(call));
    else this.#addressIndex = (this.#addressIndex + 1) % addresses.length;
    if (code === "KHONSU_OVERLOADED" || code === "KHONSU_UNAVAILABLE") this.#obstacle = reply;
    const pauseMs = backoffMs(this.#options, this.#failureCount++, BACKOFF);
    this.#cancelPause = runtime.schedule(pauseMs, () => {
      this.#cancelPause = undefined;
      this.#send();
    });
  }

  /** The node had room for these. */
  #sentBefore(call: OpenCall): number {
    let count = 0;
    for (const other of this.#open) {
      if (other === call) break;
      if (other.sentOn !== undefined) count++;
    }
    return count;
  }

  /** An attempt has its own timeout, so this is for the calls that wait. One timer serves them all. */
  #watchDeadlines(): void {
    if (this.#cancelDeadline !== undefined) return;
    const { runtime } = this.#options;
    const now = runtime.now();
    for (const call of this.#open) {
      if (call.deadline > now) {
        this.#cancelDeadline = runtime.schedule(Math.ceil(call.deadline - now), () => {
          this.#cancelDeadline = undefined;
          this.#watchDeadlines();
          this.#send();
        });
        return;
      }
      if (call.attemptCount === 0)
        this.#giveUp(call, call.lastReply ?? (call.hasToken ? this.#obstacle : NOT_SENT));
    }
  }

  #giveUp(call: OpenCall, reply: string): void {
    call.giveUp(reply);
    this.#remove(call);
  }

  #remove(call: OpenCall): void {
    if (!this.#open.delete(call) || this.#open.size > 0) return;
    // A timer would keep the process alive.
    this.#cancelDeadline?.();
    this.#cancelPause?.();
    this.#cancelDeadline = this.#cancelPause = undefined;
    this.#sentMax = Number.POSITIVE_INFINITY;
    this.#obstacle = NOT_SENT;
    this.#restartWith([]);
  }
}
