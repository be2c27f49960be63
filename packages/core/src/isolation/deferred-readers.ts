/**
 * Read-only transactions that wait for a safe snapshot. Each waits until the writers that were open at its
 * arrival have ended.
 */

interface DeferredReader {
  readonly sequence: number;
  /** How many of its writers are still open. */
  writers: number;
  readonly settle: () => void;
}

export class DeferredReaders {
  #waiting: DeferredReader[] = [];

  /** Resolves once this many writers with a sequence number up to `sequence` have ended. */
  wait(sequence: number, writers: number): Promise<void> {
    return new Promise((settle) => this.#waiting.push({ sequence, writers, settle }));
  }

  writerEnded(sequence: number): void {
    if (this.#waiting.length === 0) return;
    for (const reader of this.#waiting)
      if (sequence <= reader.sequence && --reader.writers === 0) reader.settle();
    this.#waiting = this.#waiting.filter(({ writers }) => writers > 0);
  }
}
