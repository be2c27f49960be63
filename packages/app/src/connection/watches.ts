/**
 * The subscriptions of a client. They are all on one link. If it ends, or its node cannot serve them, they
 * move to the next node. They also follow the client's calls, because a node holds back the reply to a
 * mutation only for the subscriptions on the same link.
 */
import type { Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { withinCatchUpTime } from "../live/subscriptions.ts";
import type { WatchListener, WatchRequest } from "../live/watch.ts";
import { errorCodeOf, refusal } from "../reply.ts";
import type { Link, LinkWatcher } from "./link.ts";
import { OTHER_USER } from "./protocol.ts";

export interface WatchesOptions {
  readonly addresses: readonly string[];
  readonly runtime: Runtime;
  /** Undefined if there can be no socket. */
  readonly linkTo: (address: string) => Link | undefined;
  readonly token: () => Promise<string | undefined>;
}

interface Watch {
  readonly request: WatchRequest;
  readonly listener: WatchListener;
  /** Whose subscription it is; undefined until it is first sent. */
  subject: string | undefined;
  /** The token with which it was last sent. */
  token?: string | undefined;
  /** Its number on the link; undefined while it is not on it. */
  number: number | undefined;
}

const PAUSE_MIN_MS = 50;
const PAUSE_MAX_MS = 3000;

export class Watches implements LinkWatcher {
  readonly #options: WatchesOptions;
  readonly #all = new Set<Watch>();
  readonly #byNumber = new Map<number, Watch>();
  /** Those that have been started or moved, and have had no reply since. */
  readonly #awaited = new Set<Watch>();
  #onSettled: (() => void)[] = [];
  #address: string;
  #link: Link | undefined = undefined;
  #isSending = false;
  #failureCount = 0;
  #cancelRetry: (() => void) | undefined = undefined;

  constructor(options: WatchesOptions) {
    this.#options = options;
    this.#address = options.addresses[0]!;
  }

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  /** Returns the function that stops the subscription. */
  add(request: WatchRequest, listener: WatchListener): () => void {
    const watch: Watch = { request, listener, subject: undefined, number: undefined };
    this.#all.add(watch);
    this.#awaited.add(watch);
    if (this.#cancelRetry === undefined) void this.#send();
    return () => this.#remove(watch);
  }

  /** Called with each reply. A promise if the subscriptions may not show the effects of its call yet. */
  follow(link: Link): Promise<void> | undefined {
    this.#address = link.address;
    if (this.isEmpty) return undefined;
    if (link !== this.#link) {
      this.#detach();
      // The address may have a newer link by now.
      this.#link = link;
      for (const watch of this.#all) this.#awaited.add(watch);
      void this.#send();
    }
    if (this.#awaited.size === 0) return undefined;
    const settled = new Promise<void>((resolve) => this.#onSettled.push(resolve));
    return withinCatchUpTime(settled, this.#options.runtime);
  }

  close(): void {
    for (const watch of this.#all) this.#remove(watch);
  }

  onReplies(number: number, replies: readonly string[]): void {
    const watch = this.#byNumber.get(number);
    if (watch === undefined) return;
    if (this.#byNumber.size === this.#all.size && this.#awaited.size <= 1) this.#failureCount = 0;
    watch.listener.onReplies(replies);
    this.#settle(watch);
  }

  onEnd(number: number, reply: string): void {
    const watch = this.#byNumber.get(number);
    if (watch === undefined) return;
    const code = errorCodeOf(reply);
    this.#byNumber.delete(number);
    watch.number = undefined;
    if (code === "KHONSU_UNAVAILABLE") this.onClose();
    else if (code === "KHONSU_UNAUTHENTICATED") void this.#renewOrEnd(watch, reply);
    else if (code === "KHONSU_OVERLOADED" || code === "KHONSU_TIMEOUT") {
      this.#retryLater();
      watch.listener.onEnd(reply);
      this.#settle(watch);
    } else this.#end(watch, reply);
  }

  onTick(): void {
    if (this.#cancelRetry === undefined) void this.#send();
  }

  onClose(refused?: string): void {
    const { addresses } = this.#options;
    this.#detach();
    if (this.isEmpty) return;
    this.#address = addresses[(addresses.indexOf(this.#address) + 1) % addresses.length]!;
    this.#interrupt(refused);
  }

  /** Renews the token, and puts the subscriptions on the link that are not on it. */
  async #send(): Promise<void> {
    if (this.#isSending || this.isEmpty) return;
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    this.#isSending = true;
    let token: string | undefined;
    try {
      token = await this.#options.token();
    } catch (error) {
      const reply = refusal("KHONSU_UNAUTHENTICATED", `Cannot get a token: ${messageOf(error)}`);
      for (const watch of this.#all) if (watch.subject === undefined) watch.listener.onEnd(reply);
      if (this.#byNumber.size < this.#all.size) this.#interrupt();
      return;
    } finally {
      this.#isSending = false;
    }
    if (this.isEmpty) return;
    if (this.#link === undefined || this.#link.isEnded) this.#link = this.#options.linkTo(this.#address);
    if (this.#link === undefined) this.onClose();
    else this.#attachTo(this.#link, token);
  }

  #attachTo(link: Link, token: string | undefined): void {
    const subject = subjectOf(token);
    link.watcher = this;
    link.renew(token);
    for (const watch of this.#all) {
      watch.subject ??= subject;
      if (watch.subject !== subject) this.#end(watch, OTHER_USER);
      else if (watch.number === undefined) {
        watch.token = token;
        watch.number = link.watch(watch.request, token);
        this.#byNumber.set(watch.number, watch);
      }
    }
  }

  /** The token may have expired between two ticks, as in a hidden page. Each one gets an attempt. */
  async #renewOrEnd(watch: Watch, reply: string): Promise<void> {
    this.#awaited.add(watch);
    const isRenewed = await this.#options.token().then(
      (token) => token !== watch.token,
      () => true,
    );
    if (isRenewed) this.#retryLater();
    else this.#end(watch, reply);
  }

  /** @param refused is shown as an error until an attempt succeeds, since a node may be reconfigured */
  #interrupt(refused?: string): void {
    this.#retryLater();
    for (const watch of this.#all) {
      if (watch.number !== undefined) continue;
      if (refused === undefined) watch.listener.onConnectionChange(false);
      else watch.listener.onEnd(refused);
      this.#settle(watch);
    }
  }

  #retryLater(): void {
    if (this.#cancelRetry !== undefined || this.isEmpty) return;
    const { addresses, runtime } = this.#options;
    const rounds = Math.floor(this.#failureCount++ / addresses.length);
    const pauseMs = Math.min(PAUSE_MAX_MS, PAUSE_MIN_MS * 2 ** rounds) * (0.5 + runtime.random() / 2);
    this.#cancelRetry = runtime.schedule(pauseMs, () => {
      this.#cancelRetry = undefined;
      void this.#send();
    });
  }

  #detach(): void {
    for (const [number, watch] of this.#byNumber) {
      this.#link!.unwatch(number);
      watch.number = undefined;
    }
    this.#byNumber.clear();
    if (this.#link !== undefined) this.#link.watcher = undefined;
    this.#link = undefined;
  }

  #end(watch: Watch, reply: string): void {
    if (!this.#all.has(watch)) return;
    this.#remove(watch);
    watch.listener.onEnd(reply);
  }

  #remove(watch: Watch): void {
    if (!this.#all.delete(watch)) return;
    if (watch.number !== undefined) {
      this.#link!.unwatch(watch.number);
      this.#byNumber.delete(watch.number);
    }
    this.#settle(watch);
    if (!this.isEmpty) return;
    this.#detach();
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
  }

  /** A list of pages replaces its subscription within one turn, so waiting calls are checked after that. */
  #settle(watch: Watch): void {
    if (!this.#awaited.delete(watch) || this.#onSettled.length === 0) return;
    void Promise.resolve().then(() => {
      if (this.#awaited.size === 0) for (const resolve of this.#onSettled.splice(0)) resolve();
    });
  }
}

/** Equal for the tokens of one user. The node verifies them, and all tokens of clients count as one. */
function subjectOf(token: string | undefined): string {
  if (token === undefined) return "";
  try {
    return `user ${JSON.parse(atob(token.split(".")[1]!.replaceAll("-", "+").replaceAll("_", "/"))).sub}`;
  } catch {
    return "client";
  }
}
