/**
 * One call's share of a batch's transaction. The scope counts the call's unfinished operations, which tells a
 * call that waits for the store from one that waits for something else (AP-4). Once the call has ended, its
 * handles are revoked, so that nothing of it reaches the calls after it.
 */
import { isKhonsuError, KhonsuError, type MaybePromise, type TransactionContext } from "@khonsu/core";
import { type BodyListener, BodyRun } from "./body-run.ts";
import type { Call } from "./call.ts";
import type { Environment } from "./environment.ts";
import { StuckError } from "./stuck-calls.ts";

export type CallEnd =
  | { readonly kind: "returned"; readonly reply: string }
  | { readonly kind: "threw"; readonly error: unknown }
  /** The call has to run alone. Its operations have finished, and can be rolled back. */
  | { readonly kind: "evicted" }
  /** The call has to run alone. Its operations block the transaction, which therefore cannot continue. */
  | { readonly kind: "stalled" }
  /** The call was ended, perhaps amid its operations, so the transaction cannot continue either (AP-28). */
  | { readonly kind: "stuck" };

const EVICTED: CallEnd = { kind: "evicted" };
const REVOKED = new KhonsuError(
  "KHONSU_TRANSACTION_CLOSED",
  "Cannot use the transaction: this run of the function has ended; do not catch this error",
);

export class CallScope implements BodyListener {
  /** An estimate of the size of the rows that the call has written. */
  writtenBytes = 0;
  readonly environment: Environment;
  /** Called before each operation. */
  guard: (() => void) | undefined = undefined;
  /** Set once the call's references are being verified, which no further write may follow. */
  hasReturned = false;
  /** Undefined while the body may use its handles. */
  #end: CallEnd | undefined = undefined;
  #call: Call | undefined = undefined;
  #isFinished = false;
  #pendingCount = 0;
  #hasFailedWrite = false;
  #cancelCheck: (() => void) | undefined = undefined;
  #cancelStall: (() => void) | undefined = undefined;
  #resolve: (end: CallEnd) => void = () => {};

  constructor(environment: Environment) {
    this.environment = environment;
  }

  /** Resolves once the body and the operations that it did not await have finished. Never rejects. */
  run(call: Call, handle: TransactionContext): Promise<CallEnd> {
    return new Promise((resolve) => {
      this.#resolve = resolve;
      this.#call = call;
      this.#checkSoon();
      new BodyRun(call, handle, this.environment, this).start();
    });
  }

  onReturned(reply: string): void {
    this.#endWith({ kind: "returned", reply });
  }

  onThrown(error: unknown): void {
    if (error instanceof StuckError && this.environment.stuck.has(this.#call!))
      this.#finish({ kind: "stuck" });
    // `transact` would run the body again after such an error, which it does if the call runs alone.
    else this.#endWith(isKhonsuError(error) && error.retryable ? EVICTED : { kind: "threw", error });
  }

  /** @throws KhonsuError `KHONSU_TRANSACTION_CLOSED` once the call has ended */
  checkOpen(): void {
    this.guard?.();
    if (this.#end === undefined && !this.hasReturned) return;
    // A chain of operations that the body did not await continues. Its own transaction may wait for that.
    if (this.#end === undefined || this.#end.kind === "returned") this.#end = EVICTED;
    throw REVOKED;
  }

  /** Makes the call run alone, even if the body catches the error that this throws. */
  evict(): never {
    this.evictLater();
    throw REVOKED;
  }

  /** Like `evict`, for a caller that is not the body. */
  evictLater(): void {
    this.#end = EVICTED;
    this.#finishIfIdle();
  }

  read<T>(result: MaybePromise<T>): MaybePromise<T> {
    return this.#track(result, false);
  }

  write<T>(result: MaybePromise<T>): MaybePromise<T> {
    return this.#track(result, true);
  }

  #track<T>(result: MaybePromise<T>, isWrite: boolean): MaybePromise<T> {
    if (!(result instanceof Promise)) return result;
    this.#pendingCount++;
    result.then(
      () => this.#operationEnded(),
      () => {
        this.#hasFailedWrite ||= isWrite;
        this.#operationEnded();
      },
    );
    return result;
  }

  #operationEnded(): void {
    this.#pendingCount--;
    if (this.#end === undefined) this.#checkSoon();
    else this.#finishIfIdle();
  }

  #endWith(end: CallEnd): void {
    this.#end ??= end;
    this.#finishIfIdle();
  }

  #finishIfIdle(): void {
    if (this.#pendingCount > 0) return;
    // A failed write fails its transaction unless the body has handled it, which only the store can tell.
    this.#finish(this.#end!.kind === "returned" && this.#hasFailedWrite ? EVICTED : this.#end!);
  }

  #finish(end: CallEnd): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    this.#end = end;
    this.#cancelCheck?.();
    this.#cancelStall?.();
    this.#resolve(end);
  }

  /** By the next turn all promise jobs have run. A body without operations then waits for something else. */
  #checkSoon(): void {
    const { limits, nextTurn, runtime } = this.environment;
    this.#cancelCheck ??= nextTurn(() => {
      this.#cancelCheck = undefined;
      if (this.#pendingCount === 0) this.evictLater();
      else this.#cancelStall ??= runtime.schedule(limits.stallMs, () => this.#finish({ kind: "stalled" }));
    });
  }
}
