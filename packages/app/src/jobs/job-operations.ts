/**
 * AP-37: makes the calls of `jobs` behave like operations on rows. Those for one key take effect in the order
 * of the calls. The body ends only after all of them, and fails if one has failed that it has not awaited.
 */
import type { MaybePromise } from "@khonsu/core";
import { OperationQueue } from "@khonsu/core/internal";

export class JobOperations {
  /** By key. An embedded store needs none, unless a validator is asynchronous. */
  #queues: Map<string, OperationQueue> | undefined = undefined;
  #count = 0;

  run<T>(key: string, operation: () => MaybePromise<T>): MaybePromise<T> {
    let queue = this.#queues?.get(key);
    let read = async (): Promise<T> => operation();
    if (queue?.isIdle !== false) {
      const result = operation();
      if (!(result instanceof Promise)) return result;
      read = () => result;
    }
    queue ??= new OperationQueue();
    this.#queues ??= new Map();
    this.#queues.set(key, queue);
    this.#count++;
    return queue.modify(read, (value) => value);
  }

  /** Undefined if there is nothing to wait for. */
  finish(): Promise<void> | undefined {
    return this.#queues === undefined ? undefined : this.#finish(this.#queues);
  }

  /** The callback of one operation may start another. */
  async #finish(queues: ReadonlyMap<string, OperationQueue>): Promise<void> {
    for (let seen = 0; seen < this.#count;) {
      seen = this.#count;
      await Promise.all(Array.from(queues.values(), (queue) => queue.finish()));
    }
  }
}
