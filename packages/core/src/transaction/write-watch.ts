/**
 * Lets an asynchronous operation, such as a SQL statement, notice what its own transaction has written since
 * it began to read. Calls of an embedded store are synchronous, so they cannot wait for the operation.
 */
import type { ChangedKeys, WriteSet } from "../isolation/write-set.ts";
import type { TransactionContext } from "./transaction-context.ts";
import type { ScopedState } from "./transaction-state.ts";

type Watched = Pick<WriteSet<never>, "watches">;

/** Undefined for a transaction that is not one of this project's stores. @internal */
export function writeWatchOf(tx: TransactionContext): WriteWatch | undefined {
  return (tx as { watchWrites?(): WriteWatch | undefined }).watchWrites?.();
}

/** @internal */
export class WriteWatch {
  readonly #state: ScopedState;
  readonly #scope: number;
  readonly #writes: Watched;
  readonly #changed: ChangedKeys = new Set();

  constructor(state: ScopedState, scope: number, writes: Watched) {
    this.#state = state;
    this.#scope = scope;
    this.#writes = writes;
    writes.watches = [...(writes.watches ?? []), this.#changed];
  }

  /**
   * Calls `write` once all earlier calls have taken effect, and tells it whether they have changed one of the
   * keys. No other call comes between that check and the writes that it makes synchronously.
   */
  write(keys: readonly string[], write: (isChanged: boolean) => Promise<void>): Promise<void> {
    const changed = this.#changed;
    return this.#state.afterOperations(async () => {
      this.#state.checkUsable(this.#scope);
      const written = write(changed.has(undefined) || keys.some((key) => changed.has(key)));
      // An operation may try another write after one that has failed halfway.
      changed.clear();
      await written;
    });
  }

  close(): void {
    const others = this.#writes.watches!.filter((each) => each !== this.#changed);
    this.#writes.watches = others.length === 0 ? undefined : others;
  }
}
