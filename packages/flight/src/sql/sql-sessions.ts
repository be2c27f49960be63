/** The sessions of the database, one per isolation level that clients request with the header `isolation`. */
import type { FlightCall } from "../flight-source.ts";
import type { SqlDatabase, SqlSession } from "../sql-database.ts";

export class SqlSessions {
  readonly #open: () => Promise<SqlDatabase>;
  #database: Promise<SqlDatabase> | undefined;
  readonly #sessions = new Map<string, SqlSession>();

  constructor(database: SqlDatabase | (() => Promise<SqlDatabase>)) {
    this.#open = typeof database === "function" ? database : async () => database;
  }

  async for({ request }: FlightCall): Promise<SqlSession> {
    const isolation = String(request.headers.isolation ?? "");
    this.#database ??= this.#open();
    const database = await this.#database;
    let session = this.#sessions.get(isolation);
    if (session === undefined) {
      // An unknown level is rejected here, and not cached.
      session = database.openSession({ ...(isolation !== "" && { isolation }), keepsTimeUnits: true });
      this.#sessions.set(isolation, session);
    }
    return session;
  }
}
