/**
 * The subscriptions of one WebSocket. They belong to the caller who has made them, and end with that caller's
 * token unless it is renewed.
 */
import { CallError, type Caller } from "@khonsu/app";
import {
  ClientSubscriptions,
  errorReply,
  OTHER_USER,
  PART_SEPARATOR,
  type QuerySource,
  UNAVAILABLE,
  type WatchListener,
  type WatchRequest,
} from "@khonsu/app/internal";
import { systemRuntime } from "@khonsu/core";
import type { CallerLimits } from "./caller-limits.ts";
import { type Identity, unknownToken } from "./callers.ts";
import type { Subscriber, SubscriptionLimits } from "./subscription-limits.ts";

export interface SubscriptionOptions {
  readonly limits: CallerLimits;
  /** The node's limit on unsent replies. It also bounds each socket, since clients have no other limits. */
  readonly unsentBytesMax: number;
  readonly subscriptionLimits: SubscriptionLimits;
  /** The version of the app that serves; undefined until one does. */
  readonly source: () => QuerySource | undefined;
  /** Calls `listener` after each reload, until the returned function is called. */
  readonly onReload: (listener: () => void) => () => void;
}

export interface ItemSink {
  send(item: string): void;
  /** A promise while too much is unsent. */
  ready(): Promise<void> | undefined;
  /** Called when `resultBytes` has changed. */
  onResult(): void;
}

/** A subscription keeps its arguments, so it counts once more for each this many characters of them. */
const ARGUMENTS_PER_COUNT = 4096;
const EXPIRED = errorReply(unknownToken());

export class SocketSubscriptions implements Subscriber {
  heardAt = systemRuntime.now();
  /** The size of the latest results of all subscriptions. */
  resultBytes = 0;
  readonly #options: SubscriptionOptions;
  readonly #sink: ItemSink;
  readonly #all: ClientSubscriptions<string>;
  /** Each subscription's share of its caller's limit. */
  readonly #shares = new Map<string, Disposable | undefined>();
  /** The size of each latest result, and the account for which it counts. */
  readonly #results = new Map<string, { readonly account: string | undefined; bytes: number }>();
  readonly #forgetReloads: () => void;
  /** The items of the round that is being sent. */
  #round: string[] | undefined = undefined;
  #owner: Identity | undefined = undefined;

  constructor(options: SubscriptionOptions, sink: ItemSink) {
    this.#options = options;
    this.#sink = sink;
    this.#all = new ClientSubscriptions(systemRuntime, {
      ready: () => sink.ready(),
      together: (send) => this.#sendTogether(send),
    });
    this.#forgetReloads = options.onReload(() => this.#restart());
  }

  get mutations(): ClientSubscriptions<string>["mutations"] {
    return this.#all.mutations;
  }

  /**
   * A request with the number and name of an open subscription replaces its parts. After an error, the caller
   * has to remove the number.
   * @throws CallError `KHONSU_OVERLOADED`, `KHONSU_UNAVAILABLE`
   */
  add(number: string, request: WatchRequest): void {
    const { account, caller } = this.#owner!;
    const source = this.#options.source();
    if (source === undefined) throw new CallError("KHONSU_UNAVAILABLE", "The app is starting");
    const count = request.parts.reduce(
      (sum, args) => sum + 1 + Math.floor(args.length / ARGUMENTS_PER_COUNT),
      0,
    );
    this.#shares.get(number)?.[Symbol.dispose]();
    this.#shares.set(number, undefined);
    if (account !== undefined)
      this.#shares.set(number, this.#options.subscriptionLimits.take(account, count, this));
    const open = this.#all.get(number);
    if (open?.name === request.name) open.retarget({ request });
    else {
      this.#all.remove(number);
      this.#resize(number, 0);
      this.#results.set(number, { account, bytes: 0 });
      this.#all.add(number, { source, caller, request }, this.#listenerOf(number));
    }
  }

  remove(number: string): void {
    this.#all.remove(number);
    this.#resize(number, 0);
    this.#results.delete(number);
    this.#shares.get(number)?.[Symbol.dispose]();
    this.#shares.delete(number);
  }

  /** An item that is sent during a round travels with it. */
  readonly send = (item: string): void => {
    if (this.#round === undefined) this.#sink.send(item);
    else this.#round.push(item);
  };

  giveWay(): void {
    this.#endAll(UNAVAILABLE);
  }

  /** Called with each token that the node accepts. The queries run again if its claims are different. */
  setOwner(identity: Identity): void {
    const [before, after] = [(this.#owner ?? identity).caller, identity.caller];
    this.#owner = identity;
    if (subjectOf(before) !== subjectOf(after)) this.#endAll(OTHER_USER);
    else if (!this.#all.isEmpty && lastingClaimsOf(before) !== lastingClaimsOf(after)) this.#restart();
  }

  /** Ends the subscriptions unless their token is still valid, and returns whether it is. */
  checkOwner(): boolean {
    if (this.#all.isEmpty || this.#owner!.isValid()) return true;
    this.#endAll(EXPIRED);
    return false;
  }

  close(): void {
    this.#forgetReloads();
    for (const number of this.#shares.keys()) this.remove(number);
  }

  #listenerOf(number: string): WatchListener {
    return {
      takesAbbreviations: true,
      onReplies: (replies) => {
        if (this.checkOwner()) this.send(`value ${number} ${replies.join(PART_SEPARATOR)}`);
      },
      admitResult: (length) => {
        try {
          this.#resize(number, length);
        } catch (error) {
          if (error instanceof CallError) return errorReply(error);
          throw error;
        }
        this.#sink.onResult();
        return undefined;
      },
      onEnd: (reply) => {
        this.remove(number);
        this.send(`end ${number} ${reply}`);
      },
      onConnectionChange: (connected) => {
        if (!connected) this.send(`stale ${number}`);
      },
    };
  }

  /** @throws CallError `KHONSU_OVERLOADED` */
  #resize(number: string, bytes: number): void {
    const result = this.#results.get(number);
    if (result === undefined) return;
    if (this.resultBytes + bytes - result.bytes > this.#options.unsentBytesMax)
      throw new CallError(
        "KHONSU_OVERLOADED",
        "Cannot subscribe: the results of this connection take too much memory",
      );
    if (result.account !== undefined)
      this.#options.limits.resizeResults(result.account, bytes - result.bytes);
    this.resultBytes += bytes - result.bytes;
    result.bytes = bytes;
  }

  /** AP-25: one item of several lines is never divided among messages. */
  #sendTogether(send: () => void): void {
    const items: string[] = [];
    this.#round = items;
    send();
    this.#round = undefined;
    // The results come before the replies that they include.
    const isReply = (item: string) => item.startsWith("reply ");
    if (items.length > 0)
      this.#sink.send([...items.filter((item) => !isReply(item)), ...items.filter(isReply)].join("\n"));
  }

  #restart(): void {
    for (const subscription of this.#all.values())
      subscription.retarget({ source: this.#options.source()!, caller: this.#owner!.caller });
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
