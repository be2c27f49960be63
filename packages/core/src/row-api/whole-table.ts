/**
 * Rows of a table in a transaction that can only read and write tables as a whole. It gives the same results
 * as a store that certifies rows, and more conflicts.
 */
import type { RecordBatch } from "apache-arrow";
import type { RowType } from "../row-codec/row-type.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import { tableOver } from "../table/stored-value.ts";
import type { MergeOptions, TransactionContext } from "../transaction/transaction-context.ts";
import type { TableAccess } from "./async-table.ts";
import { exactRowOf } from "./row-access.ts";

export function wholeTableAccess<R extends object>(
  tx: Pick<TransactionContext, "read" | "write" | "upsert">,
  name: string,
  type: RowType<R>,
  options: Pick<MergeOptions, "onConflict"> = {},
): TableAccess {
  const { keyColumn } = type;
  return {
    find: async (key) => exactRowOf(await tx.read(name), name, type, key),
    readAll: async () => tx.read(name),
    write: ({ row: { source, row } }) => {
      const rows = row < 0 ? type.toBatch([source as R]) : (source as RecordBatch).slice(row, row + 1);
      tx.upsert(name, rows, { ...options, keyColumn });
    },
    prepareDeletion: async (write) => {
      const batch = await tx.read(name);
      if (batch === undefined || exactRowOf(batch, name, type, write.key!) === undefined) return () => {};
      const table = tableOver(batch, keyColumnIndex(batch.schema, keyColumn, name));
      return () => tx.write(name, table.apply([write], name).toBatch(), options);
    },
  };
}
