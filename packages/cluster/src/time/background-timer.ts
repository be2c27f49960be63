/**
 * The timer for a background task that a node repeats until it closes. A timer that outlived the node would
 * keep its process from exiting.
 */
import type { Runtime } from "@khonsu/core";
import { untilBeat } from "./pause.ts";

/**
 * Pauses of at least this length end at a multiple of it, so that an idle node wakes once for several
 * background tasks.
 */
const BEAT_MS = 250;

export class BackgroundTimer {
  readonly #runtime: Pick<Runtime, "now" | "schedule">;
  #cancel: (() => void) | undefined;
  #isClosed = false;

  constructor(runtime: Pick<Runtime, "now" | "schedule">) {
    this.#runtime = runtime;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isSet(): boolean {
    return this.#cancel !== undefined;
  }

  /** Calls `run` after about `milliseconds`, replacing any earlier call. Does nothing after `close`. */
  set(milliseconds: number, run: () => void): void {
    if (this.#isClosed) return;
    this.#cancel?.();
    const beats = Math.floor(milliseconds / BEAT_MS);
    const pauseMs = beats === 0 ? milliseconds : untilBeat(this.#runtime, BEAT_MS) + beats * BEAT_MS;
    this.#cancel = this.#runtime.schedule(pauseMs, () => {
      this.#cancel = undefined;
      run();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel?.();
    this.#cancel = undefined;
  }
}
