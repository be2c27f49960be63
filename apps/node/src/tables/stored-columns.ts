/** Finds the columns that rows have to fit when they are written to a key. */
import type { TransactionContext } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import { internalsOf, type TableSummary } from "@khonsu/core/tables";
import { withDefaultsOf } from "@khonsu/files/internal/values";

export type StoredTable = Pick<TableSummary, "schema" | "definition">;

/**
 * The table, if the write keeps its columns.
 *
 * @param tx a transaction other than that of the write, which would otherwise conflict with every writer
 * @param adds whether the write appends or upserts. Any other keeps only the columns of a declared table.
 */
export async function storedTable(
  tx: TransactionContext,
  key: string,
  adds: boolean,
): Promise<StoredTable | undefined> {
  return (await internalsOf(tx).listTables({ key, bytesMin: adds ? 0 : Number.POSITIVE_INFINITY }))[0];
}

/** The schema to convert rows to. */
export function columnsOf(table: StoredTable | undefined): Schema | undefined {
  return table && withDefaultsOf(table.schema, table.definition);
}
