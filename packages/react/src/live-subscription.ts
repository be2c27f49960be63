/** A live query as a React external store. It runs only while React is subscribed. */
import type { LiveStore } from "@khonsu/core";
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
  /** The query has ended. `data` is its last result. A change of `deps` restarts it. */
  | { readonly status: "error"; readonly loading: false; readonly data: R | undefined; readonly error: Error }
);

export const LOADING = Object.freeze({
  status: "loading",
  loading: true,
  data: undefined,
  error: undefined,
  connected: true,
} as const);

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
    if (this.#db !== undefined) void this.#follow(this.#db, signal, update);
    return () => controller.abort();
  };

  async #follow(db: LiveStore<T>, signal: AbortSignal, update: (state: LiveState<R>) => void): Promise<void> {
    const onConnectionChange = (connected: boolean) => update({ ...this.#state, connected });
    try {
      const query = db.live(this.#body, { signal, interval: this.#interval, onConnectionChange });
      for await (const result of query) {
        const data = shareStructure(this.#last, result);
        this.#last = data;
        update({ status: "ready", loading: false, data, error: undefined, connected: query.connected });
      }
    } catch (cause) {
      const error = cause instanceof Error ? cause : new Error(String(cause), { cause });
      update({ ...this.#state, status: "error", loading: false, error });
    }
  }
}

function isSameState<R>(a: LiveState<R>, b: LiveState<R>): boolean {
  return (
    a.status === b.status && Object.is(a.data, b.data) && a.error === b.error && a.connected === b.connected
  );
}
