/** Rows of about 31 bytes for the suites `rows` and `threads`, and the peers that hold them. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { open } from "lmdb";
import type { Prepared, Subject } from "../compare.ts";
import type { PickRow } from "../workload.ts";

export interface Flight {
  id: number;
  price: number;
  name: string;
  stock: number | null;
}

export function flightOf(id: number): Flight {
  return { id, price: id / 4, name: `flight ${id % 9973}`, stock: id % 10 === 0 ? null : id % 500 };
}

export interface FlightOptions {
  readonly rows: number;
  /** The rows that one transaction reads and changes. */
  readonly changes: number;
  readonly pick: () => PickRow;
}

/** Node's SQLite in memory, with prepared statements and a transaction for each unit of work. */
export function sqliteFlights({ rows, changes, pick }: FlightOptions): Subject {
  return {
    name: "node:sqlite in memory",
    prepare: async (): Promise<Prepared> => {
      const db = new DatabaseSync(":memory:");
      db.exec("CREATE TABLE flight (id INTEGER PRIMARY KEY, price REAL, name TEXT, stock INTEGER)");
      const [begin, commit] = [db.prepare("BEGIN"), db.prepare("COMMIT")];
      const insert = db.prepare("INSERT INTO flight VALUES (?, ?, ?, ?)");
      begin.run();
      for (let id = 0; id < rows; id++) {
        const { price, name, stock } = flightOf(id);
        insert.run(id, price, name, stock);
      }
      commit.run();
      const get = db.prepare("SELECT * FROM flight WHERE id = ?");
      const put = db.prepare("UPDATE flight SET price = ? WHERE id = ?");
      const next = pick();
      const run = (operations: number) => {
        for (let i = 0; i < operations; i++) {
          // A single statement is a transaction of its own, and quicker without BEGIN and COMMIT.
          if (changes > 1) begin.run();
          for (let change = 0; change < changes; change++) {
            const id = next();
            put.run((get.get(id) as unknown as Flight).price + 1, id);
          }
          if (changes > 1) commit.run();
        }
      };
      return { run, close: () => db.close() };
    },
  };
}

/** Sums the prices in DuckDB, which has the same rows in its own columns. */
export function duckDbSum(rows: number): Subject {
  return {
    name: "duckdb in memory",
    prepare: async (): Promise<Prepared> => {
      const { default: duckdb } = await import("@duckdb/node-bindings");
      const database = await duckdb.open(":memory:");
      const connection = await duckdb.connect(database);
      await duckdb.query(
        connection,
        `CREATE TABLE flight AS SELECT range::INTEGER AS id, range::DOUBLE / 4 AS price FROM range(${rows})`,
      );
      const prepared = await duckdb.prepare(connection, "SELECT sum(price) FROM flight");
      return {
        run: async (operations) => {
          for (let i = 0; i < operations; i++) {
            await duckdb.fetch_chunk(await duckdb.execute_prepared(prepared));
          }
        },
        close: () => {
          duckdb.disconnect_sync(connection);
          duckdb.close_sync(database);
        },
      };
    },
  };
}

/** lmdb without syncing, with its synchronous transactions. It stores the objects itself, as MessagePack. */
export function lmdbFlights({ rows, changes, pick }: FlightOptions): Subject {
  return {
    name: "lmdb synchronous transactions, no sync",
    prepare: async (): Promise<Prepared> => {
      const directory = await mkdtemp(join(tmpdir(), "bench-lmdb-"));
      const db = open<Flight, number>({ path: directory, noSync: true });
      await db.transaction(() => {
        for (let id = 0; id < rows; id++) db.put(id, flightOf(id));
      });
      const next = pick();
      const change = () => {
        for (let done = 0; done < changes; done++) {
          const id = next();
          const flight = db.get(id)!;
          db.put(id, { ...flight, price: flight.price + 1 });
        }
      };
      const close = async () => {
        await db.close();
        await rm(directory, { recursive: true });
      };
      return {
        run: (operations) => {
          for (let i = 0; i < operations; i++) db.transactionSync(change);
        },
        close,
      };
    },
  };
}

/** A `Map` of objects without transactions: the upper limit for one thread. */
export function mapFlights({ rows, changes, pick }: FlightOptions): Subject {
  return {
    name: "a Map of objects, no transactions",
    prepare: () => {
      const map = new Map(Array.from({ length: rows }, (_, id) => [id, flightOf(id)]));
      const next = pick();
      return {
        run: (operations) => {
          for (let i = 0; i < operations * changes; i++) {
            const id = next();
            const flight = map.get(id)!;
            map.set(id, { ...flight, price: flight.price + 1 });
          }
        },
      };
    },
  };
}
