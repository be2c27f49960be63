/** The interface of live queries, which is the same for every kind of store. */

export interface LiveOptions {
  /** Ends the iteration with `KHONSU_ABORTED`. */
  readonly signal?: AbortSignal | undefined;
  /** The minimum time between the starts of two runs, in milliseconds. Default: 0. */
  readonly interval?: number | undefined;
  /** Called when `LiveQuery.connected` changes. It must not throw. An embedded store never calls it. */
  readonly onConnectionChange?: ((connected: boolean) => void) | undefined;
}

/**
 * The results of a read-only transaction: the current one, and a new one after each change of the data that
 * it has read. The body runs only while the consumer waits for a result, so results never queue up.
 */
export interface LiveQuery<R> extends AsyncIterableIterator<R>, Disposable, AsyncDisposable {
  /** False while the cluster is not responding, in which case the last result may be stale. */
  readonly connected: boolean;
  /**
   * Returns the current result on the first call. Later calls wait until data that the body read changes.
   *
   * @example
   * ```ts
   * using query = db.live((tx) => tx.table("orders", Order).count());
   * const { value: count } = await query.next();
   * ```
   */
  next(): Promise<IteratorResult<R, undefined>>;
  /**
   * Whether the last result still includes every commit that the store has acknowledged. The body does not
   * run. False if that cannot be established, such as during a run or an outage.
   *
   * @example
   * ```ts
   * using query = db.live((tx) => tx.table("orders", Order).count());
   * await query.next();
   * if (!(await query.isCurrent())) await query.next();
   * ```
   */
  isCurrent(): Promise<boolean>;
  /**
   * Ends the query, even while a call of `next` is waiting. Leaving a `for await` loop calls it.
   *
   * @example
   * ```ts
   * const query = db.live((tx) => tx.table("orders", Order).count());
   * setTimeout(() => query.return(), 60_000);
   * for await (const count of query) console.log(count);
   * ```
   */
  return(): Promise<IteratorResult<R, undefined>>;
  [Symbol.asyncIterator](): LiveQuery<R>;
}

/** A live query whose consumer chooses the time of each run. All live queries have these methods. */
export interface SteppedQuery<R> extends LiveQuery<R> {
  /** Resolves once data that the last run has read may have changed, or `outdate` is called. */
  changed(): Promise<void>;
  /** Lets `next` run the body without waiting for a change. */
  outdate(): void;
}

/** A store with live queries, whose transactions have the type `T`. */
export interface LiveStore<T> {
  live<R>(body: (tx: T) => R | Promise<R>, options?: LiveOptions): LiveQuery<R>;
}
