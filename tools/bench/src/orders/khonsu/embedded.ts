/** Order entry on a store in this process, with the default options of transactions. */
import type { RowType, Store, TransactionContext } from "@khonsu/core";
import type { RecordBatch } from "apache-arrow";
import { totalsIn } from "../audit/totals.ts";
import type { Database } from "../stores/database.ts";
import type { Scale } from "../workload/distributions.ts";
import { type AnyRow, piecesOf } from "../workload/population.ts";
import { TABLE_NAMES, TABLES, type TableName } from "../workload/schema.ts";
import type { Kind, OrderRequest } from "../workload/transactions.ts";
import { BODIES, type OrderTables } from "./bodies.ts";

const READ_ONLY = { readOnly: true };

export function embeddedDatabase(db: Store): Database {
  return {
    async load(scale) {
      for (const table of TABLE_NAMES) {
        const batches = [...batchesOf(table, scale)];
        await db.transact((tx) => tx.defineTable(table, typeOf(table)));
        await db.transact((tx) => {
          for (const batch of batches) tx.append(table, batch);
        });
      }
    },
    call: <K extends Kind>({ kind, input }: OrderRequest<K>) =>
      db.transact(
        (tx) => BODIES[kind](tablesIn(tx), input),
        kind === "orderStatus" || kind === "stockLevel" ? READ_ONLY : undefined,
      ),
    totals: () => db.transact(totalsIn, READ_ONLY),
    close: () => db.close(),
  };
}

export function* batchesOf(table: TableName, scale: Scale): Generator<RecordBatch> {
  for (const rows of piecesOf(table, scale)) yield typeOf(table).toBatch(rows);
}

function typeOf(table: TableName): RowType<AnyRow> {
  return TABLES[table] as unknown as RowType<AnyRow>;
}

function tablesIn(tx: TransactionContext): OrderTables {
  return {
    warehouse: tx.table("warehouse", TABLES.warehouse),
    district: tx.table("district", TABLES.district),
    customer: tx.table("customer", TABLES.customer),
    history: tx.table("history", TABLES.history),
    new_order: tx.table("new_order", TABLES.new_order),
    orders: tx.table("orders", TABLES.orders),
    order_line: tx.table("order_line", TABLES.order_line),
    item: tx.table("item", TABLES.item),
    stock: tx.table("stock", TABLES.stock),
  };
}
