/** The object through which a program calls an app. Its type is derived from the app's, as a whole. */
import type { Page } from "@khonsu/core";
import { toJson } from "./json.ts";
import { resultOf } from "./reply.ts";
import { startWithCodec, WaitingCalls } from "./waiting-for-arrow.ts";
import { type PagedRows, PageList, type PageRange, type PageSubscription } from "./watch/page-list.ts";
import { type QueryState, watchParts } from "./watch/query-state.ts";
import type { Watch } from "./watch/watch.ts";

/** The part of an app's type that callers need. */
export interface AppType {
  readonly functions: Readonly<
    Record<
      string,
      { readonly kind?: string; readonly types?: { readonly args: unknown; readonly result: unknown } }
    >
  >;
}

/** Calls a function. Rejects with an `AppError` or a `CallError`. */
export type Method<Args, Result> = (
  ...args: undefined extends Args ? [args?: Args] : [args: Args]
) => Promise<Result>;

export interface Subscribable<Args, Result> {
  /**
   * Calls `listener` with the result, and again whenever it differs, until the returned function is called.
   * When a mutation of the same client resolves, the listener already has its effects.
   *
   * @example
   * ```ts
   * const { query, define } = app({ tables: { orders: Order } });
   * const shop = define({ orderCount: query({ run: ({ tables }) => tables.orders.count() }) });
   * const api = connectApp<typeof shop>({ addresses: ["127.0.0.1:50052"], token: "eyJhbGciOi…" });
   * const stop = api.orderCount.subscribe(undefined, ({ data, error }) => console.log(data ?? error));
   * ```
   */
  subscribe(args: Args, listener: (state: QueryState<Result>) => void): () => void;
}

/** A query that takes the argument `page`, and returns a `Page`. */
export interface Pageable<Args, Row> {
  /** Like `subscribe`, for a list that grows by `pageSize` rows. It neither skips nor repeats a row. */
  subscribePages(
    args: Args,
    pageSize: number,
    listener: (state: QueryState<PagedRows<Row>>) => void,
  ): PageSubscription;
}

export type Query<Args, Result> = Method<Args, Result> &
  Subscribable<Args, Result> &
  ([Args, Result] extends [{ readonly page: PageRange }, Page<infer Row>]
    ? Pageable<Omit<Args, "page">, Row>
    : unknown);

/** One method for each query and mutation of the app `A`. */
export type Api<A extends AppType> = {
  readonly [N in keyof A["functions"]]: NonNullable<A["functions"][N]["types"]> extends {
    readonly args: infer Args;
    readonly result: infer Result;
  }
    ? A["functions"][N]["kind"] extends "query"
      ? Query<Args, Result>
      : A["functions"][N]["kind"] extends "action"
        ? never
        : Method<Args, Result>
    : never;
};

/** AP-26: whether the newest results of the client's subscriptions include a mutation. */
export type Effects = "absent" | "shown" | "unknown";

export interface ChannelCall {
  readonly reply: Promise<string>;
  readonly effects: Effects;
  /** The error behind `KHONSU_FUNCTION_FAILED`, if the function runs in this process. */
  readonly cause?: unknown;
}

/** The promise of a call has its `ChannelCall` under this key. `@khonsu/react` reads the effects. */
const CHANNEL_CALL = Symbol.for("khonsu.call");

/** The way from a caller to the app. */
export interface Channel {
  readonly call: (name: string, args: string | undefined) => ChannelCall;
  readonly watch: Watch;
}

/** `await` and `JSON.stringify` look for the first two on any object, and `connectApp` adds the third. */
const RESERVED_NAMES = ["then", "toJSON", "close"];

export function isFunctionName(name: string): boolean {
  return /^[a-z]\w{0,127}$/i.test(name) && !RESERVED_NAMES.includes(name);
}

/** A remote caller has only the app's type, so every valid name is a method. */
export function apiOf<A extends AppType>(channel: Channel): Api<A> {
  const calls = new WaitingCalls(channel.call);
  const methods = new Map<string | symbol, unknown>();
  return new Proxy({} as Api<A>, {
    get(own, name) {
      if (Object.hasOwn(own, name)) return Reflect.get(own, name);
      if (!methods.has(name) && typeof name === "string" && isFunctionName(name))
        methods.set(name, methodOf(name, calls, channel.watch));
      return methods.get(name);
    },
  });
}

function methodOf(
  name: string,
  calls: WaitingCalls<ChannelCall>,
  watch: Watch,
): Subscribable<unknown, unknown> & Pageable<object, unknown> {
  const method = (args: unknown): Promise<unknown> => {
    try {
      const open = calls.call(name, args);
      const result: Promise<unknown> & { [CHANNEL_CALL]?: ChannelCall } = open.reply.then((reply) =>
        resultOf(reply, open.cause),
      );
      result[CHANNEL_CALL] = open;
      return result;
    } catch (error) {
      return Promise.reject(error);
    }
  };
  const subscribe = (args: unknown, listener: (state: QueryState<unknown>) => void) =>
    watchParts(watch, { name, parts: [args === undefined ? "" : toJson(args)] }, (state) =>
      listener(state.status === "ready" ? { ...state, data: state.data[0] } : state),
    );
  return Object.assign(method, {
    subscribe: (args, listener) => startWithCodec(() => subscribe(args, listener), listener).stop,
    subscribePages: (args, pageSize, listener) =>
      startWithCodec(() => new PageList(watch, name, args, pageSize, listener), listener),
  } satisfies ReturnType<typeof methodOf>);
}
