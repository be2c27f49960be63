/**
 * CL-7: the clock of a client. It extrapolates from the time that a node last reported, so that a wrong clock
 * on the client's machine does not matter.
 */
import type { Runtime } from "@khonsu/core";

export class NodeClock {
  readonly #runtime: Runtime;
  #offset: number | undefined;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Sets the clock, in milliseconds since 1970. */
  set(milliseconds: number): void {
    this.#offset = milliseconds - this.#runtime.now();
  }

  /** Milliseconds since 1970; 0 before the first report. */
  readonly read = (): number => (this.#offset === undefined ? 0 : this.#runtime.now() + this.#offset);
}
