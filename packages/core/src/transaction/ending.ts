/**
 * The end of a store or of a call of `transact`. It happens at most once and has an error as its reason.
 * Waiting code registers a listener or calls `race`. A removed listener leaves nothing behind, whereas each
 * `Promise.race` leaves its callbacks on the promise.
 */
import type { KhonsuError } from "../errors.ts";

export class Ending {
  readonly #listeners = new Set<(error: KhonsuError) => void>();
  /** The reason; undefined before the end. */
  error: KhonsuError | undefined = undefined;

  /** Calls `listener`, which must not throw, at the end. The returned function removes the listener. */
  listen(listener: (error: KhonsuError) => void): () => void {
    if (this.error !== undefined) {
      listener(this.error);
      return () => {};
    }
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Settles like `promise`, but rejects as soon as the end occurs. */
  race<T>(promise: PromiseLike<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const forget = this.listen(reject);
      promise.then(
        (value) => {
          forget();
          resolve(value);
        },
        (error) => {
          forget();
          reject(error);
        },
      );
    });
  }

  /** Calls all listeners with `error`. A second call does nothing. */
  end(error: KhonsuError): void {
    if (this.error !== undefined) return;
    this.error = error;
    const listeners = [...this.#listeners];
    this.#listeners.clear();
    for (const listener of listeners) listener(error);
  }
}
