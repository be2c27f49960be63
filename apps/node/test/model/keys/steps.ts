/** A program's writes in the model test of generated keys. An installed app loads this file too. */
import { optional, rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { batchOfValues } from "../rules/steps.ts";

export const ORDERS = "t/orders";

/** `tag` differs in all rows that a program ever writes. */
export type NewOrder = { readonly shop: number; readonly id?: number; readonly tag: number };

export type KeyColumn = keyof NewOrder;

export interface KeyStep {
  readonly kind: "insert" | "upsert" | "append" | "upsert batch";
  readonly key: readonly KeyColumn[];
  /** The rows of a batch all have an id, or none does. */
  readonly rows: readonly NewOrder[];
}

/** It knows no default, so the table has to supply them. */
const typeOf = (key: readonly KeyColumn[]) =>
  rowType(
    { shop: new Int32(), id: new Int32(), tag: new Int32(), state: optional(new Utf8()) },
    { key: [...key] },
  );

export async function runKeyStep(tx: TransactionContext, { kind, key, rows }: KeyStep): Promise<void> {
  if (kind === "append") return tx.append(ORDERS, batchOfValues(rows));
  if (kind === "upsert batch") return tx.upsert(ORDERS, batchOfValues(rows));
  // A client checks an upsert by its row type until it has seen the table.
  await tx.describeTable(ORDERS);
  for (const row of rows) await tx.table(ORDERS, typeOf(key))[kind](row as never);
}
