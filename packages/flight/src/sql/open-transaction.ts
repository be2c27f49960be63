/** A client's transaction. Its statements run sequentially. */
import { FlightError } from "../flight-error.ts";
import type { FlightCall } from "../flight-source.ts";
import type { SqlTransaction } from "../sql-database.ts";
import type { FlightConnection, Held } from "./handle-registry.ts";

/** ADBC has a connection of its own, with at most one open transaction, and does not always name that. */
export function isAdbc({ request }: FlightCall): boolean {
  return /^ADBC\b/.test(request.headers["user-agent"] ?? "");
}

export function openTransactionsOf({ held }: FlightConnection): readonly OpenTransaction[] {
  return [...held.values()].filter((item) => item instanceof OpenTransaction).filter(({ isOpen }) => isOpen);
}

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

  /** Whether it was rolled back because its connection ended. The client may not know that. */
  get isLost(): boolean {
    return this.#state === "lost";
  }

  /** @throws FlightError `KHONSU_FLIGHT_UNKNOWN` if it has ended */
  run<T>(work: (transaction: SqlTransaction) => Promise<T>): Promise<T> {
    return this.#next("used", () => work(this.#transaction));
  }

  /** The transaction ends regardless of the outcome. */
  end(how: "commit" | "rollback"): Promise<void> {
    return this.#next("ended", () => this.#transaction[how]());
  }

  /** A transaction that has run no statement holds no snapshot. Clients keep one open at all times. */
  onGone(): boolean {
    if (this.#state === "idle") return true;
    if (this.isOpen) this.#next("lost", () => this.#transaction.rollback()).catch(() => {});
    return false;
  }

  checkOpen(): void {
    if (this.isOpen) return;
    const why = this.isLost ? "its connection was closed, which rolled it back" : "it has ended";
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
