/**
 * A growing list of the pages of a query. Each page but the last is pinned between two cursors, so a change
 * affects only the page of its row. All pages are parts of one subscription, and so come from one snapshot.
 */
import type { Page } from "@khonsu/core";
import { CallError } from "../errors.ts";
import { toJson } from "../json.ts";
import { type QueryState, watchParts } from "./query-state.ts";
import type { Watch } from "./watch.ts";

/** The argument `page` of a paged query, which passes it on to `page` of a table or index. */
export interface PageRange {
  readonly after?: string | undefined;
  readonly until?: string | undefined;
  /** At most twice the size of a page. */
  readonly limit: number;
}

export interface PagedRows<Row> {
  readonly rows: readonly Row[];
  /** False once the last page is not full. */
  readonly hasMore: boolean;
}

export interface PageSubscription {
  /** Adds a page. Does nothing while one is loading, or if there are no more rows. */
  loadMore(): void;
  stop(): void;
}

export class PageList<Row> implements PageSubscription {
  readonly #watch: Watch;
  readonly #name: string;
  readonly #args: object;
  readonly #pageSize: number;
  readonly #listener: (state: QueryState<PagedRows<Row>>) => void;
  /** The end of each page but the last. */
  #boundaries: readonly string[] = [];
  /** The end of the last page; undefined if there is no next one to load. */
  #cursor: string | undefined = undefined;
  /** Undefined until the listener has been called. */
  #state: QueryState<PagedRows<Row>> | undefined = undefined;
  #stop: () => void = () => {};

  /** @throws CallError `KHONSU_INVALID_OPTION`; TypeError if the arguments cannot be encoded */
  constructor(
    watch: Watch,
    name: string,
    args: object,
    pageSize: number,
    listener: (state: QueryState<PagedRows<Row>>) => void,
  ) {
    if (!Number.isSafeInteger(pageSize) || pageSize < 1)
      throw new CallError("KHONSU_INVALID_OPTION", `pageSize must be a positive whole number: ${pageSize}`);
    this.#watch = watch;
    this.#name = name;
    this.#args = args;
    this.#pageSize = pageSize;
    this.#listener = listener;
    this.#start([]);
  }

  readonly loadMore = (): void => {
    if (this.#cursor !== undefined) this.#start([...this.#boundaries, this.#cursor]);
  };

  readonly stop = (): void => {
    this.#cursor = undefined;
    this.#stop();
  };

  #start(boundaries: readonly string[]): void {
    this.stop();
    this.#boundaries = boundaries;
    const parts = [...boundaries, undefined].map((until, i) => {
      // A pinned page has room to grow, or each new row would split it.
      const limit = until === undefined ? this.#pageSize : 2 * this.#pageSize;
      const page: PageRange = { after: boundaries[i - 1], until, limit };
      return toJson({ ...this.#args, page });
    });
    this.#stop = watchParts(this.#watch, { name: this.#name, parts }, (state) => {
      if (state.status === "ready") this.#show(state.data as readonly Page<Row>[], state.connected);
      else
        this.#report(
          state.status === "loading" && this.#state ? { ...this.#state, connected: state.connected } : state,
        );
    });
  }

  #show(pages: readonly Page<Row>[], connected: boolean): void {
    const isPage = (page: Page<Row> | undefined) => Array.isArray(page?.rows);
    // A page that has outgrown its limit ends before its boundary, and is split there.
    const boundaries = this.#boundaries.flatMap((until, i) => {
      const { cursor = until } = pages[i] ?? {};
      return cursor === until ? [until] : [cursor, until];
    });
    if (!pages.every(isPage) || new Set(boundaries).size < boundaries.length) {
      const message = `${this.#name} must return the result of page, and pass it after, until and limit`;
      const error = new CallError("KHONSU_INVALID_OPTION", message);
      this.stop();
      this.#report({ status: "error", data: undefined, error, connected });
    } else if (boundaries.length > this.#boundaries.length) this.#start(boundaries);
    else {
      this.#cursor = pages.at(-1)!.cursor;
      const data = { rows: pages.flatMap(({ rows }) => rows), hasMore: this.#cursor !== undefined };
      this.#report({ status: "ready", data, error: undefined, connected });
    }
  }

  #report(state: QueryState<PagedRows<Row>>): void {
    this.#state = state;
    this.#listener(state);
  }
}
