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

export class OperationQueue {
  /** Resolves when the last queued operation has taken effect or failed. Undefined if none is waiting. */
  #tail: Promise<void> | undefined = undefined;
  /** Whether the head of the queue is running. Operations that it calls take effect immediately. */
  #isApplying = false;
  #isFinishing = false;
  readonly #failures: Failure[] = [];

  /** Whether an operation that is called now takes effect immediately. */
  get isIdle(): boolean {
    return this.#tail === undefined || this.#isApplying;
  }

  /** Runs a synchronous write after all earlier operations. A deferred failure rejects `finish`. */
  write(apply: () => void): void {
    if (this.isIdle) {
      apply();
      return;
    }
    const applied = this.#tail!.then(() => this.#apply(apply));
    this.#push(applied.catch((error) => this.#failures.push({ error, promise: undefined })));
  }

  /** Starts a read after all earlier operations. Later operations do not wait for its result. */
  read<T>(start: () => Promise<T>): Promise<T> {
    if (this.isIdle) return start();
    const started = this.#tail!.then(() => ({ result: this.#apply(start) }));
    this.#push(started);
    return started.then(({ result }) => result);
  }

  /** Reads, and then writes. Later operations wait for both steps. */
  modify<T, R>(read: () => Promise<T>, apply: (value: T) => R): Promise<R> {
    const reading = this.isIdle ? read() : this.#tail!.then(() => this.#apply(read));
    const result = reading.then((value) => this.#apply(() => apply(value)));
    const promise = new ObservedPromise<R>((resolve, reject) => result.then(resolve, reject));
    silence(promise);
    const failed = (error: unknown) =>
      this.#failures.push({ error, promise: this.#isFinishing ? undefined : promise });
    this.#push(result.catch(failed));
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
    if (this.#tail === undefined && this.#failures.length === 0) return undefined;
    return this.#finish();
  }

  async #finish(): Promise<void> {
    this.#isFinishing = true;
    while (this.#tail !== undefined) await this.#tail;
    const failure = this.#failures.find(({ promise }) => promise?.isObserved !== true);
    if (failure !== undefined) throw failure.error;
  }

  #apply<R>(apply: () => R): R {
    const wasApplying = this.#isApplying;
    this.#isApplying = true;
    try {
      return apply();
    } finally {
      this.#isApplying = wasApplying;
    }
  }

  #push(done: Promise<unknown>): void {
    // An operation that the head has called runs outside the queue, which must wait for both.
    const both = this.#isApplying ? Promise.allSettled([this.#tail, done]) : done;
    const end = () => {
      if (this.#tail === tail) this.#tail = undefined;
    };
    const tail: Promise<void> = both.then(end, end);
    this.#tail = tail;
    // What the head calls next must not overtake this operation.
    this.#isApplying = false;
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
