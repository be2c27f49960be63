/**
 * TB-34: a table has a primary key exactly if it is declared. Clients before 0.6.0 also write rows by a plain
 * column name into a table without a definition, which leaves it a _working key_. Such a key chooses the
 * column of later upserts, but any write of the whole table loses it.
 *
 * Those clients and their log entries keep their verdicts. A current client marks its transactions with
 * `declaresKeys`, and the shard refuses a marked write in two cases:
 *
 * - The table has a working key, which the write could lose or break. The client turns it into a primary key,
 *   and runs the transaction again. Changes of single rows by that key are safe, and are not refused.
 * - The write would leave a working key. The client remembered the table as declared, but it was dropped.
 */
import { memoize } from "@khonsu/core/internal";
import { definitionOfKey, encodeDefinition, isInferredKey, ownKeyOf } from "@khonsu/core/tables";
import { canBePrimaryKey } from "../../values/table-writes.ts";

import { RowError } from "../row-error.ts";
import type { ShardTransaction, Write } from "../transaction.ts";
import type { ShardValue } from "../values/shard-value.ts";
import type { Versions } from "../versions.ts";

/** The first table that a marked transaction may not write until it is declared. */
export function tableToDeclare(
  { declaresKeys, writes }: ShardTransaction,
  versions: Versions,
): string | undefined {
  return declaresKeys === true
    ? writes.find((write) => needsDeclaration(write, versions.newest(write.key)?.value))?.key
    : undefined;
}

function needsDeclaration({ definition, operation }: Write, table: ShardValue | undefined): boolean {
  if (table?.definition !== undefined || definition !== undefined) return false;
  if (operation.kind === "delete" || operation.kind === "ensure") return false;
  const hasWorkingKey = ownKeyOf(table) !== undefined;
  if (operation.kind === "put") return hasWorkingKey;
  if (operation.kind === "rows") {
    if (!hasWorkingKey) return !isInferredKey(operation.keyColumn);
    return operation.keyColumn !== table!.keyColumn || operation.isDefaultKey === true;
  }
  const { steps } = operation;
  if (steps[0]?.change !== undefined) return false;
  const first = steps.find(({ change, keyColumn }) => (change ?? keyColumn) !== undefined);
  return (
    hasWorkingKey || (first !== undefined && first.change === undefined && !isInferredKey(first.keyColumn!))
  );
}

/**
 * The definition that a list of tables shows, and that a backup therefore stores. A working key counts as the
 * primary key that the next write will make of it.
 */
export function listedDefinition(table: ShardValue): string | undefined {
  const isWorkingKey = table.definition === undefined && ownKeyOf(table) !== undefined;
  return isWorkingKey && hasUsableKey(table)
    ? encodeDefinition(definitionOfKey(table.keyColumn!))
    : table.definition;
}

/** The test indexes all rows, and a page may list the tables again and again. */
const hasUsableKey = memoize((table: ShardValue): boolean => {
  try {
    return canBePrimaryKey(table.peek(), table.keyColumn!);
  } catch (error) {
    // A value that cannot be decoded is listed without columns.
    if (error instanceof RowError) return false;
    throw error;
  }
});
