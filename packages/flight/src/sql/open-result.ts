/**
 * The rows of a query between GetFlightInfo, which runs it, and the end of the DoGet that fetches them. The
 * query runs in the first call, so that it sees earlier changes and reports its errors there.
 */
import { FlightError } from "../flight-error.ts";
import type { FlightCall, Rows } from "../flight-source.ts";
import type { SqlRows } from "../sql-database.ts";
import type { Held } from "./handle-registry.ts";

/** How long the rows wait to be fetched. */
const WAITING_MS = 5 * 60_000;

export class OpenResult implements Held {
  readonly isInUse = true;
  readonly #controller: AbortController;
  readonly #rows: SqlRows;
  readonly #expiry: NodeJS.Timeout;
  #isTaken = false;
  /** Called once the rows have ended, for any reason. */
  onEnd = (): void => {};

  constructor(rows: SqlRows, controller: AbortController) {
    this.#rows = rows;
    this.#controller = controller;
    this.#expiry = setTimeout(() => this.expire(), WAITING_MS);
    this.#expiry.unref();
  }

  /** @param run runs the query with a signal that is also aborted when the result is closed */
  static async open(
    { signal }: FlightCall,
    run: (signal: AbortSignal) => Promise<SqlRows>,
  ): Promise<OpenResult> {
    const controller = new AbortController();
    // The signal of the call is aborted when the call ends, and the query continues after it.
    const stop = () => controller.abort(signal.reason);
    if (signal.aborted) stop();
    signal.addEventListener("abort", stop);
    try {
      const result = new OpenResult(await run(controller.signal), controller);
      if (signal.aborted) result.close();
      signal.throwIfAborted();
      return result;
    } finally {
      signal.removeEventListener("abort", stop);
    }
  }

  get schema(): SqlRows["schema"] {
    return this.#rows.schema;
  }

  /** Returns the rows, which can be fetched only once. They end with the call. */
  take({ signal }: FlightCall): Rows {
    if (this.#isTaken)
      throw new FlightError("KHONSU_FLIGHT_UNKNOWN", "The rows were already fetched: run the query again");
    this.#isTaken = true;
    clearTimeout(this.#expiry);
    if (signal.aborted) this.close();
    signal.addEventListener("abort", () => this.close(), { once: true });
    return { schema: this.schema, batches: this.#rows };
  }

  /** Stops the query. Does nothing if it has already ended. */
  close(): void {
    clearTimeout(this.#expiry);
    this.#controller.abort(new FlightError("KHONSU_ABORTED", "The query was cancelled"));
    this.#rows.close().catch(() => {});
    this.onEnd();
  }

  /** Closes the result, unless it is already being fetched. */
  expire(): void {
    if (!this.#isTaken) this.close();
  }

  onGone(): boolean {
    this.close();
    return false;
  }
}
