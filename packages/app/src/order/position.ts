/**
 * AP-23: the position of a mutation among those of its client on its route. A call may be passed on before
 * its predecessor has ended, but only to the queue or node that has the predecessor, which then keeps the
 * order. Each node on a call's way has a position of its own for it.
 */
import type { MaybePromise } from "@khonsu/core";
import { errorCodeOf, isRefusal, mayBeResent, OUT_OF_ORDER } from "../reply.ts";

export class Position {
  /** The last batch, or choice of calls for one, that has included the call. */
  includedIn: object | undefined = undefined;
  /** Its name in the requests to other nodes. */
  id: string | undefined = undefined;
  /** Whether the call has had its reply. It may have released its position long before. */
  isEnded = false;
  /** "lost": the client may send the call again, so its successors must not run. */
  #state: "held" | "released" | "lost" = "held";
  #previous: Position | undefined;
  #destination: unknown = undefined;
  #change: PromiseWithResolvers<void> | undefined = undefined;

  constructor(previous: Position | undefined) {
    this.#previous = previous;
  }

  get isHeld(): boolean {
    return this.#state === "held";
  }

  get isLost(): boolean {
    return this.#state === "lost";
  }

  /** The predecessor, unless it has released its position. */
  get previous(): Position | undefined {
    const previous = this.#previous;
    return previous !== undefined && previous.#state !== "released" ? previous : undefined;
  }

  /** Whether the call may run after the calls that these batches already include. */
  mayFollow(batches: readonly object[]): boolean {
    const { previous } = this;
    return previous === undefined || (previous.isHeld && batches.includes(previous.includedIn!));
  }

  /** Calls `send` as soon as the order allows it, and returns its reply. */
  sendTo(destination: unknown, send: () => MaybePromise<string>): MaybePromise<string> {
    const { previous } = this;
    if (previous?.isLost) return OUT_OF_ORDER;
    if (previous !== undefined && previous.#destination !== destination) {
      this.#destination = undefined;
      return previous.changed().then(() => this.sendTo(destination, send));
    }
    this.#destination = destination;
    this.#notify();
    return send();
  }

  /** Lets the successors run. The call must have had its turn. */
  release(): void {
    this.#settle("released");
  }

  /** For an attempt that only waits for the reply to an earlier attempt of the same call. */
  releaseWith(earlier: Position): void {
    if (earlier.isHeld) void earlier.changed().then(() => this.releaseWith(earlier));
    else if (!earlier.isLost) this.#skip();
  }

  /** @param isResent whether the caller sends a call again after a temporary failure */
  end(reply: string, isResent: boolean): void {
    const code = errorCodeOf(reply);
    this.isEnded = true;
    if (isResent && mayBeResent(code)) this.#settle("lost");
    else if (isRefusal(code)) this.#skip();
    else this.release();
  }

  /** Resolves when the position is next sent somewhere, released or lost. */
  changed(): Promise<void> {
    this.#change ??= Promise.withResolvers();
    return this.#change.promise;
  }

  /** A call can be refused before its turn, and its successors still have to follow its predecessors. */
  #skip(): void {
    const { previous } = this;
    if (previous?.isHeld) void previous.changed().then(() => this.#skip());
    else this.#settle(previous === undefined ? "released" : "lost");
  }

  #settle(state: "released" | "lost"): void {
    if (!this.isHeld) return;
    this.#state = state;
    this.#previous = undefined;
    this.#notify();
  }

  #notify(): void {
    this.#change?.resolve();
    this.#change = undefined;
  }
}
