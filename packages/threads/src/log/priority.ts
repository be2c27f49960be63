/**
 * A slow commit would lose every race against a stream of quick ones. After several losses it takes the
 * priority, and other writers pause. The priority expires, so its holder cannot block them by dying (TH-10).
 * Correctness does not depend on it.
 */
import { Control } from "./shared-memory.ts";

const LOSSES_MIN = 3;
/** Waking the paused writers takes about this long, so a quick commit rather tries again. */
const LOST_MS_MIN = 0.2;
const DURATION_MIN_MS = 2;
const DURATION_MAX_MS = 5000;

export class Priority {
  readonly #control: Int32Array<SharedArrayBuffer>;
  /** The expiry time that this thread wrote to the shared word, which also identifies it as the holder. */
  #held = 0;
  #losses = 0;
  /** The duration of the lost attempts, and the start of the current one. The first two are not timed. */
  #lostMs = 0;
  #start = 0;
  /** How many transactions of this thread hold the priority for a whole attempt. */
  #attempts = 0;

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

  /** Called after each lost swap, right before the next attempt. */
  noteLoss(): void {
    if (++this.#losses >= LOSSES_MIN) {
      const attemptMs = performance.now() - this.#start;
      this.#lostMs += attemptMs;
      if (this.#lostMs > LOST_MS_MIN) this.#take(DURATION_MIN_MS + 4 * attemptMs);
    }
    this.giveWay();
    if (this.#losses >= LOSSES_MIN - 1) this.#start = performance.now();
  }

  /** Takes the priority for an attempt of a transaction that keeps losing (IS-15). The result releases it. */
  pause(milliseconds: number): () => void {
    this.giveWay();
    this.#take(milliseconds);
    this.#attempts++;
    return () => {
      this.#attempts--;
      this.release();
    };
  }

  #take(milliseconds: number): void {
    // `| 1` truncates to 32 bits and avoids 0, which means that no writer has the priority.
    const expiry = (now() + Math.min(DURATION_MAX_MS, milliseconds)) | 1;
    const before = Atomics.compareExchange(this.#control, Control.priority, this.#held, expiry);
    this.#held = before === this.#held ? expiry : 0;
  }

  /** Called after the last attempt. */
  release(): void {
    this.#losses = this.#lostMs = 0;
    if (this.#held === 0 || this.#attempts > 0) return;
    Atomics.compareExchange(this.#control, Control.priority, this.#held, 0);
    Atomics.notify(this.#control, Control.priority);
    this.#held = 0;
  }
}

/** Milliseconds modulo 2^32, on a clock that all threads share. */
function now(): number {
  return Number(process.hrtime.bigint() / 1_000_000n) | 0;
}
