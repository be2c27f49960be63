/**
 * Orders the operations of a transaction whose reads are asynchronous. An operation such as `update` reads
 * first and writes later. Operations that are called in between wait for it, so all take effect in call
 * order, and the commit waits for those that the body did not await (IS-14).
 */

/** A promise that records whether its caller handles the outcome. */
class ObservedPromise<T> extends Promise<T> {
  isObserved = false;

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  // biome-ignore lint/suspicious/noThenProperty: `await` calls it, because the class is not `Promise`.
  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.isObserved = true;
    return super.then(onValue, onError);
  }
}

interface Failure {
  readonly error: unknown;
  /**
   * The promise that was returned to the caller. Undefined if the caller cannot have seen the failure before
   * the commit.
   */
  readonly promise: { readonly isObserved: boolean } | undefined;
}

const ignore = (): void => {};

/** The operations that the body has called, or those that one operation has called while it ran. */
interface Calls {
  /** Resolves when the last of them has taken effect or failed. Undefined if none is waiting. */
  tail: Promise<void> | undefined;
}

export class OperationQueue {
  /** Those of the operation that is running, or else those of the body. */
  #calls: Calls = { tail: undefined };
  #isFinishing = false;
  readonly #failures: Failure[] = [];

  /** Whether an operation that is called now takes effect immediately. */
  get isIdle(): boolean {
    return this.#calls.tail === undefined;
  }

  /** Resolves after all earlier operations. */
  earlier(): Promise<void> {
    return this.read(async () => {});
  }

  /** Runs a synchronous write after all earlier operations. A deferred failure rejects `finish`. */
  write(apply: () => void): void {
    if (this.isIdle) {
      apply();
      return;
    }
    const inner: Calls = { tail: undefined };
    const applied = this.#calls.tail!.then(() => this.#apply(inner, apply));
    const failed = (error: unknown) => this.#failures.push({ error, promise: undefined });
    this.#push(applied.catch(failed), inner);
  }

  /** Starts a read after all earlier operations. Later operations do not wait for its result. */
  read<T>(start: () => Promise<T>): Promise<T> {
    if (this.isIdle) return start();
    const inner: Calls = { tail: undefined };
    const started = this.#calls.tail!.then(() => ({ result: this.#apply(inner, start) }));
    this.#push(started, inner);
    return started.then(({ result }) => result);
  }

  /** Reads, and then writes. Later operations wait for both steps. */
  modify<T, R>(read: () => Promise<T>, apply: (value: T) => R): Promise<R> {
    const inner: Calls = { tail: undefined };
    const reading = this.#calls.tail?.then(() => this.#apply(inner, read)) ?? this.#apply(inner, read);
    const result = reading.then((value) => this.#apply(inner, () => apply(value)));
    const promise = new ObservedPromise<R>((resolve, reject) => result.then(resolve, reject));
    silence(promise);
    const failed = (error: unknown) =>
      this.#failures.push({ error, promise: this.#isFinishing ? undefined : promise });
    this.#push(result.catch(failed), inner);
    return promise;
  }

  /** The result of an asynchronous write that was rejected when it was called. */
  refuse<R>(error: unknown): Promise<R> {
    const promise = new ObservedPromise<R>((_, reject) => reject(error));
    silence(promise);
    this.#failures.push({ error, promise });
    return promise;
  }

  /**
   * Waits for all operations, and rejects if one has failed and its caller has not handled the failure.
   * Undefined if there is nothing to wait for or to report.
   */
  finish(): Promise<void> | undefined {
    if (this.isIdle && this.#failures.length === 0) return undefined;
    return this.#finish();
  }

  async #finish(): Promise<void> {
    this.#isFinishing = true;
    while (!this.isIdle) await this.#calls.tail;
    const failure = this.#failures.find(({ promise }) => promise?.isObserved !== true);
    if (failure !== undefined) throw failure.error;
  }

  #apply<R>(inner: Calls, apply: () => R): R {
    const outer = this.#calls;
    this.#calls = inner;
    try {
      return apply();
    } finally {
      this.#calls = outer;
    }
  }

  /** An operation ends after those that it has called, such as the writes in the function of an `update`. */
  #push(done: Promise<unknown>, inner: Calls): void {
    const calls = this.#calls;
    const clear = () => {
      if (calls.tail === tail) calls.tail = undefined;
    };
    const end = () => (inner.tail === undefined ? clear() : inner.tail.then(clear));
    const tail: Promise<void> = done.then(end, end);
    calls.tail = tail;
  }
}

/**
 * Keeps an ignored failure from ending the process as an unhandled rejection. The transaction reports the
 * failure of a write itself, and a read that outlives a body which has thrown has no caller left.
 */
export function silence<T>(promise: Promise<T>): Promise<T> {
  Promise.prototype.then.call(promise, undefined, ignore);
  return promise;
}
