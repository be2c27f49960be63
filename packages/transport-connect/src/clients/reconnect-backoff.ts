/**
 * When a client that has reached no node may try again. All its requests share this, so the rate of attempts
 * does not grow with their number. The pause is random and at most a quarter of the outage so far: a short
 * outage is barely prolonged, and in a long one many clients do not flood the address.
 */
import { backoff } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";

const PAUSE_MIN_MS = 50;
const PAUSE_MAX_MS = 5000;

export class ReconnectBackoff {
  readonly #runtime: Runtime;
  /** The functions that end the current waits. */
  readonly #waits = new Set<() => void>();
  #outageSince = 0;
  #retryAt = Number.NEGATIVE_INFINITY;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  get isDue(): boolean {
    return this.#runtime.now() >= this.#retryAt;
  }

  /** Records that all addresses have failed in an attempt that began at `startedAt`. */
  onFailure(startedAt: number): void {
    // If no request has tried for a while, this may be another outage.
    if (startedAt - this.#retryAt > PAUSE_MAX_MS) this.#outageSince = startedAt;
    const now = this.#runtime.now();
    const longest = Math.max(PAUSE_MIN_MS, (now - this.#outageSince) / 4);
    this.#retryAt = now + backoff(this.#runtime, 0, longest, PAUSE_MAX_MS);
  }

  /** Ends the outage and all waits. */
  reset(): void {
    this.#retryAt = Number.NEGATIVE_INFINITY;
    for (const end of this.#waits) end();
  }

  /** Resolves when the next attempt is due, or at `deadline` if that is earlier. */
  wait(deadline: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        this.#waits.delete(end);
        resolve();
      };
      const waitMs = Math.ceil(Math.min(this.#retryAt, deadline) - this.#runtime.now());
      const cancel = this.#runtime.schedule(Math.max(0, waitMs), end);
      this.#waits.add(end);
    });
  }
}
