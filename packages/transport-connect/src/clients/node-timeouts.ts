/**
 * How long a client lets each node be silent. A node that is busy with a large value may not answer for
 * longer than one that has failed should get. If it answers the next connection after all, it gets twice the
 * time, up to a limit.
 */
import type { Runtime } from "@khonsu/core";

const FACTOR_MAX = 16;
/** After so long without silence, a node is treated like others again. */
const FORGOTTEN_MS = 60_000;

export class NodeTimeouts {
  readonly #silenceMs: number;
  readonly #runtime: Pick<Runtime, "now">;
  readonly #silent = new Map<string, { readonly factor: number; readonly at: number }>();

  /** @param silenceMs how long a node may be silent at first, in milliseconds */
  constructor(silenceMs: number, runtime: Pick<Runtime, "now">) {
    this.#silenceMs = silenceMs;
    this.#runtime = runtime;
  }

  /** How long the node may be silent on a new connection, in milliseconds. */
  of(address: string): number {
    return this.#silenceMs * this.#factorOf(address);
  }

  /** Notes that a connection to the node ended because it was silent. */
  onSilent(address: string): void {
    const factor = Math.min(2 * this.#factorOf(address), FACTOR_MAX);
    this.#silent.set(address, { factor, at: this.#runtime.now() });
  }

  #factorOf(address: string): number {
    const silent = this.#silent.get(address);
    return silent !== undefined && this.#runtime.now() - silent.at < FORGOTTEN_MS ? silent.factor : 1;
  }
}
