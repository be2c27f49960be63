/**
 * The token of a transaction: the random part of the ids of all its attempts. Leaders recognize a retry by it
 * (TX-50), let it pass its own claim (TX-56), and release its advisory lock when it commits (TX-33).
 */
import type { TransactionId } from "@khonsu/2pc";
import type { HybridClock } from "../../time/hybrid-clock.ts";

interface IdSource {
  readonly clock: Pick<HybridClock, "next">;
  randomId(): number;
}

export class CommitToken {
  readonly value: number;
  readonly #host: IdSource;
  readonly #timestamps: TransactionId["birth"][] = [];

  constructor(host: IdSource) {
    this.#host = host;
    this.value = host.randomId();
  }

  /** A clock that was set back may repeat a timestamp. Ids must differ, so that id goes without the token. */
  nextId(home: number): TransactionId {
    const timestamp = this.#host.clock.next();
    if (this.#timestamps.includes(timestamp))
      return { birth: timestamp, random: this.#host.randomId(), home };
    this.#timestamps.push(timestamp);
    return { birth: timestamp, random: this.value, home };
  }
}
