/**
 * The candidate addresses of a node, the most likely one first. Each failed attempt moves on to the next
 * address. After a link breaks, the address that last succeeded is tried first.
 */
export class KnownAddresses {
  readonly #all: readonly string[];
  #index = 0;
  /** How many addresses have failed in this round. */
  #failed = 0;

  constructor(all: readonly string[]) {
    this.#all = [...new Set(all)];
  }

  /** The address to dial; undefined if there is none. */
  get current(): string | undefined {
    return this.#all[this.#index];
  }

  /** Whether the other one has the same addresses in the same order. */
  isSame(other: KnownAddresses): boolean {
    return other.#all.length === this.#all.length && other.#all.every((each, i) => each === this.#all[i]);
  }

  /** Advances to the next address. @returns false if every address has failed in this round */
  fail(): boolean {
    this.#failed++;
    this.#index = (this.#index + 1) % Math.max(1, this.#all.length);
    if (this.#failed < this.#all.length) return true;
    this.startRound();
    return false;
  }

  /** Allows every address to be tried again, starting with the current one. */
  startRound(): void {
    this.#failed = 0;
  }
}
