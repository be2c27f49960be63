/** The transactions of `khonsu sql` on a node. Each has a connection of its own, and ends with it. */
import type { Http2Session } from "node:http2";
import { type FlightCall, FlightError } from "@khonsu/flight";
import type { SqlTransaction } from "@khonsu/sql";
import { keepOpenWhile } from "@khonsu/transport-connect/internal";

interface Open {
  readonly transaction: SqlTransaction;
  hasChanges: boolean;
  /** A statement that was cancelled may still run when the next one arrives. */
  last: Promise<unknown>;
}

export class SqlTransactions {
  readonly #open = new WeakMap<Http2Session, Open>();

  begin({ request }: FlightCall, transaction: SqlTransaction): void {
    const { session } = request.stream;
    if (session === undefined || session.destroyed || this.#open.has(session))
      throw new FlightError("KHONSU_FLIGHT_INVALID", "Cannot begin: the connection is closed or in use");
    const open: Open = { transaction, hasChanges: false, last: Promise.resolve() };
    this.#open.set(session, open);
    keepOpenWhile(session, () => this.#open.has(session));
    session.once("close", () => {
      if (this.#open.get(session) === open) open.last.then(() => transaction.rollback()).catch(() => {});
    });
  }

  /** Runs work after the earlier work of the connection's transaction. It calls `beforeChange` to write. */
  run<T>(
    call: FlightCall,
    work: (transaction: SqlTransaction, beforeChange: () => Promise<void>) => Promise<T>,
  ): Promise<T> {
    const open = this.#find(call);
    const beforeChange = async () => {
      await call.authorizeWrite?.();
      open.hasChanges = true;
    };
    const result = open.last.then(() => work(open.transaction, beforeChange));
    open.last = result.catch(() => {});
    return result;
  }

  /** The transaction has ended afterwards, whatever the outcome. */
  async end(call: FlightCall, how: "commit" | "rollback"): Promise<void> {
    const open = this.#find(call);
    this.#open.delete(call.request.stream.session!);
    await open.last;
    try {
      if (how === "commit" && open.hasChanges) await call.authorizeWrite?.();
    } catch (error) {
      await open.transaction.rollback();
      throw error;
    }
    await open.transaction[how]();
  }

  #find({ request }: FlightCall): Open {
    const { session } = request.stream;
    const open = session && this.#open.get(session);
    if (open !== undefined) return open;
    throw new FlightError("KHONSU_FLIGHT_UNKNOWN", "The connection has no open transaction");
  }
}
