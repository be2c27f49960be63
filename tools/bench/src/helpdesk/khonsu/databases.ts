/** The help desk on Khonsu: transactions of an embedded store, or calls of the functions on a node. */
import { connectApp } from "@khonsu/app/client";
import type { Khonsu, Row, RowType, Store, TransactionContext } from "@khonsu/core";
import { connectCluster } from "@khonsu/transport-connect";
import type { Watch } from "../../subscriptions.ts";
import { AUDITED, type Contents } from "../audit.ts";
import type { Database } from "../desk.ts";
import { populationOf } from "../population.ts";
import { type DeskRequest, type Kind, QUERIES } from "../requests.ts";
import { TABLE_NAMES, TABLES, type TableName } from "../schema.ts";
import { BODIES, type DeskTables } from "./bodies.ts";
import type deskApp from "./desk-app.ts";

const READ_ONLY = { readOnly: true };
const LOADED_AT_ONCE = 2000;
/** A node runs the subscriptions of a client at most this often. */
const RERUN_MS = 50;

export function embeddedDatabase(db: Khonsu): Database {
  const bodyOf =
    <K extends Kind>({ kind, input }: DeskRequest<K>) =>
    (tx: TransactionContext) =>
      BODIES[kind](tablesIn(tx), input);
  return {
    load: (customers) => load(db, customers),
    call: (request) => db.transact(bodyOf(request), QUERIES.has(request.kind) ? READ_ONLY : undefined),
    watch: (request) => (listener) => {
      const query = db.live(bodyOf(request), { interval: RERUN_MS });
      const follow = async () => {
        for await (const data of query) listener({ data });
      };
      follow().catch((error) => listener({ error }));
      return () => query[Symbol.dispose]();
    },
    contents: () => contentsOf(db),
    close: () => db.close(),
  };
}

type Methods = Record<
  Kind,
  ((input: unknown) => Promise<unknown>) & {
    subscribe(input: unknown, listener: Parameters<Watch<unknown>>[0]): () => void;
  }
>;

/** The callers share one connection. The subscriptions have another, so no mutation waits for them. */
export async function remoteDatabase(addresses: readonly string[]): Promise<Database> {
  const client = await connectCluster({ addresses });
  const apis = [connectApp<typeof deskApp>({ addresses }), connectApp<typeof deskApp>({ addresses })];
  const [callers, watchers] = apis as unknown as [Methods, Methods];
  return {
    load: (customers) => load(client, customers),
    call: ({ kind, input }) => callers[kind](input),
    watch: (request) => (listener) => watchers[request.kind].subscribe(request.input, listener),
    contents: () => contentsOf(client),
    async close() {
      for (const api of apis) api.close();
      await client.close();
    },
  };
}

async function load(store: Pick<Store, "transact">, customers: number): Promise<void> {
  const population = populationOf(customers);
  for (const table of TABLE_NAMES) {
    const [type, rows] = [typeOf(table), population[table] as readonly Row[]];
    await store.transact((tx) => tx.defineTable(table, type));
    for (let first = 0; first < rows.length; first += LOADED_AT_ONCE)
      await store.transact((tx) => tx.append(table, type.toBatch(rows.slice(first, first + LOADED_AT_ONCE))));
  }
}

function contentsOf(store: Pick<Store, "transact">): Promise<Contents> {
  const read = async (tx: TransactionContext, table: TableName) => [
    table,
    Array.from(await tx.table(table, typeOf(table)).rows(), (row) =>
      Object.fromEntries(AUDITED[table].map((column) => [column, row[column]])),
    ),
  ];
  return store.transact(
    async (tx) => Object.fromEntries(await Promise.all(TABLE_NAMES.map((table) => read(tx, table)))),
    // Whole tables can take longer than the default allows.
    { ...READ_ONLY, timeout: 600_000 },
  );
}

function typeOf(table: TableName): RowType<Row> {
  return TABLES[table] as unknown as RowType<Row>;
}

function tablesIn(tx: TransactionContext): DeskTables {
  return {
    agents: tx.table("agents", TABLES.agents),
    customers: tx.table("customers", TABLES.customers),
    tickets: tx.table("tickets", TABLES.tickets),
    comments: tx.table("comments", TABLES.comments),
  };
}
