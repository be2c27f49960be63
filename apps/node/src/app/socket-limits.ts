/** AP-34: limits what one WebSocket can make the node do without a call: check tokens, and answer pings. */
import { CallError } from "@khonsu/app";
import type { Runtime } from "@khonsu/core";
import { type CallerOptions, type CallSource, type Identity, identify } from "./callers.ts";

/** These are not counted for the address, so that no client loses its connection by the pings of others. */
const OWN_PINGS_PER_SECOND = 4;
const SECOND_MS = 1000;
/**
 * One message can hold thousands of tokens. Beyond the limit, each that fails delays its socket this long.
 */
const PAUSE_MS = 100;

export class SocketLimits {
  readonly #source: CallSource;
  readonly #options: CallerOptions;
  readonly #runtime: Pick<Runtime, "now" | "schedule">;
  #pingCount = 0;
  #countedSince = Number.NEGATIVE_INFINITY;

  constructor(source: CallSource, options: CallerOptions, runtime: Pick<Runtime, "now" | "schedule">) {
    this.#source = source;
    this.#options = options;
    this.#runtime = runtime;
  }

  /** The caller of a token, or the error for its items. */
  async identify(token: string | undefined): Promise<Identity | CallError> {
    try {
      return await identify(token, this.#source, this.#options);
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      if (error.code !== "KHONSU_UNAUTHENTICATED")
        await new Promise<void>((resolve) => this.#runtime.schedule(PAUSE_MS, resolve));
      return error;
    }
  }

  admitsPing(): boolean {
    const now = this.#runtime.now();
    if (now - this.#countedSince >= SECOND_MS) [this.#countedSince, this.#pingCount] = [now, 0];
    if (++this.#pingCount <= OWN_PINGS_PER_SECOND) return true;
    return this.#options.limits.admitsPing(this.#source.address);
  }
}
