/** Runs work of a session on a snapshot: that of the caller's transaction, or one of its own. */
import type { IsolationLevel, TransactionContext } from "@khonsu/core";
import type { SqlStore } from "./store.ts";
import type { Snapshot } from "./tables/snapshot.ts";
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
  /**
   * Set for the parts of a statement that already has its turn in the transaction.
   *
   * @internal
   */
  readonly hasTurn?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface WorkSnapshot extends Snapshot {
  readonly written: Set<string>;
}

type Body<R> = (snapshot: WorkSnapshot) => Promise<R>;

/** Resolves after the last statement that was started in each transaction. */
const lastStatements = new WeakMap<SqlTransaction | TransactionContext, Promise<unknown>>();

/**
 * Runs a statement after the earlier ones of its transaction (SQ-10). A change reads rows, waits, and
 * then writes them, so it would undo what another one wrote meanwhile.
 */
export function inTurn<C extends SqlCall, R>(call: C, statement: (call: C) => Promise<R>): Promise<R> {
  const transaction = call.transaction ?? call.tx;
  if (transaction === undefined || call.hasTurn) return statement(call);
  const last = lastStatements.get(transaction) ?? Promise.resolve();
  const result = last.then(() => statement({ ...call, hasTurn: true }));
  lastStatements.set(transaction, result.then(ignore, ignore));
  return result;
}

function ignore(): void {}

/** Runs the writes of one statement, and undoes them all if one fails (TB-7). */
export async function atomically<R>(tx: TransactionContext, body: () => Promise<R>): Promise<R> {
  const name = "khonsu:statement";
  tx.savepoint(name);
  try {
    return await body();
  } catch (error) {
    tx.rollbackTo(name);
    throw error;
  } finally {
    tx.release(name);
  }
}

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
    return inTurn(call, () => this.#run(call, true, body));
  }

  write<R>(call: SqlCall, body: Body<R>): Promise<R> {
    return inTurn(call, () => this.#run(call, false, body));
  }

  #run<R>({ transaction, tx, snapshot, signal }: SqlCall, readOnly: boolean, body: Body<R>): Promise<R> {
    if (snapshot !== undefined) return body(snapshot);
    if (transaction !== undefined) return body(transaction.snapshot);
    if (tx !== undefined) return body({ tx, written: new Set() });
    const { isolation, store } = this;
    return store.transact((tx) => body({ tx, written: new Set(), store, isImplicit: true }), {
      isolation,
      readOnly,
      signal,
    });
  }
}
