/** SQL over a store. */

import type { IsolationLevel } from "@khonsu/core";
import { refuseUnknownOptions } from "@khonsu/core/platform";
import { EngineHost, type EngineOptions } from "./query/engine-host.ts";
import { SqlSession } from "./session.ts";
import { SqlError } from "./sql-error.ts";
import type { SqlStore } from "./store.ts";
import { Work } from "./transaction/work.ts";

const LEVELS: readonly string[] = ["serializable", "repeatable-read", "read-committed"];

export interface SessionOptions {
  /** The isolation level of its transactions. Default: that of the store. */
  readonly isolation?: string | undefined;
  /**
   * Whether a query on one table returns the times and zoned timestamps that it selects unchanged in their
   * stored units. Default: in microseconds, as the engine does.
   */
  readonly keepsTimeUnits?: boolean | undefined;
}

/** Stops the engine when its store is garbage collected and the program has not closed the database. */
const abandoned = new FinalizationRegistry<EngineHost>((host) => void host.close());

/**
 * SQL over the tables of an embedded store, a node or the client of a cluster. The engine starts with the
 * first statement.
 */
export class SqlDatabase implements AsyncDisposable {
  readonly #store: SqlStore;
  readonly #host: EngineHost;

  constructor(store: SqlStore, options: EngineOptions = {}) {
    this.#store = store;
    refuseUnknownOptions("SqlDatabase", options, ["memoryBytes", "threads"]);
    this.#host = new EngineHost(options);
    abandoned.register(store, this.#host);
  }

  openSession(options: SessionOptions = {}): SqlSession {
    refuseUnknownOptions("openSession", options, ["isolation", "keepsTimeUnits"]);
    const { isolation, keepsTimeUnits = false } = options;
    if (isolation !== undefined && !LEVELS.includes(isolation))
      throw new SqlError("KHONSU_SQL_INVALID", `The isolation is ${LEVELS.join(", ")}: ${isolation}`);
    return new SqlSession(
      this.#host,
      new Work(this.#store, isolation as IsolationLevel | undefined, keepsTimeUnits),
    );
  }

  /** Stops the engine, and waits until its process has exited. The store stays open. */
  close(): Promise<void> {
    return this.#host.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
