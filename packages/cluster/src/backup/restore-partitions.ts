/**
 * What a restore does for partitioned tables (BK-5, BK-6). It writes a table's marker before its partitions.
 * Until the last of them is there, whatever needs a missing one fails. Without the marker the table would
 * read as absent, and a program could create it again over the restored partitions.
 */
import { KhonsuError, type TransactionContext } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { codeOf } from "@khonsu/core/errors";
import {
  describePartitioning,
  emptyBatchOf,
  internalsOf,
  isPartitionKey,
  isSamePartitioning,
  loadRows,
  type StagedRows,
  stageRows,
  type TransferOptions,
  tableOfKey,
  type UploadingStore,
} from "@khonsu/core/tables";
import { type BackupValue, type Marker, skipValue } from "./backup-values.ts";
import { missingPartitionsText, type PartitionedTable } from "./partitioned-tables.ts";
import { convertRows } from "./reconcile/convert-rows.ts";
import { type RestorePlan, storedRows } from "./reconcile/restore-plan.ts";
import { hasForm, type TablePlan } from "./reconcile/table-plan.ts";
import { keepMarks, type RestoredStore } from "./restore-rules.ts";

/** The values with each marker before its table's first partition, and without those of ordinary tables. */
export async function* markersFirst(
  values: AsyncIterable<BackupValue>,
  { tables }: RestorePlan,
): AsyncGenerator<BackupValue | Marker, void, undefined> {
  const begun = new Set<TablePlan>();
  for await (const value of values) {
    const { key, definition } = value;
    const table = tables.get(tableOfKey(key));
    if (table !== undefined && !begun.has(table)) {
      begun.add(table);
      yield { kind: "marker", key: table.layout.table, definition: table.definition };
    }
    // A marker has no rows.
    const hasRows = definition?.partitioning === undefined || (table !== undefined && isPartitionKey(key));
    if (hasRows) yield value;
    else await skipValue(value);
  }
}

/**
 * Undefined if the value of a key is written as it is. Otherwise it returns the function that gives the
 * partitions to write in its place, which may be none.
 */
export function conversionOf(
  { tables }: RestorePlan,
  key: string,
): ((rows: RecordBatch) => Promise<Map<string, RecordBatch>>) | undefined {
  const plan = tables.get(tableOfKey(key));
  if (plan === undefined) return undefined;
  const used = plan.used.find((each) => each.source.isOfBackup && each.key === key);
  if (used === undefined) return async () => new Map();
  return hasForm(used.source, plan) ? undefined : (rows) => convertRows(plan, used, rows);
}

/** Partitions that one transaction writes. A cluster has their rows beforehand, so they need not fit here. */
export class StagedPartitions implements AsyncDisposable {
  readonly #store: UploadingStore;
  readonly #staged: StagedRows[] = [];

  constructor(store: UploadingStore) {
    this.#store = store;
  }

  async add(partitions: ReadonlyMap<string, RecordBatch>): Promise<void> {
    for (const [key, rows] of partitions) {
      async function* batches() {
        yield rows;
      }
      this.#staged.push(await stageRows(this.#store, key, batches(), undefined, "replace"));
    }
  }

  async writeIn(tx: TransactionContext, options: TransferOptions): Promise<void> {
    for (const staged of this.#staged) await staged.writeIn(tx, options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#staged.map((staged) => staged.drop()));
  }
}

/** Converts the partitions that only the target has, so that the backups of survivors complete each other. */
export async function stageKept(
  store: RestoredStore,
  plan: TablePlan,
  staged: StagedPartitions,
): Promise<void> {
  for (const used of plan.used.filter(({ source }) => !source.isOfBackup))
    await staged.add(await convertRows(plan, used, await storedRows(store, used.key)));
}

/** Replaces a table by its marker and the partitions that it keeps, so that no interruption loses those. */
export async function restoreMarker(
  tx: TransactionContext,
  { definition, layout, schema }: PartitionedTable,
  kept: StagedPartitions,
  options: TransferOptions,
): Promise<void> {
  await keepMarks(tx, layout.table, definition);
  await loadRows(tx, layout.table, emptyBatchOf(schema), options);
  await kept.writeIn(tx, options);
}

/**
 * Writes the missing copies of copied tables, and gives each complete table its latest layout.
 *
 * @param fillsMissing whether other missing partitions are created without rows
 * @returns the tables that still lack partitions
 * @internal
 */
export async function completePartitions(
  store: RestoredStore,
  { tables }: RestorePlan,
  fillsMissing: boolean,
  onNotice?: (text: string) => void,
): Promise<PartitionedTable[]> {
  const incomplete: PartitionedTable[] = [];
  for (const table of tables.values()) {
    const missing = table.missing.length === 0 ? [] : await fillPartitions(store, table, fillsMissing);
    if (missing.length > 0) incomplete.push({ ...table, missing });
  }
  for (const table of tables.values()) {
    const { layout, partitioning } = table;
    if (isSamePartitioning(layout.partitioning, partitioning)) continue;
    if (!(await repartition(store, table))) {
      const [now, latest] = [layout.partitioning, partitioning].map(describePartitioning);
      onNotice?.(`${JSON.stringify(layout.table)} is ${now}, although its latest definition is ${latest}`);
    }
  }
  return incomplete;
}

/** The table is too large (PT-10), it or a child lacks partitions, or a reference is broken. */
const NOT_CONVERTED = new Set<unknown>([
  "KHONSU_INVALID_OPTION",
  "KHONSU_STORAGE_CORRUPT",
  "KHONSU_SCHEMA_MISMATCH",
]);

/** @returns false if the table cannot be converted at present */
async function repartition(store: RestoredStore, { layout, partitioning }: TablePlan): Promise<boolean> {
  const options = { partitionBy: partitioning?.by ?? null, partitions: partitioning?.count };
  try {
    await store.transact((tx) => tx.alterTable(layout.table, options));
    return true;
  } catch (error) {
    if (NOT_CONVERTED.has(codeOf(error))) return false;
    throw error;
  }
}

/** @returns the partitions that are still missing */
function fillPartitions(
  store: RestoredStore,
  table: PartitionedTable,
  fillsMissing: boolean,
): Promise<number[]> {
  const { definition, layout, schema } = table;
  return store.transact(async (tx) => {
    const [stored] = await internalsOf(tx).listTables({ key: layout.table });
    const present = stored?.partitions?.map(({ key }) => key) ?? [];
    const absent = table.missing.filter((number) => !present.includes(layout.keys[number]!));
    const copy = layout.isCopied && present.length > 0 ? await tx.read(present[0]!) : undefined;
    if (copy === undefined && !fillsMissing) return absent;
    const options = { mode: "replace", definition, isRestore: true } as const;
    for (const number of absent)
      await loadRows(tx, layout.keys[number]!, copy ?? emptyBatchOf(schema), options);
    return [];
  });
}

/** @param remedy how the caller lets a restore create them without rows @internal */
export function incompleteTables(tables: readonly PartitionedTable[], remedy: string): KhonsuError {
  const which = tables.map(missingPartitionsText).join(", and ");
  return new KhonsuError(
    "KHONSU_STORAGE_CORRUPT",
    `All keys are restored, but ${which}. Restore a backup that has them, or ${remedy} to continue without their rows`,
  );
}
