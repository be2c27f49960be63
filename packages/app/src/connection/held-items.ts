/**
 * AP-25: after a reconnection the subscriptions of a page get their results one by one. The items are held
 * until all have one, since the page would otherwise show old results beside new ones.
 */

export class HeldItems {
  readonly #awaited = new Set<number>();
  #held: (() => void)[] = [];

  /** Holds all items until the subscription with this number has had one. */
  await(number: number): void {
    this.#awaited.add(number);
  }

  add(number: number, handle: () => void): void {
    this.#held.push(handle);
    this.#awaited.delete(number);
    if (this.#awaited.size === 0) this.release();
  }

  release(): void {
    this.#awaited.clear();
    for (const handle of this.#held.splice(0)) handle();
  }

  discard(): void {
    this.#awaited.clear();
    this.#held = [];
  }
}
