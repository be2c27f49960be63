/**
 * AP-7: the outcomes of calls that run outside the batches of their queue. Each has been reserved, so it is
 * in the call's own row, and the transaction does not conflict with those batches on their chunks.
 */
import type { TransactionContext } from "@khonsu/core";
import type { Environment } from "./environment.ts";
import { expiredReply, readOwnRow, readThreshold, windowOf, writeOwnRow } from "./outcomes.ts";

/** It has the methods of `BatchOutcomes`. */
export class OwnRowOutcomes {
  readonly #route: string;
  readonly #tx: TransactionContext;
  readonly #environment: Environment;
  #threshold: string | undefined = undefined;

  constructor(route: string, tx: TransactionContext, environment: Environment) {
    this.#route = route;
    this.#tx = tx;
    this.#environment = environment;
  }

  /** The reply that the call gets without running; undefined if it has to run. */
  async find(key: string): Promise<string | undefined> {
    this.#threshold ??= await readThreshold(this.#tx, this.#route);
    if (windowOf(key) <= this.#threshold) return expiredReply(this.#environment.wallClock(), this.#threshold);
    return readOwnRow(this.#tx, { route: this.#route, key });
  }

  add(key: string, reply: string): void {
    writeOwnRow(this.#tx, { route: this.#route, key }, reply);
  }

  reserve(): void {}

  finish(): void {}
}
