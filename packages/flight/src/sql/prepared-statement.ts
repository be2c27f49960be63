/** A prepared statement of a client, and the transaction that it runs in. */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { invalid } from "../flight-error.ts";
import type { FlightCall } from "../flight-source.ts";
import type { SqlStatement } from "../sql-database.ts";
import type { FlightConnection, Held } from "./handle-registry.ts";
import type { OpenResult } from "./open-result.ts";
import { isAdbc, type OpenTransaction, openTransactionsOf } from "./open-transaction.ts";

/** Longer statements of disconnected clients are not kept. */
const LEFT_CHARACTERS_MAX = 10_000;

export class PreparedStatement implements Held {
  readonly isInUse = false;
  readonly statement: SqlStatement;
  readonly #length: number;
  /** The transaction that it was prepared in, or that it ran in last. */
  #transaction: OpenTransaction | undefined;
  /** The values that the client has bound to its parameters. */
  parameters: RecordBatch | undefined;
  /** The rows of its latest run. */
  result: OpenResult | undefined;

  constructor(statement: SqlStatement, text: string, transaction: OpenTransaction | undefined) {
    this.statement = statement;
    this.#length = text.length;
    this.#transaction = transaction;
  }

  /**
   * The message that runs a statement names no transaction. By the specification, it runs in the one in which
   * it was prepared. ADBC prepares a text once and runs it in one transaction after another, and also in one
   * that began later.
   *
   * @param holder the connection that holds the statement
   * @returns undefined if it runs in its own transaction
   * @throws FlightError `KHONSU_FLIGHT_UNKNOWN` if its transaction has ended
   */
  transactionFor(call: FlightCall, holder: FlightConnection): OpenTransaction | undefined {
    if (this.#transaction?.isOpen) return this.#transaction;
    if (!isAdbc(call)) {
      this.#transaction?.checkOpen();
      return undefined;
    }
    const open = openTransactionsOf(holder);
    if (open.length > 1)
      throw invalid("its connection has several transactions: prepare the statement again");
    const [current] = open;
    if (current === undefined && this.#transaction?.isLost) this.#transaction.checkOpen();
    this.#transaction = current;
    return current;
  }

  onGone(): boolean {
    this.parameters = undefined;
    this.result = undefined;
    return this.#length <= LEFT_CHARACTERS_MAX;
  }
}
