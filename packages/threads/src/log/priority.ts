/**
 * A slow commit would lose every race against a stream of quick ones. After several losses it takes the
 * priority, and other writers pause. The priority expires, so its holder cannot block them by dying (TH-10).
 * Correctness does not depend on it.
 */
import { Control } from "./shared-memory.ts";

const DURATION_MIN_MS = 2;
const DURATION_MAX_MS = 5000;

export class Priority {
  readonly #control: Int32Array<SharedArrayBuffer>;
  /** The expiry time that this thread wrote to the shared word, which also identifies it as the holder. */
  #held = 0;

  constructor(control: Int32Array<SharedArrayBuffer>) {
    this.#control = control;
  }

  /** Pauses the thread while another writer has the priority. */
  giveWay(): void {
    const expiry = this.#control[Control.priority]!;
    if (expiry === 0 || expiry === this.#held) return;
    const left = (expiry - now()) | 0;
    if (left > 0 && left <= DURATION_MAX_MS + 1) {
      if (Atomics.wait(this.#control, Control.priority, expiry, left) !== "timed-out") return;
    }
    Atomics.compareExchange(this.#control, Control.priority, expiry, 0);
  }

  /** @param attemptMs how long the lost attempt took */
  take(attemptMs: number): void {
    // `| 1` truncates to 32 bits and avoids 0, which means that no writer has the priority.
    const expiry = (now() + Math.min(DURATION_MAX_MS, DURATION_MIN_MS + 4 * attemptMs)) | 1;
    const before = Atomics.compareExchange(this.#control, Control.priority, this.#held, expiry);
    this.#held = before === this.#held ? expiry : 0;
  }

  release(): void {
    if (this.#held === 0) return;
    Atomics.compareExchange(this.#control, Control.priority, this.#held, 0);
    Atomics.notify(this.#control, Control.priority);
    this.#held = 0;
  }
}

/** Milliseconds modulo 2^32, on a clock that all threads share. */
function now(): number {
  return Number(process.hrtime.bigint() / 1_000_000n) | 0;
}
