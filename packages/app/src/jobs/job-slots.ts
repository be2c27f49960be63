/**
 * AP-43: bounds the jobs that run at a time. A function gets a further slot only while it has fewer than
 * three times as many as are free. One function thus takes at most three quarters, the next one three
 * quarters of the rest, and so on, so jobs that hang leave room for those of other functions.
 */

const SHARE = 3;

export class JobSlots {
  readonly #max: number;
  readonly #counts = new Map<string, number>();
  #total = 0;

  constructor(max: number) {
    this.#max = max;
  }

  get isIdle(): boolean {
    return this.#total === 0;
  }

  countOf(name: string): number {
    return this.#counts.get(name) ?? 0;
  }

  /** How many further jobs of this function may start. */
  roomFor(name: string): number {
    const free = this.#max - this.#total;
    return Math.max(0, Math.ceil((SHARE * free - this.countOf(name)) / (SHARE + 1)));
  }

  /** The returned function frees the slot. */
  take(name: string): () => void {
    this.#add(name, 1);
    return () => this.#add(name, -1);
  }

  #add(name: string, change: number): void {
    const count = this.countOf(name) + change;
    this.#total += change;
    if (count === 0) this.#counts.delete(name);
    else this.#counts.set(name, count);
  }
}
