/**
 * Backpressure for key migrations: keeps clients from writing keys faster than they are copied. Otherwise
 * each pass would be longer than the previous one, and the migration would never end. Commits of other keys
 * do not wait, and no commit waits for a stalled copier.
 */
import type { Runtime } from "@khonsu/core";

/** Clients may write this fraction of the bytes that are copied. */
const WRITTEN_SHARE = 2 / 3;
/** This many bytes may be written beyond that. */
const BURST_BYTES = 2 ** 20;
/** The copier counts as stalled after this time without a piece, in milliseconds. */
const STALLED_MS = 200;
/** The approximate maximum wait of a commit, in milliseconds. It is far below the client's timeout. */
const WAIT_MAX_MS = 1000;

interface Waiting {
  readonly bytes: number;
  readonly since: number;
  readonly resolve: () => void;
}

/** @internal */
export class WriteThrottle {
  readonly #runtime: Runtime;
  /** Undefined while the throttle is off. */
  #isMoving: ((key: string) => boolean) | undefined;
  #allowance = BURST_BYTES;
  readonly #waiting: Waiting[] = [];
  #cancelStall = () => {};

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Whether clients have written more than their share, so that the copier should not pause. */
  get isCopierLagging(): boolean {
    return this.#allowance < BURST_BYTES;
  }

  /** Records a piece that has arrived. The throttle is on until the copier stalls, or until `release`. */
  copied(bytes: number, isMoving: (key: string) => boolean): void {
    this.#isMoving = isMoving;
    this.#cancelStall();
    this.#cancelStall = this.#runtime.schedule(STALLED_MS, () => this.release());
    this.#allowance += WRITTEN_SHARE * bytes;
    const overdue = this.#runtime.now() - WAIT_MAX_MS;
    const waiting = this.#waiting;
    while (waiting.length > 0 && (this.#allowance > 0 || waiting[0]!.since <= overdue)) {
      const next = waiting.shift()!;
      this.#allowance -= next.bytes;
      next.resolve();
    }
    this.#allowance = Math.min(this.#allowance, BURST_BYTES);
  }

  /** @returns undefined if a commit of this many bytes may be proposed immediately */
  admit(writes: readonly { readonly key: string }[], bytes: number): Promise<void> | undefined {
    const isMoving = this.#isMoving;
    if (isMoving === undefined || !writes.some(({ key }) => isMoving(key))) return undefined;
    if (this.#allowance > 0) {
      this.#allowance -= bytes;
      return undefined;
    }
    return new Promise((resolve) => this.#waiting.push({ bytes, since: this.#runtime.now(), resolve }));
  }

  release(): void {
    this.#cancelStall();
    this.#isMoving = undefined;
    this.#allowance = BURST_BYTES;
    for (const { resolve } of this.#waiting.splice(0)) resolve();
  }
}
