/** The tables with rules that the cases in this folder use. */
import {
  createdAt,
  optional,
  type ReferenceOptions,
  rowType,
  serial,
  type TransactionContext,
  withDefault,
} from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { deleteAll, run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";

export const Show = rowType({ id: new Int32(), title: new Utf8() }, { key: "id" });

const TICKET_COLUMNS = {
  id: serial(),
  show: optional(new Int32()),
  price: new Int32(),
  state: withDefault(new Utf8(), "held"),
  at: createdAt(),
};

export function ticketType(reference: Partial<ReferenceOptions<"show">> = {}) {
  return rowType(TICKET_COLUMNS, {
    key: "id",
    references: { ofShow: { on: ["show"], table: "shows", ...reference } },
    checks: { notFree: ["price", ">", 0] },
  });
}

export const Ticket = ticketType();

/** A row type that knows neither the rules nor the columns with defaults. */
export const PlainTicket = rowType(
  { id: new Int32(), show: optional(new Int32()), price: new Int32() },
  { key: "id" },
);

export const showsOf = (tx: TransactionContext) => tx.table("shows", Show);
export const ticketsOf = (tx: TransactionContext) => tx.table("tickets", Ticket);

/** Replaces all tables by the shows 1 to 3, and no tickets. */
export async function openShows(
  stores: SuiteStores,
  reference?: Partial<ReferenceOptions<"show">>,
): Promise<void> {
  await stores.settle(deleteAll(stores.first));
  await run(stores, async (tx) => {
    for (const id of [1, 2, 3]) await showsOf(tx).insert({ id, title: `Show ${id}` });
  });
  await run(stores, (tx) => tx.defineTable("tickets", ticketType(reference)));
}

/** Some columns of the committed rows in the order of their keys, as the other client reads them. */
export async function valuesIn(stores: SuiteStores, table: string, ...columns: string[]): Promise<unknown[]> {
  const { rows } = await stores.settle(stores.second.transact((tx) => tx.table(table).page()));
  return rows.map((row) => (columns.length === 1 ? row[columns[0]!] : columns.map((column) => row[column])));
}
