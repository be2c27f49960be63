/** A live query as a React external store. It runs only while React is subscribed. */
import type { LiveStore } from "@khonsu/core";
import { isKhonsuError } from "@khonsu/core/errors";
import { shareStructure } from "./share-structure.ts";

/** The state of a live query. Check `status`, or `loading`, to narrow the type of `data`. */
export type LiveState<R> = {
  /** False while the cluster is not responding, in which case `data` may be stale. */
  readonly connected: boolean;
} & (
  | {
      readonly status: "loading";
      readonly loading: true;
      readonly data: R | undefined;
      readonly error: undefined;
    }
  | { readonly status: "ready"; readonly loading: false; readonly data: R; readonly error: undefined }
  /** The query has failed, and is tried again. `data` is its last result. */
  | { readonly status: "error"; readonly loading: false; readonly data: R | undefined; readonly error: Error }
);

export const LOADING = Object.freeze({
  status: "loading",
  loading: true,
  data: undefined,
  error: undefined,
  connected: true,
} as const);

/** The longest pause before a failed query restarts, in milliseconds. It doubles with each failure. */
const RESTART_MIN_MS = 200;
const RESTART_MAX_MS = 5000;

export interface SubscriptionOptions<R> {
  readonly interval: number | undefined;
  readonly keepPrevious: boolean;
  /** The result for the previous dependencies. */
  readonly previous: R | undefined;
}

export class LiveSubscription<T, R> {
  readonly #db: LiveStore<T> | undefined;
  readonly #body: (tx: T) => R | Promise<R>;
  readonly #interval: number | undefined;
  #state: LiveState<R>;
  #last: R | undefined;

  constructor(
    db: LiveStore<T> | undefined,
    body: (tx: T) => R | Promise<R>,
    options: SubscriptionOptions<R>,
  ) {
    this.#db = db;
    this.#body = body;
    this.#interval = options.interval;
    this.#last = options.previous;
    this.#state = options.keepPrevious ? { ...LOADING, data: options.previous } : LOADING;
  }

  readonly getState = (): LiveState<R> => this.#state;

  /** StrictMode subscribes, unsubscribes and subscribes again, so each call has its own query. */
  readonly subscribe = (onChange: () => void): (() => void) => {
    const controller = new AbortController();
    const { signal } = controller;
    const update = (state: LiveState<R>) => {
      if (signal.aborted || isSameState(state, this.#state)) return;
      this.#state = state;
      onChange();
    };
    let timer: ReturnType<typeof setTimeout> | undefined;
    let pauseMs = RESTART_MIN_MS;
    const start = async (db: LiveStore<T>): Promise<void> => {
      const { hadResult, mayRecover } = await this.#follow(db, signal, update);
      if (!mayRecover || signal.aborted) return;
      pauseMs = hadResult ? RESTART_MIN_MS : Math.min(2 * pauseMs, RESTART_MAX_MS);
      // The pause is random, because all pages fail at the same time if the cause is in the data.
      const jitteredMs = (pauseMs * (1 + Math.random())) / 2;
      timer = setTimeout(() => void start(db), Math.max(jitteredMs, this.#interval ?? 0));
    };
    if (this.#db !== undefined) void start(this.#db);
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  };

  /** Runs one query until it ends. */
  async #follow(
    db: LiveStore<T>,
    signal: AbortSignal,
    update: (state: LiveState<R>) => void,
  ): Promise<{ readonly hadResult: boolean; readonly mayRecover: boolean }> {
    const onConnectionChange = (connected: boolean) => update({ ...this.#state, connected });
    let hadResult = false;
    try {
      const query = db.live(this.#body, { signal, interval: this.#interval, onConnectionChange });
      for await (const result of query) {
        const data = shareStructure(this.#last, result);
        this.#last = data;
        hadResult = true;
        update({ status: "ready", loading: false, data, error: undefined, connected: query.connected });
      }
      return { hadResult, mayRecover: false };
    } catch (cause) {
      const error = cause instanceof Error ? cause : new Error(String(cause), { cause });
      // The same failure again causes no render.
      if (String(error) !== String(this.#state.error))
        update({ ...this.#state, status: "error", loading: false, error });
      const isPermanent =
        isKhonsuError(error, "KHONSU_STORE_CLOSED") || isKhonsuError(error, "KHONSU_INVALID_OPTION");
      return { hadResult, mayRecover: !isPermanent };
    }
  }
}

function isSameState<R>(a: LiveState<R>, b: LiveState<R>): boolean {
  return (
    a.status === b.status && Object.is(a.data, b.data) && a.error === b.error && a.connected === b.connected
  );
}
