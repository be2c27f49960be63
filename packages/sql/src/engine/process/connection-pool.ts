/**
 * A pool of connections, each with a private database for the schemas, views and tables that a statement
 * needs. These are created in a transaction that is rolled back, so that the next statement sees none of
 * them.
 */
import duckdb, { type Connection, type PreparedStatement } from "@duckdb/node-bindings";
import { quotedName } from "../../values/quote.ts";
import type { Instance } from "./instance.ts";

export interface PooledConnection {
  readonly connection: Connection;
  /** The name of its database. */
  readonly catalog: string;
  /** Running these costs half as much as parsing them again. */
  readonly begin: PreparedStatement;
  readonly rollback: PreparedStatement;
}

export class ConnectionPool {
  readonly #instance: Instance;
  readonly #free: PooledConnection[] = [];
  #count = 0;

  constructor(instance: Instance) {
    this.#instance = instance;
  }

  /** A connection on which `setup` has run, in an open transaction. */
  async take(setup: string): Promise<PooledConnection> {
    const pooled = this.#free.pop() ?? (await this.#make());
    try {
      await duckdb.query(pooled.connection, `BEGIN; ${setup}`);
      return pooled;
    } catch (error) {
      await this.release(pooled);
      throw error;
    }
  }

  /** Rolls the setup back, and returns the connection to the pool. */
  async release(pooled: PooledConnection): Promise<void> {
    try {
      await duckdb.query(pooled.connection, "ROLLBACK");
      this.#free.push(pooled);
    } catch {
      // A connection without a transaction cannot be trusted to be clean.
      duckdb.disconnect_sync(pooled.connection);
    }
  }

  /** Commits the setup. The connection can then only be removed, not released. */
  async commit({ connection }: PooledConnection): Promise<void> {
    await duckdb.query(connection, "COMMIT");
  }

  /** Closes a connection, and drops its database. */
  async remove({ catalog, connection }: PooledConnection): Promise<void> {
    try {
      await duckdb.query(connection, `USE memory; DETACH ${quotedName(catalog)}`);
    } finally {
      duckdb.disconnect_sync(connection);
    }
  }

  async #make(): Promise<PooledConnection> {
    const connection = await this.#instance.connect();
    // A key prefix with the same name would make names in statements ambiguous, so the name is an unlikely
    // one.
    const catalog = `khonsu:${++this.#count}`;
    const name = quotedName(catalog);
    await duckdb.query(connection, `ATTACH ':memory:' AS ${name}; USE ${name}`);
    const begin = await duckdb.prepare(connection, "BEGIN");
    return { connection, catalog, begin, rollback: await duckdb.prepare(connection, "ROLLBACK") };
  }
}
