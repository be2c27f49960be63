/** Order entry on PostgreSQL. The callers are clients of pgbench, so they take little of the CPU. */
import { readFile } from "node:fs/promises";
import { driveScripts, openTunedPostgres } from "../../peers/postgres-application.ts";
import type { PostgresServer } from "../../peers/postgres-server.ts";
import { TOTALS_SQL, totalsOfRows } from "../audit/totals.ts";
import type { OrderStore } from "../stores/order-store.ts";
import type { Scale } from "../workload/distributions.ts";
import { type AnyRow, piecesOf } from "../workload/population.ts";
import { columnsOf, TABLE_NAMES, type TableName } from "../workload/schema.ts";
import { type Dialect, sqlSchema } from "../workload/sql-schema.ts";
import { LAST_NAME_SQL, type Script, scriptsOf, statementOf } from "./statements.ts";

/** Free space in a page lets an update leave the indexes alone. */
const FILL_FACTORS: Partial<Record<TableName, number>> = {
  warehouse: 10,
  district: 10,
  customer: 85,
  orders: 85,
  order_line: 85,
  stock: 85,
};

const DIALECT: Dialect = {
  timestamp: "timestamp",
  optionsOf: (table) => `with (fillfactor = ${FILL_FACTORS[table] ?? 100})`,
};

/** @throws Unavailable */
export async function postgresStore(): Promise<OrderStore> {
  const server = await openTunedPostgres();
  return {
    name: server.name,
    load: (scale) => load(server, scale),
    async drive(run, isolation) {
      const { countOf, ...ran } = await driveScripts(server, scriptsOf(run), run, isolation);
      return { ...ran, orders: countOf("newOrder"), payments: countOf("payment") };
    },
    async execute(requests) {
      const rows = await server.psql(requests.map(statementOf).join("\n"));
      const resultsOf = (kind: Script["kind"]) => rows.filter((_, index) => requests[index]!.kind === kind);
      // An order that was rolled back has no total.
      const orders = resultsOf("newOrder").filter(([, , , total]) => total !== "");
      return { orders: orders.length, payments: resultsOf("payment").length };
    },
    totals: async () => totalsOfRows(await server.psql(TOTALS_SQL)),
    // Its memory is shared between processes that come and go, so none of them has a comparable figure.
    residentBytes: async () => undefined,
    stop: () => server.stop(),
    start: () => server.start(),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

async function load(server: PostgresServer, scale: Scale): Promise<void> {
  const functions = await readFile(new URL("./functions.sql", import.meta.url), "utf8");
  await server.psql([sqlSchema(DIALECT), LAST_NAME_SQL, functions].join("\n"));
  for (const table of TABLE_NAMES) {
    const columns = columnsOf(table);
    const lineOf = (row: AnyRow) => columns.map((column) => fieldOf(row[column])).join(",");
    for (const rows of piecesOf(table, scale))
      await server.psql([`copy ${table} from stdin (format csv);`, ...rows.map(lineOf), "\\.\n"].join("\n"));
  }
  await server.psql("vacuum analyze");
}

/** No text of the population needs quotes. */
function fieldOf(value: AnyRow[string] | undefined): string {
  return value instanceof Date ? value.toISOString() : String(value ?? "");
}
