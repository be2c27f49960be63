/**
 * Rows of a table in a transaction that can only read and write tables as a whole. It gives the same results
 * as a store that certifies rows, but more conflicts. Such a store does not support definitions.
 */
import { KhonsuError } from "../errors.ts";
import { DEFAULT_POLICY } from "../store/options.ts";
import { batchOfWrites } from "../table-rules/table-writes.ts";
import type { MergeOptions, TransactionContext } from "../transaction/transaction-context.ts";
import type { TableAccess } from "./async-table.ts";
import { exactRowOf, selectionIn, tableBy } from "./row-access.ts";
import { headOf } from "./table-metadata.ts";

export function wholeTableAccess(
  tx: Pick<TransactionContext, "read" | "write" | "upsert">,
  name: string,
  options: Pick<MergeOptions, "onConflict"> = {},
): TableAccess {
  const readBy = async (keyColumn: string) => {
    const batch = await tx.read(name);
    return batch && tableBy(batch, keyColumn, name);
  };
  return {
    defaultKey: DEFAULT_POLICY.keyColumn,
    head: async () => headOf(await tx.read(name)),
    find: async (type, key) => exactRowOf(await tx.read(name), name, type, key),
    readAll: async () => tx.read(name),
    select: async (keyColumn, query) => {
      const table = await readBy(keyColumn);
      return table && selectionIn(table, query, name);
    },
    count: async (keyColumn, range) => (await readBy(keyColumn))?.count(range, name) ?? 0,
    declare: () => Promise.reject(keepsNoDefinitions(name)),
    write: ({ schema, keyColumn }, writes) =>
      tx.upsert(name, batchOfWrites(schema, writes), { ...options, keyColumn }),
    prepareDeletions: async ({ keyColumn }, writes) => {
      const table = await readBy(keyColumn);
      const left = table?.apply(writes, name);
      return left === table ? () => {} : () => tx.write(name, left!.toBatch(), options);
    },
  };
}

export function keepsNoDefinitions(table: string): KhonsuError {
  const message = `Cannot define the table ${JSON.stringify(table)}: this kind of store does not support definitions`;
  return new KhonsuError("KHONSU_STORAGE_FORMAT", message);
}
