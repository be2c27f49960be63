/** A limit on what is in use at a time, such as requests or their bytes (CL-5, WIRE-7). */
import { TransportError } from "../errors.ts";

export class Budget {
  readonly #max: number;
  readonly #refusal: (used: number) => string;
  #used = 0;

  /** @param refusal the message of the error if there is no room */
  constructor(max: number, refusal: (used: number) => string) {
    this.#max = max;
    this.#refusal = refusal;
  }

  get used(): number {
    return this.#used;
  }

  /**
   * An unused budget has room for any amount, because that amount could otherwise never be served.
   *
   * @throws TransportError `KHONSU_OVERLOADED` if there is no room
   */
  check(amount = 1): void {
    if (this.#used === 0 || this.#used + amount <= this.#max) return;
    throw new TransportError("KHONSU_OVERLOADED", this.#refusal(this.#used));
  }

  /** @throws TransportError `KHONSU_OVERLOADED` if there is no room */
  take(amount = 1): void {
    this.check(amount);
    this.#used += amount;
  }

  release(amount = 1): void {
    this.#used -= amount;
  }

  /**
   * Takes one unit for work that may end in several ways.
   *
   * @returns an idempotent function that releases it
   */
  lease(): () => void {
    this.take();
    let isReleased = false;
    return () => {
      if (!isReleased) this.release();
      isReleased = true;
    };
  }
}
