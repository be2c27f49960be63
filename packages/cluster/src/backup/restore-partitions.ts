/**
 * What a restore does for partitioned tables (BK-5, BK-6). It writes a table's marker before its partitions.
 * Until the last of them is there, whatever needs a missing one fails. Without the marker the table would
 * read as absent, and a program could create it again over the restored partitions.
 */
import { KhonsuError, type TransactionContext } from "@khonsu/core";
import {
  emptyBatchOf,
  encodeDefinition,
  isPartitionKey,
  type LoadOptions,
  loadRows,
  NO_RULES,
  type TableDefinition,
  tableOfKey,
  transferOf,
} from "@khonsu/core/tables";
import { type BackupValue, skipValue } from "./backup-values.ts";
import { lacksRows, missingPartitionsText, type PartitionedTable } from "./partitioned-tables.ts";
import { keepMarks, type RestoredStore } from "./restore-rules.ts";

type Tables = ReadonlyMap<string, PartitionedTable>;

/** The values with each marker before its table's first partition, and without those of other layouts. */
export async function* markersFirst(
  values: AsyncIterable<BackupValue>,
  tables: Tables,
): AsyncGenerator<BackupValue, void, undefined> {
  const begun = new Set<PartitionedTable>();
  for await (const value of values) {
    const { key, definition } = value;
    const table = tables.get(tableOfKey(key));
    if (table !== undefined && !begun.has(table)) {
      begun.add(table);
      yield { kind: "marker", key: table.layout.table, definition: table.definition, table };
    }
    const isLeftOver = isPartitionKey(key) && definition?.partitioning !== undefined;
    if (table === undefined ? !isLeftOver : table.layout.keys.includes(key)) yield value;
    else await skipValue(value);
  }
}

/**
 * Replaces a table by its marker. If the backup has only some partitions, the same table keeps its others, so
 * that the backups of several survivors complete each other.
 */
export async function restoreMarker(
  tx: TransactionContext,
  table: PartitionedTable,
  options: LoadOptions,
): Promise<void> {
  const { definition, layout, schema } = table;
  if (lacksRows(table)) {
    const [stored] = await transferOf(tx).listTables({
      key: layout.table,
      bytesMin: Number.POSITIVE_INFINITY,
    });
    const hasSameColumns = stored?.schema.names.join("\0") === schema.names.join("\0");
    if (hasSameColumns && stored.definition && ownText(stored.definition) === ownText(definition)) return;
  }
  await keepMarks(tx, layout.table, definition);
  await loadRows(tx, layout.table, emptyBatchOf(schema), options);
}

/** The referrers are left out, since a restore adds those of the target. */
function ownText(definition: TableDefinition): string {
  return encodeDefinition({ ...definition, rules: { ...(definition.rules ?? NO_RULES), referrers: [] } });
}

/**
 * Writes the missing copies of copied tables.
 *
 * @param fillsMissing whether other missing partitions are created without rows
 * @returns the tables that still lack partitions
 * @internal
 */
export async function completePartitions(
  store: RestoredStore,
  tables: Tables,
  fillsMissing: boolean,
): Promise<PartitionedTable[]> {
  const incomplete: PartitionedTable[] = [];
  for (const table of tables.values()) {
    if (table.missing.length === 0) continue;
    const { definition, layout, schema } = table;
    const missing = await store.transact(async (tx) => {
      const [stored] = await transferOf(tx).listTables({ key: layout.table });
      const present = stored?.partitions?.map(({ key }) => key) ?? [];
      const absent = table.missing.filter((number) => !present.includes(layout.keys[number]!));
      const copy = layout.isCopied && present.length > 0 ? await tx.read(present[0]!) : undefined;
      if (copy === undefined && !fillsMissing) return absent;
      const options = { mode: "replace", definition, isRestore: true } as const;
      for (const number of absent)
        await loadRows(tx, layout.keys[number]!, copy ?? emptyBatchOf(schema), options);
      return [];
    });
    if (missing.length > 0) incomplete.push({ ...table, missing });
  }
  return incomplete;
}

/** @param remedy how the caller lets a restore create them without rows @internal */
export function incompleteTables(tables: readonly PartitionedTable[], remedy: string): KhonsuError {
  const which = tables.map(missingPartitionsText).join(", and ");
  return new KhonsuError(
    "KHONSU_STORAGE_CORRUPT",
    `All keys are restored, but ${which}. Restore a backup that has them, or ${remedy} to continue without their rows`,
  );
}
