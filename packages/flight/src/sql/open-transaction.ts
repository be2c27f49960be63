/** A transaction of a client. Its statements run one after the other. */
import { FlightError } from "../flight-error.ts";
import type { SqlTransaction } from "../sql-database.ts";
import type { Held } from "./handle-registry.ts";

export class OpenTransaction implements Held {
  readonly #transaction: SqlTransaction;
  #last: Promise<unknown> = Promise.resolve();
  #state: "idle" | "used" | "ended" | "lost" = "idle";

  constructor(transaction: SqlTransaction) {
    this.#transaction = transaction;
  }

  get isInUse(): boolean {
    return this.#state === "used";
  }

  get isOpen(): boolean {
    return this.#state === "idle" || this.#state === "used";
  }

  /** Whether it was undone since its connection ended. The client may not know that. */
  get isLost(): boolean {
    return this.#state === "lost";
  }

  /** @throws FlightError `KHONSU_FLIGHT_UNKNOWN` if it has ended */
  run<T>(work: (transaction: SqlTransaction) => Promise<T>): Promise<T> {
    return this.#next("used", () => work(this.#transaction));
  }

  /** Whatever comes of it, the transaction has ended then. */
  end(how: "commit" | "rollback"): Promise<void> {
    return this.#next("ended", () => this.#transaction[how]());
  }

  /** One that has not begun to work holds no snapshot. Clients have one open at all times. */
  onGone(): boolean {
    if (this.#state === "idle") return true;
    if (this.isOpen) this.#next("lost", () => this.#transaction.rollback()).catch(() => {});
    return false;
  }

  checkOpen(): void {
    if (this.isOpen) return;
    const why = this.isLost ? "its connection was closed, which undid it" : "it has ended";
    throw new FlightError("KHONSU_FLIGHT_UNKNOWN", `Cannot continue with the transaction: ${why}`);
  }

  #next<T>(state: "used" | "ended" | "lost", work: () => Promise<T>): Promise<T> {
    const result = this.#last.then(() => {
      this.checkOpen();
      this.#state = state;
      return work();
    });
    this.#last = result.catch(() => {});
    return result;
  }
}
