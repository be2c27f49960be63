/**
 * The subscriptions of one WebSocket. They belong to the caller who has made them, and end with that caller's
 * token unless it is renewed.
 */
import { CallError, type Caller } from "@khonsu/app";
import {
  errorReply,
  OTHER_USER,
  PART_SEPARATOR,
  type QuerySource,
  Subscription,
  Subscriptions,
  UNAVAILABLE,
  type WatchRequest,
} from "@khonsu/app/internal";
import { systemRuntime } from "@khonsu/core";
import type { CallerLimits } from "./caller-limits.ts";
import { type Identity, unknownToken } from "./callers.ts";

export interface SubscriptionOptions {
  readonly limits: CallerLimits;
  /** The version of the app that serves; undefined until one does. */
  readonly source: () => QuerySource | undefined;
  /** Calls `listener` after each reload, until the returned function is called. */
  readonly onReload: (listener: () => void) => () => void;
}

export interface ItemSink {
  send(item: string): void;
  /** A promise while too much is unsent. */
  ready(): Promise<void> | undefined;
}

/** A subscription keeps its arguments, so it counts once more for each this many characters of them. */
const ARGUMENTS_PER_COUNT = 4096;
const EXPIRED = errorReply(unknownToken());

export class SocketSubscriptions {
  readonly #options: SubscriptionOptions;
  readonly #sink: ItemSink;
  readonly #all = new Subscriptions<string>(systemRuntime);
  /** Each subscription's share of its caller's limit. */
  readonly #shares = new Map<string, Disposable | undefined>();
  readonly #forgetReloads: () => void;
  #owner: Identity | undefined = undefined;

  constructor(options: SubscriptionOptions, sink: ItemSink) {
    this.#options = options;
    this.#sink = sink;
    this.#forgetReloads = options.onReload(() => this.#restart());
  }

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  /** @throws CallError `KHONSU_OVERLOADED`, `KHONSU_UNAVAILABLE` */
  add(number: string, request: WatchRequest): void {
    const { limits } = this.#options;
    const { account, caller } = this.#owner!;
    const source = this.#options.source();
    if (source === undefined) throw new CallError("KHONSU_UNAVAILABLE", "The app is starting");
    this.remove(number);
    const count = request.parts.reduce(
      (sum, args) => sum + 1 + Math.floor(args.length / ARGUMENTS_PER_COUNT),
      0,
    );
    this.#shares.set(number, account === undefined ? undefined : limits.subscribe(account, count));
    const subscription: Subscription = new Subscription(source, caller, request, {
      onReplies: (replies) => {
        if (this.checkOwner()) this.#sink.send(`value ${number} ${replies.join(PART_SEPARATOR)}`);
      },
      onEnd: (reply) => {
        this.remove(number);
        this.#sink.send(`end ${number} ${reply}`);
      },
      // Another node may still reach the data.
      onConnectionChange: (connected) => connected || subscription.end(UNAVAILABLE),
      ready: () => this.#sink.ready(),
    });
    this.#all.set(number, subscription);
    subscription.start();
  }

  remove(number: string): void {
    this.#all.get(number)?.stop();
    this.#all.delete(number);
    this.#shares.get(number)?.[Symbol.dispose]();
    this.#shares.delete(number);
  }

  catchUp(): Promise<void> {
    return this.#all.catchUp();
  }

  /** Called with each token that the node accepts. The queries run again if its claims are different. */
  setOwner(identity: Identity): void {
    const [before, after] = [(this.#owner ?? identity).caller, identity.caller];
    this.#owner = identity;
    if (subjectOf(before) !== subjectOf(after)) this.#endAll(OTHER_USER);
    else if (!this.isEmpty && lastingClaimsOf(before) !== lastingClaimsOf(after)) this.#restart();
  }

  /** Ends the subscriptions unless their token is still valid, and returns whether it is. */
  checkOwner(): boolean {
    if (this.isEmpty || this.#owner!.isValid()) return true;
    this.#endAll(EXPIRED);
    return false;
  }

  close(): void {
    this.#forgetReloads();
    for (const number of this.#all.keys()) this.remove(number);
  }

  #restart(): void {
    for (const subscription of this.#all.values())
      subscription.start(this.#options.source(), this.#owner!.caller);
  }

  #endAll(reply: string): void {
    for (const subscription of this.#all.values()) subscription.end(reply);
  }
}

/** Without those that differ in every token. */
function lastingClaimsOf(caller: Caller): string {
  const { exp, iat, jti, nbf, ...others } = caller.kind === "user" ? caller.user.claims : {};
  return JSON.stringify(others);
}

function subjectOf(caller: Caller): string {
  return caller.kind === "user" ? `user ${caller.user.id}` : caller.kind;
}
