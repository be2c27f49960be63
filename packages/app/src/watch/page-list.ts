/**
 * A growing list of the pages of a query. Each page but the last is pinned between two cursors, so a change
 * affects only the page of its row. All pages are parts of one subscription, and so come from one snapshot.
 */
import type { Page } from "@khonsu/core";
import { CallError } from "../errors.ts";
import { toJson } from "../json.ts";
import { type QueryState, watchParts } from "./query-state.ts";
import type { Watch, WatchHandle } from "./watch.ts";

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
  readonly #handle: WatchHandle;
  readonly #name: string;
  readonly #args: object;
  readonly #pageSize: number;
  readonly #listener: (state: QueryState<PagedRows<Row>>) => void;
  /** The end of each page but the last. */
  #boundaries: readonly string[] = [];
  /** The former boundaries, until the pages for the present ones have arrived. */
  #former: readonly string[] = [];
  /** The end of the last page; undefined if there is no next one to load. */
  #cursor: string | undefined = undefined;
  #shown: QueryState<PagedRows<Row>> | undefined = undefined;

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
    this.#name = name;
    this.#args = args;
    this.#pageSize = pageSize;
    this.#listener = listener;
    this.#handle = watchParts(watch, { name, parts: this.#parts() }, (state) => {
      if (state.status === "ready") this.#show(state.data as readonly Page<Row>[], state.connected);
      else listener(state);
    });
  }

  readonly loadMore = (): void => {
    if (this.#cursor !== undefined) this.#extend([...this.#boundaries, this.#cursor]);
  };

  readonly stop = (): void => {
    this.#cursor = undefined;
    this.#handle.stop();
  };

  #extend(boundaries: readonly string[]): void {
    this.#cursor = undefined;
    this.#former = this.#boundaries;
    this.#boundaries = boundaries;
    this.#handle.extend(this.#parts());
  }

  #parts(): string[] {
    return [...this.#boundaries, undefined].map((until, i) => {
      // A pinned page has room to grow, or each new row would split it.
      const limit = until === undefined ? this.#pageSize : 2 * this.#pageSize;
      const page: PageRange = { after: this.#boundaries[i - 1], until, limit };
      return toJson({ ...this.#args, page });
    });
  }

  #show(pages: readonly Page<Row>[], connected: boolean): void {
    const isPage = (page: Page<Row> | undefined) => Array.isArray(page?.rows);
    const isPresent = pages.length > this.#boundaries.length;
    // A page that has outgrown its limit ends before its boundary, and is split there.
    const boundaries = (isPresent ? this.#boundaries : this.#former).flatMap((until, i) => {
      const { cursor = until } = pages[i] ?? {};
      return cursor === until ? [until] : [cursor, until];
    });
    if (!pages.every(isPage) || new Set(boundaries).size < boundaries.length) {
      const message = `${this.#name} must return the result of page, and pass it after, until and limit`;
      const error = new CallError("KHONSU_INVALID_OPTION", message);
      this.stop();
      this.#listener({ status: "error", data: undefined, error, connected });
    } else if (boundaries.length < pages.length) {
      const { cursor } = pages.at(-1)!;
      const data = { rows: pages.flatMap(({ rows }) => rows), hasMore: cursor !== undefined };
      if (isPresent) this.#cursor = cursor;
      this.#shown = { status: "ready", data, error: undefined, connected };
      this.#listener(this.#shown);
    } else if (isPresent) this.#extend(boundaries);
    else if (this.#shown !== undefined && this.#shown.connected !== connected) {
      this.#shown = { ...this.#shown, connected };
      this.#listener(this.#shown);
    }
  }
}
