/** The hooks that render the live results of an app's queries. */
import type { Pageable, PagedRows, PageSubscription, QueryState, Subscribable } from "@khonsu/app/client";
import { useEffect, useMemo, useRef, useSyncExternalStore } from "react";
import { LOADING_QUERY, QueryStore, storesOf } from "./query-store.ts";
import { shareStructure } from "./share-structure.ts";

/** Arguments may be omitted if the query needs none. */
export type ArgumentList<Args> = undefined extends Args ? [args?: Args] : [args: Args];

/**
 * Renders the result of a query, and renders again when it changes. Arguments are compared by value, and rows
 * that have not changed keep their identity.
 *
 * On the server, and while `query` is undefined, the status is "loading" and nothing runs.
 *
 * @example
 * ```tsx
 * const { query, define } = app({ tables: { orders: Order } });
 * const shop = define({ orderCount: query({ run: ({ tables }) => tables.orders.count() }) });
 * const api = connectApp<typeof shop>({ addresses: ["127.0.0.1:50052"], token: "eyJhbGciOi…" });
 * const { data, error } = useQuery(api.orderCount);
 * ```
 */
export function useQuery<Args, Result>(
  query: Subscribable<Args, Result> | undefined,
  ...[given]: ArgumentList<NoInfer<Args>>
): QueryState<Result> {
  const args = useEqual(given) as Args;
  const { getState, subscribe } = useMemo(() => {
    if (query === undefined) return IDLE;
    const isEqual = (other: QueryStore<unknown>) =>
      !other.isPaged && shareStructure(other.args, args) === other.args;
    const running = () => storesOf(query).find(isEqual) as QueryStore<Result> | undefined;
    let store =
      running() ?? new QueryStore<Result>(query, args, false, (listener) => query.subscribe(args, listener));
    return {
      getState: () => store.state,
      subscribe(onChange: () => void) {
        // Another component may have started the query since this one was rendered.
        store = running() ?? store;
        return store.listen(onChange);
      },
    };
  }, [query, args]);
  return useSyncExternalStore<QueryState<Result>>(subscribe, getState, IDLE.getState);
}

/** The state of a growing list. `rows` is empty unless the status is "ready". */
export interface PagesState<Row> extends PagedRows<Row>, Omit<QueryState<unknown>, "data"> {
  /** Adds a page. Does nothing while one is loading. */
  readonly loadMore: () => void;
}

/**
 * Like `useQuery`, for a list that grows by `pageSize` rows. The query takes the argument `page`, and passes
 * it on to `page` of a table or index. The list neither skips nor repeats a row, however the rows change.
 *
 * @example
 * ```tsx
 * const { query, define } = app({ tables: { orders: Order } });
 * const cursor = z.string().optional();
 * const page = z.object({ after: cursor, until: cursor, limit: z.int().min(1).max(100) });
 * const shop = define({
 *   orders: query({ args: z.object({ page }), run: ({ tables }, { page }) => tables.orders.page(page) }),
 * });
 * const api = connectApp<typeof shop>({ addresses: ["127.0.0.1:50052"], token: "eyJhbGciOi…" });
 * const { rows, hasMore, loadMore } = usePages(api.orders, {}, 20);
 * ```
 */
export function usePages<Args, Row>(
  query: Pageable<Args, Row> | undefined,
  args: NoInfer<Args>,
  pageSize: number,
): PagesState<Row> {
  const stable = useEqual(args);
  const { getState, loadMore, subscribe } = useMemo(() => {
    if (query === undefined) return { ...IDLE, loadMore() {} };
    let pages: PageSubscription | undefined;
    const store = new QueryStore<PagedRows<Row>>(query, stable, true, (listener) => {
      pages = query.subscribePages(stable, pageSize, listener);
      return () => pages?.stop();
    });
    return { getState: () => store.state, subscribe: store.listen, loadMore: () => pages?.loadMore() };
  }, [query, stable, pageSize]);
  const { data = NO_ROWS, ...state } = useSyncExternalStore<QueryState<PagedRows<Row>>>(
    subscribe,
    getState,
    IDLE.getState,
  );
  return { ...state, ...data, loadMore };
}

const IDLE = { getState: () => LOADING_QUERY, subscribe: () => () => {} };
const NO_ROWS: PagedRows<never> = { rows: [], hasMore: false };

/** The value of the last render, if it is equal. */
function useEqual<T>(value: T): T {
  const last = useRef(value);
  const shared = shareStructure(last.current, value);
  useEffect(() => {
    last.current = shared;
  }, [shared]);
  return shared;
}
