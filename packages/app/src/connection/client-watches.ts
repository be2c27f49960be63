/**
 * The subscriptions of a client. They are all on one link. If it ends, or its node can serve none of them,
 * they move to the next node. They also follow the client's calls, because a node holds back the reply to a
 * mutation only for the subscriptions on the same link.
 */

import type { Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { errorCodeOf, refusal } from "../reply.ts";
import { withinCatchUpTime } from "../watch/catch-up-time.ts";
import type { WatchHandle, WatchListener, WatchRequest } from "../watch/watch.ts";
import { type BackoffLimits, backoffMs } from "./backoff.ts";
import { HeldItems } from "./held-items.ts";
import type { Link, LinkWatcher } from "./link.ts";
import { OTHER_USER } from "./protocol.ts";
import { subjectOf, type Tokens } from "./tokens.ts";

export interface ClientWatchesOptions {
  readonly addresses: readonly string[];
  readonly runtime: Runtime;
  /** Undefined if there can be no socket. */
  readonly linkTo: (address: string) => Link | undefined;
  readonly tokens: Tokens;
}

interface Watch {
  request: WatchRequest;
  readonly listener: WatchListener;
  /** Whose results it has shown; undefined until it has had one. */
  subject: string | undefined;
  /** The token with which it was last sent. */
  token: string | undefined;
  /** Its number on the link; undefined while it is not on it. */
  number: number | undefined;
  /** What it waits for after an error, before it is sent again. */
  needs: "token" | "tick" | undefined;
  /** Whether the listener has results, rather than an error or nothing. */
  hasResults: boolean;
  /** Whether the node has said that it cannot keep the results current (AP-56). */
  isStale: boolean;
}

const BACKOFF: BackoffLimits = { minMs: 50, maxMs: 3000 };

export class ClientWatches implements LinkWatcher {
  link: Link | undefined = undefined;
  readonly #options: ClientWatchesOptions;
  readonly #all = new Set<Watch>();
  readonly #byNumber = new Map<number, Watch>();
  /** Those that have been started, moved or extended, and have had no reply since. */
  readonly #awaited = new Set<Watch>();
  readonly #held = new HeldItems();
  #onSettled: (() => void)[] = [];
  #address: string;
  #isSending = false;
  /** Whether a call has succeeded since the last tick. */
  #hasFollowed = false;
  #failureCount = 0;
  #cancelRetry: (() => void) | undefined = undefined;

  constructor(options: ClientWatchesOptions) {
    this.#options = options;
    this.#address = options.addresses[0]!;
  }

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  add(request: WatchRequest, listener: WatchListener): WatchHandle {
    const unsent = { subject: undefined, token: undefined, number: undefined, needs: undefined };
    const watch: Watch = { request, listener, hasResults: false, isStale: false, ...unsent };
    this.#all.add(watch);
    this.#awaited.add(watch);
    if (this.#cancelRetry === undefined) void this.#send();
    return {
      stop: () => this.#remove(watch),
      extend: (parts) => {
        watch.request = { ...request, parts };
        if (watch.number === undefined) return;
        this.#awaited.add(watch);
        this.link!.extend(watch.number, watch.request);
      },
    };
  }

  /**
   * Called with each reply, and the token that the node has accepted for it. A promise if the subscriptions
   * may not show the effects of the call yet.
   */
  follow(link: Link, token: string | undefined): Promise<void> | undefined {
    this.#address = link.address;
    this.#hasFollowed = true;
    if (this.isEmpty) return undefined;
    if (link !== this.link) {
      this.#detach();
      // The address may have a newer link by now.
      this.link = link;
    }
    if (this.#byNumber.size < this.#all.size) {
      const unsent = [...this.#all].filter((watch) => watch.number === undefined && mayStart(watch, token));
      // Those that a node has refused keep their pause.
      const due = unsent.filter(({ hasResults, needs }) => hasResults || needs === "token");
      for (const watch of due) this.#awaited.add(watch);
      if (due.length > 0 || link.watcher !== this) void this.#send();
    }
    if (this.#awaited.size === 0) return undefined;
    const settled = new Promise<void>((resolve) => this.#onSettled.push(resolve));
    return withinCatchUpTime(settled, this.#options.runtime);
  }

  close(): void {
    for (const watch of this.#all) this.#remove(watch);
  }

  onReplies(number: number, replies: readonly string[]): void {
    this.#held.add(number, () => {
      const watch = this.#byNumber.get(number);
      if (watch === undefined) return;
      if (this.#byNumber.size === this.#all.size && this.#awaited.size <= 1) this.#failureCount = 0;
      watch.subject ??= subjectOf(watch.token);
      watch.hasResults = true;
      watch.isStale = false;
      watch.listener.onReplies(replies);
      if (replies.length === watch.request.parts.length) this.#settle(watch);
    });
  }

  onEnd(number: number, reply: string): void {
    this.#held.add(number, () => {
      const watch = this.#byNumber.get(number);
      if (watch === undefined) return;
      this.#byNumber.delete(number);
      watch.number = undefined;
      this.#recover(watch, reply);
    });
  }

  onStale(number: number): void {
    this.#held.add(number, () => {
      const watch = this.#byNumber.get(number);
      if (watch === undefined) return;
      watch.isStale = true;
      watch.listener.onConnectionChange(false);
      this.#settle(watch);
    });
  }

  onTick(): void {
    this.#held.release();
    // Another node may still reach the data. If calls succeed here, the subscriptions would follow them back.
    const isCutOff = !this.#hasFollowed && this.#areAllStale;
    this.#hasFollowed = false;
    if (isCutOff) {
      this.link!.distrust();
      this.onClose();
    }
    for (const watch of this.#all) if (watch.needs === "tick") watch.needs = undefined;
    if (this.#cancelRetry === undefined) void this.#send();
  }

  onClose(refused?: string): void {
    const { addresses } = this.#options;
    this.#detach();
    if (this.isEmpty) return;
    this.#address = addresses[(addresses.indexOf(this.#address) + 1) % addresses.length]!;
    this.#interrupt(refused);
  }

  get #areAllStale(): boolean {
    return this.#byNumber.size > 0 && [...this.#byNumber.values()].every(({ isStale }) => isStale);
  }

  /** AP-21: decides when a subscription that a node has ended is sent again. */
  #recover(watch: Watch, reply: string): void {
    const code = errorCodeOf(reply);
    if (code === "KHONSU_UNAVAILABLE") this.onClose();
    else if (code === "KHONSU_UNAUTHENTICATED" && reply !== OTHER_USER)
      void this.#renewOrSuspend(watch, reply);
    else if (code === "KHONSU_OVERLOADED" || code === "KHONSU_TIMEOUT") {
      this.#retryLater();
      this.#show(watch, reply);
    } else {
      // Another version of the app may have the function, or accept what an earlier one has accepted.
      if (code === "KHONSU_FUNCTION_UNKNOWN" || reply === OTHER_USER || watch.subject !== undefined)
        watch.needs = "tick";
      else this.#remove(watch);
      this.#show(watch, reply);
    }
  }

  /** Renews the token, and puts the subscriptions on the link that are not on it. */
  async #send(): Promise<void> {
    if (this.#isSending || this.isEmpty) return;
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    this.#isSending = true;
    let token: string | undefined;
    try {
      token = await this.#options.tokens.get();
    } catch (error) {
      const reply = refusal("KHONSU_UNAUTHENTICATED", `Cannot get a token: ${messageOf(error)}`);
      for (const watch of this.#all)
        if (watch.subject === undefined && watch.number === undefined) watch.listener.onEnd(reply);
      if (this.#byNumber.size < this.#all.size) this.#interrupt();
      return;
    } finally {
      this.#isSending = false;
    }
    if (this.isEmpty) return;
    if (this.link === undefined || this.link.isEnded) this.link = this.#options.linkTo(this.#address);
    if (this.link === undefined) this.onClose();
    else this.#attachTo(this.link, token);
  }

  #attachTo(link: Link, token: string | undefined): void {
    const subject = subjectOf(token);
    link.watcher = this;
    link.renew(token);
    for (const watch of this.#all) {
      // AP-22: it continues if its own user returns.
      if ((watch.subject ?? subject) !== subject) {
        this.#takeOff(watch);
        this.#show(watch, OTHER_USER);
      } else if (watch.number === undefined && mayStart(watch, token)) {
        watch.needs = undefined;
        watch.isStale = false;
        watch.token = token;
        watch.number = link.watch(watch.request, token);
        this.#byNumber.set(watch.number, watch);
        if (watch.hasResults) this.#held.await(watch.number);
      } else if (watch.number === undefined) this.#settle(watch);
    }
  }

  /** The token may have expired between two ticks, as in a hidden page. Each one gets an attempt. */
  async #renewOrSuspend(watch: Watch, reply: string): Promise<void> {
    const { tokens } = this.#options;
    if (tokens.isRenewable) {
      watch.needs = "token";
      this.#awaited.add(watch);
      const token = await Promise.resolve(tokens.get()).catch(() => watch.token);
      if (!this.#all.has(watch) || watch.needs !== "token") return;
      if (token !== watch.token) return this.#retryLater();
    } else this.#remove(watch);
    this.#show(watch, reply);
  }

  /** @param refused is shown as an error until an attempt succeeds, since a node may be reconfigured */
  #interrupt(refused?: string): void {
    this.#retryLater();
    for (const watch of this.#all) {
      if (watch.number !== undefined) continue;
      if (refused !== undefined) this.#show(watch, refused);
      else if (watch.hasResults || watch.needs === undefined) watch.listener.onConnectionChange(false);
      this.#settle(watch);
    }
  }

  #retryLater(): void {
    if (this.#cancelRetry !== undefined || this.isEmpty) return;
    const pauseMs = backoffMs(this.#options, this.#failureCount++, BACKOFF);
    this.#cancelRetry = this.#options.runtime.schedule(pauseMs, () => {
      this.#cancelRetry = undefined;
      void this.#send();
    });
  }

  #show(watch: Watch, errorReply: string): void {
    watch.hasResults = false;
    watch.listener.onEnd(errorReply);
    this.#settle(watch);
  }

  #detach(): void {
    this.#held.discard();
    for (const watch of this.#byNumber.values()) this.#takeOff(watch);
    if (this.link !== undefined) this.link.watcher = undefined;
    this.link = undefined;
  }

  #takeOff(watch: Watch): void {
    const { number } = watch;
    if (number === undefined) return;
    watch.number = undefined;
    this.link!.unwatch(number);
    this.#byNumber.delete(number);
    this.#held.add(number, () => {});
  }

  #remove(watch: Watch): void {
    if (!this.#all.delete(watch)) return;
    this.#takeOff(watch);
    this.#settle(watch);
    if (!this.isEmpty) return;
    this.#detach();
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
  }

  /** A listener may start or extend a subscription, so waiting calls are checked after the turn. */
  #settle(watch: Watch): void {
    if (!this.#awaited.delete(watch) || this.#onSettled.length === 0) return;
    void Promise.resolve().then(() => {
      if (this.#awaited.size === 0) for (const resolve of this.#onSettled.splice(0)) resolve();
    });
  }
}

function mayStart({ needs, token: refused }: Watch, token: string | undefined): boolean {
  return needs === undefined || (needs === "token" && token !== refused);
}
