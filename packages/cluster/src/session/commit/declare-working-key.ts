/**
 * The migration of a working key in a cluster, which a current client brings about before its first write
 * that could lose that key (TB-34). It is an ordinary transaction, so that the replicas need no rule for it.
 */
import type { TransactionContext } from "@khonsu/core";
import { columnsOfKey, internalsOf, ownKeyOf } from "@khonsu/core/tables";

/**
 * Makes the working key of the table its primary key. If the column holds a null or a duplicate, the table
 * keeps all rows and loses the key. Does nothing if another client has been faster.
 */
export async function declareWorkingKey(tx: TransactionContext, name: string): Promise<void> {
  const internals = internalsOf(tx);
  const metadata = await internals.batchTable(name).metadata();
  const keyColumn = ownKeyOf(metadata);
  if (keyColumn === undefined || metadata!.definition !== undefined) return;
  // The shard has checked the rows for the list, which spares this client a copy of them.
  const [listed] = await internals.listTables({ key: name });
  if (listed!.definition !== undefined) await tx.defineTable(name, { key: columnsOfKey(keyColumn) });
  else await internals.replaceTable(name, (await tx.read(name))!, undefined);
}
