/** Detects when a client has been silent for too long while the node waits for it. */
import { EarliestTimer } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";

export class IdleTimer {
  readonly #runtime: Runtime;
  readonly #timer: EarliestTimer;
  /** When the node started waiting for the client; undefined while it is not waiting. */
  #since: number | undefined;

  constructor(runtime: Runtime, milliseconds: number, onSilent: () => void) {
    this.#runtime = runtime;
    this.#timer = new EarliestTimer(runtime, (now) => {
      const since = this.#since ?? now;
      if (now - since < milliseconds) return since + milliseconds;
      onSilent();
      return Number.POSITIVE_INFINITY;
    });
    this.#timer.setFor(runtime.now() + milliseconds);
  }

  /** The client has sent something, or the node begins to wait for it. */
  begin(): void {
    this.#since = this.#runtime.now();
  }

  /** The node is not waiting for the client. */
  pause(): void {
    this.#since = undefined;
  }

  stop(): void {
    this.#timer.clear();
  }
}
