/**
 * Live queries (LQ-1 to LQ-5 in docs/internals/spec/live-queries.md). A run is a read-only call of `transact`
 * that watches its reads before it commits, as `retry` does before it rolls back. The next run starts once
 * these reads have changed and the consumer has requested a result. Each kind of store implements `LiveHost`.
 */
import { isKhonsuError, KhonsuError } from "../errors.ts";
import { AbortScope } from "../transaction/abort-scope.ts";
import type { TransactOptions } from "../transaction/options.ts";
import { type AttemptObserver, pause, runAttempts } from "../transaction/transact.ts";
import type { ScopedState } from "../transaction/transaction-state.ts";
import { refuseUnknownOptions } from "../unknown-options.ts";
import type { LiveHost } from "./live-host.ts";
import type { LiveOptions, LiveQuery, SteppedQuery } from "./live-options.ts";
import { type NextTurn, nextTurnOf } from "./next-turn.ts";

const OPTIONS = ["signal", "interval", "onConnectionChange"];
const RUN: TransactOptions = {
  isolation: "serializable",
  readOnly: true,
  maxRetries: Number.POSITIVE_INFINITY,
};
const DONE = { done: true, value: undefined } as const;
const RETURNED = new KhonsuError("KHONSU_ABORTED", "The live query was ended");

/** @throws KhonsuError `KHONSU_INVALID_OPTION` */
export function live<S extends ScopedState, T, R>(
  host: LiveHost<S, T>,
  body: (tx: T) => R | Promise<R>,
  options: LiveOptions,
): LiveQuery<R> {
  refuseUnknownOptions("live", options, OPTIONS);
  const { interval = 0 } = options;
  if (!Number.isFinite(interval) || interval < 0) {
    const message = `interval must be a number of milliseconds, at least 0: ${String(interval)}`;
    throw new KhonsuError("KHONSU_INVALID_OPTION", message);
  }
  return new RunningQuery(host, body, options);
}

class RunningQuery<S extends ScopedState, T, R> implements SteppedQuery<R> {
  connected = true;
  readonly #host: LiveHost<S, T>;
  readonly #body: (tx: T) => R | Promise<R>;
  readonly #interval: number;
  readonly #abort: AbortScope;
  /** Calls of `next` run sequentially. The promise resolves without a value, so that it retains no result. */
  #queue: Promise<void> = Promise.resolve();
  /** Undefined before the first run. */
  #startedAt: number | undefined = undefined;
  /** The reads of the last attempt that tried to commit. */
  #watch: ReadWatch | undefined = undefined;
  /** Watches the reads of an attempt before its commit releases them. */
  readonly #observer: AttemptObserver<S> = {
    beforeBegin: () => this.#watch?.end(),
    beforeCommit: (state) => {
      state.checkUsable(0);
      this.#watch = new ReadWatch(nextTurnOf(this.#host.runtime));
      this.#watch.unwatch = this.#host.watchReads(state, this.#watch.onChange);
    },
  };
  #isRunning = false;
  #isOutdated = false;
  #isDone = false;

  constructor(host: LiveHost<S, T>, body: (tx: T) => R | Promise<R>, options: LiveOptions) {
    this.#host = host;
    this.#body = body;
    this.#interval = options.interval ?? 0;
    this.#abort = new AbortScope(host.runtime, options.signal, undefined);
    const unwatch = host.watchConnection?.((connected) => {
      if (connected === this.connected) return;
      this.connected = connected;
      // A listener that throws must not disturb the client's other queries.
      queueMicrotask(() => options.onConnectionChange?.(connected));
    });
    this.#abort.listen(() => {
      this.#watch?.end();
      this.#abort[Symbol.dispose]();
      unwatch?.();
    });
  }

  next(): Promise<IteratorResult<R, undefined>> {
    const next = this.#queue.then(() => this.#next());
    this.#queue = next.then(ignore, ignore);
    return next;
  }

  async isCurrent(): Promise<boolean> {
    const watch = this.#watch;
    if (this.#isRunning || watch === undefined) return false;
    // The result of a body without reads never changes.
    if (watch.unwatch === undefined) return true;
    return !this.#isDone && !watch.isDue && (this.#host.validateReads?.() ?? true);
  }

  changed(): Promise<void> {
    return this.#watch!.changed;
  }

  outdate(): void {
    this.#isOutdated = true;
    this.#watch?.end();
  }

  async return(): Promise<IteratorResult<R, undefined>> {
    this[Symbol.dispose]();
    await this.#queue;
    return DONE;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.dispose](): void {
    this.#isDone = true;
    this.#abort.end(RETURNED);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  async #next(): Promise<IteratorResult<R, undefined>> {
    if (this.#isDone) return DONE;
    const { runtime } = this.#host;
    const watch = this.#watch;
    const last = this.#startedAt;
    try {
      if (last !== undefined && !this.#isOutdated) {
        // The result of a body without reads never changes.
        if (watch?.unwatch === undefined) throw RETURNED;
        await watch.changed;
        const early = last + this.#interval - runtime.now();
        if (early > 0) await pause(runtime, early, this.#abort);
      }
      this.#startedAt = runtime.now();
      this.#isRunning = true;
      this.#isOutdated = false;
      const value = await runAttempts(this.#host, this.#body, RUN, {}, this.#abort, this.#observer);
      this.#isRunning = false;
      return this.#isDone ? DONE : { done: false, value };
    } catch (error) {
      const isClosed = last !== undefined && isKhonsuError(error, "KHONSU_STORE_CLOSED");
      const isEnd = this.#isDone || error === RETURNED || isClosed;
      this[Symbol.dispose]();
      if (isEnd) return DONE;
      throw error;
    }
  }
}

/** The reads of one run, from its commit until the event loop turn after their first change. */
class ReadWatch {
  /** Also resolves after `end`. */
  readonly changed: Promise<void>;
  #resolve: () => void = ignore;
  isDue = false;
  readonly #nextTurn: NextTurn;
  /** Undefined if the run has read nothing. */
  unwatch: (() => void) | undefined = undefined;

  constructor(nextTurn: NextTurn) {
    this.#nextTurn = nextTurn;
    this.changed = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  /** LQ-3: commits within one turn of the event loop cause one run. */
  readonly onChange = (): void => {
    if (!this.isDue) this.#nextTurn(this.end);
    this.isDue = true;
  };

  readonly end = (): void => {
    this.unwatch?.();
    this.#resolve();
  };
}

function ignore(): void {}
