/** Limits the bytes that all open calls together have received, as they arrive. */
import { FlightError } from "../flight-error.ts";

export interface ByteAccount {
  /** @throws FlightError `KHONSU_OVERLOADED` if other calls leave no room */
  readonly add: (bytes: number) => void;
  readonly close: () => void;
}

/**
 * A call up to this size is always served, so that deletions work under any load. A larger one is rejected
 * only if the other calls together hold more than this, so a call that is alone may exceed the limit.
 */
const SMALL_BYTES = 16 * 1024;

export class ReceivedBytes {
  readonly #bytesMax: number;
  #total = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  open(): ByteAccount {
    let own = 0;
    return {
      add: (bytes) => {
        own += bytes;
        this.#total += bytes;
        const others = this.#total - own;
        if (this.#total <= this.#bytesMax || Math.min(own, others) <= SMALL_BYTES) return;
        const message = `Cannot serve the call: other calls hold ${others} bytes of memory. Try again later`;
        throw new FlightError("KHONSU_OVERLOADED", message);
      },
      close: () => {
        this.#total -= own;
        own = 0;
      },
    };
  }
}
