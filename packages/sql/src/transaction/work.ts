/** Runs work of a session on a snapshot: that of the caller's transaction, or one of its own. */
import type { IsolationLevel, MaybePromise, TransactionContext } from "@khonsu/core";
import type { SqlStore } from "../store.ts";
import type { WorkSnapshot } from "../tables/snapshot.ts";
import { type ChangeSnapshot, guarded, type RolledBack } from "./guarded-writes.ts";
import { inOrder } from "./statement-order.ts";
import type { SqlTransaction } from "./transaction.ts";

/** The transaction and the signal of a statement. */
export interface SqlCall {
  /** Without one, and without `tx`, the statement runs in its own transaction. */
  readonly transaction?: SqlTransaction | undefined;
  /** A transaction of the store, such as the argument of `transact`, in which the statement runs. */
  readonly tx?: TransactionContext | undefined;
  /**
   * The transaction of a live query.
   *
   * @internal
   */
  readonly snapshot?: WorkSnapshot | undefined;
  readonly signal?: AbortSignal | undefined;
  /** @internal */
  readonly rolledBack?: RolledBack | undefined;
}

type Body<R> = (snapshot: WorkSnapshot) => MaybePromise<R>;

export class Work {
  readonly store: SqlStore;
  readonly isolation: IsolationLevel | undefined;
  readonly keepsTimeUnits: boolean;

  constructor(store: SqlStore, isolation: IsolationLevel | undefined, keepsTimeUnits: boolean) {
    this.keepsTimeUnits = keepsTimeUnits;
    this.store = store;
    this.isolation = isolation;
  }

  /** The body may run more than once, as in `transact`. */
  read<R>(call: SqlCall, body: Body<R>): Promise<R> {
    return inOrder(call, (own) => this.#run(own, true, body), true);
  }

  write<R>(call: SqlCall, body: (snapshot: ChangeSnapshot) => MaybePromise<R>): Promise<R> {
    return inOrder(call, (own) =>
      this.#run(own, false, (snapshot) => guarded(snapshot, own.rolledBack, body)),
    );
  }

  #run<R>({ transaction, tx, snapshot, signal }: SqlCall, readOnly: boolean, body: Body<R>): Promise<R> {
    const callers = snapshot ?? transaction?.snapshot ?? (tx && { tx, written: new Set<string>() });
    if (callers !== undefined) return new Promise((resolve) => resolve(body(callers)));
    const { isolation, store } = this;
    return store.transact((tx) => body({ tx, written: new Set(), store, isImplicit: true }), {
      isolation,
      readOnly,
      signal,
    });
  }
}
