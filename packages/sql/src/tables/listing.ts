/**
 * Lists tables without conflicts. A listing reads every key, so each write to the store outdates it, and a
 * transaction with one may never commit in a busy cluster. It runs outside the transaction if it can.
 */
import type { TransactionContext } from "@khonsu/core";
import { offeredInternalsOf, type TableSummary } from "@khonsu/core/tables";
import type { SqlStore } from "../store.ts";
import type { Snapshot } from "./snapshot.ts";

type Summary = Omit<TableSummary, "bytes">;
type Body<R> = (tx: TransactionContext) => Promise<R>;

/** The keys of all tables. They can include some that the transaction has dropped, or does not see yet. */
export async function tableKeys({ tx, written, store, reads }: Snapshot): Promise<readonly string[]> {
  reads?.push({ prefix: "" });
  const stored = await (store === undefined ? summariesOf(tx) : unvalidated(store, summariesOf));
  return [...new Set([...stored.map(({ key }) => key), ...written])];
}

/** All tables in the order of their keys. Only a store of another project has to fetch their rows. */
export async function summariesOf(tx: TransactionContext): Promise<readonly Summary[]> {
  const internals = offeredInternalsOf(tx);
  if (internals.listTables !== undefined) return internals.listTables();
  const found: Summary[] = [];
  for await (const [key, { schema, numRows }] of tx.scan())
    found.push({ key, schema, rows: numRows, definition: undefined });
  return found;
}

/** Runs a read of the catalog, which has to show the earlier changes of an explicit transaction. */
export function withCatalog<R>({ tx, store, isImplicit, reads }: Snapshot, body: Body<R>): Promise<R> {
  reads?.push({ prefix: "" });
  return store !== undefined && isImplicit ? unvalidated(store, body) : body(tx);
}

async function unvalidated<R>(store: SqlStore, body: Body<R>): Promise<R> {
  // At this level each shard returns its newest state. A snapshot that is not validated could be old.
  const tx = store.begin({ isolation: "read-committed" });
  try {
    return await body(tx);
  } finally {
    tx.rollback();
  }
}
