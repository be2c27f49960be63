/**
 * A subscription to a function, with the optimistic updates that are shown over its result. Components that
 * show the same query with equal arguments share one.
 */
import type { QueryState } from "@khonsu/app/client";
import { shareStructure } from "./share-structure.ts";

export const LOADING_QUERY: QueryState<never> = Object.freeze({
  status: "loading",
  data: undefined,
  error: undefined,
  connected: true,
});

/** Starts the subscription, and returns the function that stops it. */
export type Start<R> = (listener: (state: QueryState<R>) => void) => () => void;

/** Whether the newest results of a client include one of its mutations. */
export type Effects = "absent" | "shown" | "unknown";

interface Update<R> {
  readonly apply: (data: R) => R;
  effects: () => Effects;
}

/** The stores that have listeners, by the method of their query. */
const active = new WeakMap<object, Set<QueryStore<unknown>>>();

export function storesOf(query: object): QueryStore<unknown>[] {
  return [...(active.get(query) ?? [])];
}

export class QueryStore<R> {
  readonly args: unknown;
  readonly isPaged: boolean;
  /** What components show. */
  state: QueryState<R> = LOADING_QUERY;
  readonly #query: object;
  readonly #start: Start<R>;
  readonly #listeners = new Set<() => void>();
  #stop: () => void = () => {};
  #received: QueryState<R> = LOADING_QUERY;
  /**
   * The result to which `#updates` are applied. It is the newest one, unless that may or may not include one
   * of their mutations, which would then be shown twice or not at all.
   */
  #base: R | undefined = undefined;
  #updates: Update<R>[] = [];

  constructor(query: object, args: unknown, isPaged: boolean, start: Start<R>) {
    this.#query = query;
    this.args = args;
    this.isPaged = isPaged;
    this.#start = start;
  }

  /** The subscription runs while there are listeners. */
  readonly listen = (listener: () => void): (() => void) => {
    const stores = active.getOrInsertComputed(this.#query, () => new Set());
    if (this.#listeners.size === 0) {
      this.#stop = this.#start((state) => {
        this.#received = state;
        this.#render();
      });
      stores.add(this as QueryStore<unknown>);
    }
    this.#listeners.add(listener);
    return () => {
      if (!this.#listeners.delete(listener) || this.#listeners.size > 0) return;
      stores.delete(this as QueryStore<unknown>);
      this.#stop();
    };
  };

  /**
   * Shows the result as changed by `apply`, if there is a result, and applies it again to each new one.
   *
   * @returns the function to call when the mutation has ended
   * @throws the error of `apply`, which then has no effect
   */
  update(apply: (data: R) => R, effects: () => Effects): (hasSucceeded: boolean) => void {
    if (this.state.status !== "ready") return () => {};
    const update: Update<R> = { apply, effects };
    const data = apply(this.state.data);
    this.#updates.push(update);
    this.#show({ ...this.state, data });
    return (hasSucceeded) => {
      if (hasSucceeded) update.effects = () => "shown";
      else this.#updates = this.#updates.filter((each) => each !== update);
      this.#render();
    };
  }

  #render(): void {
    const received = this.#received;
    this.#show(
      received.status === "ready" ? { ...received, data: this.#withUpdates(received.data) } : received,
    );
  }

  #withUpdates(newest: R): R {
    if (this.#updates.every(({ effects }) => effects() !== "unknown")) {
      this.#base = newest;
      this.#updates = this.#updates.filter(({ effects }) => effects() === "absent");
    }
    return this.#updates.reduce(applyIfPossible, this.#base as R);
  }

  #show(next: QueryState<R>): void {
    const state = shareStructure(this.state, next);
    if (state === this.state) return;
    this.state = state;
    for (const listener of this.#listeners) listener();
  }
}

/** An update may depend on an earlier one that has been rolled back. */
function applyIfPossible<R>(data: R, { apply }: Update<R>): R {
  try {
    return apply(data);
  } catch {
    return data;
  }
}
