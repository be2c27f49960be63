/** Loads and updates the cached tables, which outlive a statement. */
import duckdb, { type Connection } from "@duckdb/node-bindings";
import { batchFrom } from "../arrow-stream.ts";
import type { Patch, Requests } from "../protocol.ts";
import { append } from "./append-rows.ts";
import type { Instance } from "./instance.ts";
import { Patcher } from "./patcher.ts";

export class Tables {
  readonly #connection: Connection;
  readonly #catalog: string;
  readonly #patcher: Patcher;
  /** A connection runs one statement at a time. */
  #last: Promise<unknown> = Promise.resolve();

  private constructor(connection: Connection, catalog: string) {
    this.#connection = connection;
    this.#catalog = catalog;
    this.#patcher = new Patcher(connection, catalog);
  }

  static async open(instance: Instance, catalog: string): Promise<Tables> {
    const connection = await instance.connect();
    await duckdb.query(connection, `ATTACH ':memory:' AS ${catalog}`);
    return new Tables(connection, catalog);
  }

  exec(sql: string): Promise<undefined> {
    return this.#serialized(async () => {
      await duckdb.query(this.#connection, sql);
      return undefined;
    });
  }

  load(table: string, rows: Uint8Array): Promise<undefined> {
    return this.#serialized(async () => {
      append(this.#connection, this.#catalog, table, batchFrom(rows));
      return undefined;
    });
  }

  patch(patch: Patch): Promise<undefined> {
    return this.#serialized(() => this.#patcher.patch(patch));
  }

  compare(request: Requests["compare"]): Promise<readonly string[]> {
    return this.#serialized(() => this.#patcher.compare(request));
  }

  #serialized<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#last.then(work);
    this.#last = done.catch(() => undefined);
    return done;
  }
}
