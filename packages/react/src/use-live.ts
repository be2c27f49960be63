/** The hook that renders the results of a live query. */
import type { LiveStore } from "@khonsu/core";
import { refuseUnknownOptions } from "@khonsu/core/platform";
import { useEffect, useMemo, useRef, useSyncExternalStore } from "react";
import { type LiveState, LiveSubscription, LOADING } from "./live-subscription.ts";

export interface UseLiveOptions {
  /** The minimum time between two runs of the body, in milliseconds. Default: 0. */
  readonly interval?: number | undefined;
  /** Whether `data` keeps the last result while the query loads for new `deps`. Default: false. */
  readonly keepPrevious?: boolean | undefined;
}

/**
 * Renders the result of a read-only transaction, and renders again when the result changes. Rows and other
 * parts that are equal to those of the last result keep their identity.
 *
 * On the server, and while `db` is undefined, the state is `loading` and nothing runs.
 *
 * @param db an embedded store, a cluster client or a session
 * @param deps the values of the component that `body` uses, as with `useEffect`
 * @example
 * ```tsx
 * const { data, error } = useLive(db, (tx) => tx.table("todos", Todo).page({ limit }), [limit]);
 * ```
 */
export function useLive<T, R>(
  db: LiveStore<T> | null | undefined,
  body: (tx: T) => R | Promise<R>,
  deps: readonly unknown[] = [],
  options: UseLiveOptions = {},
): LiveState<R> {
  refuseUnknownOptions("useLive", options, ["interval", "keepPrevious"]);
  const { interval, keepPrevious = false } = options;
  const rendered = useRef<{ readonly db: typeof db; readonly data: R | undefined }>(undefined);
  // Rendering has no side effects: the query starts when React subscribes.
  // biome-ignore lint/correctness/useExhaustiveDependencies: `deps` stand for `body`
  const subscription = useMemo(() => {
    const previous = rendered.current?.db === db ? rendered.current?.data : undefined;
    return new LiveSubscription(db ?? undefined, body, { interval, keepPrevious, previous });
  }, [db, interval, keepPrevious, ...deps]);
  const state = useSyncExternalStore(subscription.subscribe, subscription.getState, getServerState);
  useEffect(() => {
    if (state.status === "ready") rendered.current = { db, data: state.data };
  }, [db, state]);
  return state;
}

function getServerState(): LiveState<never> {
  return LOADING;
}
