/**
 * The silence timeout that a client applies to each node. A node that is busy with a large value may stay
 * silent for longer than the timeout that suits a failed node. If it responds on the next connection, its
 * timeout doubles, up to a limit.
 */
import type { Runtime } from "@khonsu/core";

const FACTOR_MAX = 16;
/** After this long without a timeout, a node gets the default timeout again. */
const FORGOTTEN_MS = 60_000;

export class NodeTimeouts {
  readonly #silenceMs: number;
  readonly #runtime: Pick<Runtime, "now">;
  readonly #silent = new Map<string, { readonly factor: number; readonly at: number }>();

  /** @param silenceMs the initial timeout, in milliseconds */
  constructor(silenceMs: number, runtime: Pick<Runtime, "now">) {
    this.#silenceMs = silenceMs;
    this.#runtime = runtime;
  }

  /** How long the node may be silent on a new connection, in milliseconds. */
  of(address: string): number {
    return this.#silenceMs * this.#factorOf(address);
  }

  /** Records that a connection to the node ended because it was silent. */
  onSilent(address: string): void {
    const factor = Math.min(2 * this.#factorOf(address), FACTOR_MAX);
    this.#silent.set(address, { factor, at: this.#runtime.now() });
  }

  #factorOf(address: string): number {
    const silent = this.#silent.get(address);
    return silent !== undefined && this.#runtime.now() - silent.at < FORGOTTEN_MS ? silent.factor : 1;
  }
}
