/** The hook that calls a mutation of an app, and shows its expected effects until it has ended. */
import type { Pageable, PagedRows, Subscribable } from "@khonsu/app/client";
import { useCallback, useEffect, useRef, useState } from "react";
import { type Effects, storesOf } from "./query-store.ts";

/**
 * Changes what the hooks show for a query, with any arguments. `change` may run more than once, and must
 * return a new value instead of changing the one that it gets.
 */
export interface OptimisticUpdates {
  /** For `useQuery`. */
  update<Args, Result>(
    query: Subscribable<Args, Result>,
    change: (data: Result, args: Args) => NoInfer<Result>,
  ): void;
  /** For `usePages`. */
  updateRows<Args, Row>(
    query: Pageable<Args, Row>,
    change: (rows: readonly Row[], args: Args) => readonly NoInfer<Row>[],
  ): void;
}

/** Under this key, the promise of a call tells whether its client's results include it. */
const CALL = Symbol.for("khonsu.call");
type CallPromise<R> = Promise<R> & { readonly [CALL]?: { readonly effects: Effects } };

export interface UseMutationOptions<Args extends unknown[]> {
  /** Runs before the call. Its changes are rolled back if the call fails. */
  readonly optimistic?: ((updates: OptimisticUpdates, ...args: Args) => void) | undefined;
}

export type MutationOutcome<Result> =
  { readonly data: Result; readonly error: undefined } | { readonly data: undefined; readonly error: Error };

export interface MutationState<Args extends unknown[], Result> {
  /** Never rejects, so an event handler need not await it. Its identity changes only with the mutation's. */
  readonly mutate: (...args: Args) => Promise<MutationOutcome<Result>>;
  /** Whether a call is open. */
  readonly pending: boolean;
  /** The error of the last call that has failed, until the next call begins. */
  readonly error: Error | undefined;
}

/**
 * Calls a mutation. When a call ends, the queries of the same client already show its effects, and replace
 * its optimistic updates.
 *
 * @example
 * ```tsx
 * const { query, mutation, define } = app({ tables: { orders: Order } });
 * const shop = define({
 *   orderCount: query({ run: ({ tables }) => tables.orders.count() }),
 *   cancelAll: mutation({ run: ({ tables }) => tables.orders.deleteRange({}) }),
 * });
 * const api = connectApp<typeof shop>({ addresses: ["127.0.0.1:50052"], token: "eyJhbGciOi…" });
 * const { mutate, pending, error } = useMutation(api.cancelAll, {
 *   optimistic: (updates) => updates.update(api.orderCount, () => 0),
 * });
 * ```
 */
export function useMutation<Args extends unknown[], Result>(
  mutation: (...args: Args) => Promise<Result>,
  { optimistic }: UseMutationOptions<Args> = {},
): MutationState<Args, Result> {
  const [openCount, setOpenCount] = useState(0);
  const [error, setError] = useState<Error>();
  const latest = useRef(optimistic);
  useEffect(() => {
    latest.current = optimistic;
  });
  const mutate = useCallback(
    async (...args: Args): Promise<MutationOutcome<Result>> => {
      const ends: ((hasSucceeded: boolean) => void)[] = [];
      let call: CallPromise<Result> | undefined;
      // A function that returns a promise of its own does not tell.
      const effects = () => call?.[CALL]?.effects ?? "unknown";
      let outcome: MutationOutcome<Result>;
      setError(undefined);
      setOpenCount((count) => count + 1);
      try {
        latest.current?.(updatesInto(ends, effects), ...args);
        call = mutation(...args);
        outcome = { data: await call, error: undefined };
      } catch (cause) {
        outcome = {
          data: undefined,
          error: cause instanceof Error ? cause : new Error(String(cause), { cause }),
        };
        setError(outcome.error);
      }
      for (const end of ends) end(outcome.error === undefined);
      setOpenCount((count) => count - 1);
      return outcome;
    },
    [mutation],
  );
  return { mutate, pending: openCount > 0, error };
}

function updatesInto(ends: ((hasSucceeded: boolean) => void)[], effects: () => Effects): OptimisticUpdates {
  const each = <Data, Args>(
    query: object,
    isPaged: boolean,
    change: (data: Data, args: Args) => Data,
  ): void => {
    for (const store of storesOf(query))
      if (store.isPaged === isPaged)
        ends.push(store.update((data) => change(data as Data, store.args as Args), effects));
  };
  return {
    update: (query, change) => each(query, false, change),
    updateRows: (query, change) =>
      each(query, true, (data: PagedRows<never>, args: never) => ({
        ...data,
        rows: change(data.rows, args) as never[],
      })),
  };
}
