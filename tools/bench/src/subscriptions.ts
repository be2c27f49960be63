/** Open subscriptions, whose latest results can be compared with those that they should reach. */
import { isDeepStrictEqual } from "node:util";

const LIMIT_MS = 30_000;

interface State<T> {
  readonly data?: T | undefined;
  readonly error?: Error | undefined;
}

/** Starts a subscription, and returns the function that stops it. No result is undefined. */
export type Watch<T> = (listener: (state: State<T>) => void) => () => void;

export class Subscriptions<T> implements Disposable {
  /** The results so far, without the first of each subscription. */
  updates = 0;
  readonly #latest: (T | undefined)[];
  readonly #stops: (() => void)[];
  #error: unknown;
  #onChange: ((position: number) => void) | undefined;

  private constructor(watches: readonly Watch<T>[], check?: (result: T, last: T | undefined) => void) {
    this.#latest = watches.map(() => undefined);
    this.#stops = watches.map((watch, position) =>
      watch(({ data, error }) => {
        this.#error ??= error;
        if (data !== undefined) {
          try {
            check?.(data, this.#latest[position]);
          } catch (violation) {
            this.#error ??= violation;
          }
          if (this.#latest[position] !== undefined) this.updates++;
          this.#latest[position] = data;
        }
        this.#onChange?.(position);
      }),
    );
  }

  /**
   * Resolves once each subscription has a result.
   * @param check sees each result. What it throws fails the next `untilTheyShow`
   */
  static async open<T>(
    watches: readonly Watch<T>[],
    check?: (result: T, last: T | undefined) => void,
  ): Promise<Subscriptions<T>> {
    const subscriptions = new Subscriptions(watches, check);
    await subscriptions.#until((result) => result !== undefined);
    return subscriptions;
  }

  /** @throws Error if a subscription has failed, or does not reach its result */
  untilTheyShow(expected: readonly T[]): Promise<void> {
    return this.#until((result, position) => isDeepStrictEqual(result, expected[position]));
  }

  [Symbol.dispose](): void {
    for (const stop of this.#stops) stop();
  }

  async #until(isReached: (result: T | undefined, position: number) => boolean): Promise<void> {
    const lagging = new Set(this.#latest.keys());
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const onTimeout = () =>
      reject(new Error(`Inconsistent: ${lagging.size} subscriptions lack their result`));
    const timer = setTimeout(onTimeout, LIMIT_MS);
    this.#onChange = (position) => {
      if (isReached(this.#latest[position], position)) lagging.delete(position);
      if (this.#error !== undefined) reject(this.#error);
      else if (lagging.size === 0) resolve();
    };
    for (const position of this.#latest.keys()) this.#onChange(position);
    try {
      await promise;
    } finally {
      clearTimeout(timer);
      this.#onChange = undefined;
    }
  }
}
