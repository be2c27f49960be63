import type { MemoryEstimate } from "../ports/messages.ts";

/** The memory that the entries of all shards of a node need between their proposal and their application. */
export class MemoryBudget {
  readonly #hasMemoryFor: (estimate: MemoryEstimate) => boolean;
  /** Each promise resolves once its reservation has been removed. */
  readonly #reserved = new Map<Promise<unknown>, MemoryEstimate>();
  /** Resolves once the last entry that has arrived is proposed or refused. */
  #lastAdmission: Promise<unknown> = Promise.resolve();

  constructor(hasMemoryFor: (estimate: MemoryEstimate) => boolean) {
    this.#hasMemoryFor = hasMemoryFor;
  }

  /** Whether there is room for `estimate` beside the reservations. */
  fits(estimate: MemoryEstimate): boolean {
    return this.#hasMemoryFor([...this.#reserved.values()].reduce(sumOf, estimate));
  }

  /**
   * Reserves the memory while `propose` runs. An entry that does not fit beside the others waits for them,
   * and holds back later ones, which would otherwise starve it.
   *
   * @param refuse is called instead if the entry does not fit alone
   */
  async spend<T>(estimate: MemoryEstimate, propose: () => Promise<T>, refuse: () => T): Promise<T> {
    const admission = this.#lastAdmission.then(() => this.#admit(estimate, propose, refuse));
    this.#lastAdmission = Promise.allSettled([admission]).then(() => {});
    return (await admission).result;
  }

  /** The result is wrapped, so that the next entry does not wait for it. */
  async #admit<T>(
    estimate: MemoryEstimate,
    propose: () => Promise<T>,
    refuse: () => T,
  ): Promise<{ readonly result: T | Promise<T> }> {
    while (!this.fits(estimate)) {
      if (this.#reserved.size === 0) return { result: refuse() };
      await Promise.race(this.#reserved.keys());
    }
    const result = propose();
    const ended: Promise<unknown> = Promise.allSettled([result]).then(() => this.#reserved.delete(ended));
    this.#reserved.set(ended, estimate);
    return { result };
  }
}

function sumOf(a: MemoryEstimate, b: MemoryEstimate): MemoryEstimate {
  return { ...a, heapBytes: a.heapBytes + b.heapBytes, bufferBytes: a.bufferBytes + b.bufferBytes };
}
