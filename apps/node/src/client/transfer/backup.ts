/** Writes all keys of one snapshot to a file, and restores a store from such a file. */

import { pauseJobs } from "@khonsu/app/internal";
import {
  backupFrames,
  completePartitions,
  incompleteTables,
  jobTablesLast,
  keysToBackUp,
  lacksRows,
  missingPartitionsText,
  type PartitionedTable,
  type PlanOptions,
  partitionedTables,
  planRestore,
  restoreValues,
  setAside,
  tablesToBackUp,
  verifyRestore,
} from "@khonsu/cluster/internal";
import type { TransactionContext } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { isPartitionKey, partitionNameOf, tableOfKey } from "@khonsu/core/tables";
import { writeFile } from "@khonsu/files/internal";
import { renameDurably } from "../../durable-file.ts";
import type { Phase, Progress } from "../../progress.ts";
import { requireAllShards, restoredJobsNotice } from "../manage-jobs.ts";
import type { StoreClient } from "../store-client.ts";
import { checkBackup, readBackup } from "./backup-file.ts";
import { Import, type Imported } from "./import-parts.ts";
import { type Counts, type Exported, writeSnapshot } from "./write-snapshot.ts";

/** The maximum number of keys that a restore writes in one transaction. */
const PART_KEYS = 64;

/**
 * The file gets its name only once it is complete.
 * @throws FileError; the errors of a transaction
 */
export async function backUp(store: StoreClient, path: string, progress: Progress): Promise<Exported> {
  const temporary = `${path}.backing-up`;
  const phase = progress.begin(`Backing up to ${path}`);
  try {
    return await writeSnapshot(store, {
      path,
      temporary,
      write: async (tx, counts) => {
        const options = { madeAtMs: Date.now(), tables: await tablesToBackUp(tx) };
        const partitioned = [...partitionedTables(options.tables).values()];
        counts.incomplete = partitioned.filter(lacksRows).map(missingPartitionsText);
        await writeFile(temporary, backupFrames(entriesOf(tx, counts, phase), options));
      },
      finish: () => renameDurably(temporary, path),
    });
  } finally {
    phase.end();
  }
}

async function* entriesOf(
  tx: TransactionContext,
  exported: Counts,
  phase: Phase,
): AsyncGenerator<readonly [string, RecordBatch]> {
  const rowsOf = rowCounter();
  const partitioned = new Set<string>();
  for await (const [key, batch] of keysToBackUp(tx)) {
    const name = tableOfKey(key);
    if (!partitioned.has(name)) exported.keys++;
    if (isPartitionKey(key)) partitioned.add(name);
    exported.rows += rowsOf(key, batch.numRows);
    phase.update(exported.keys);
    yield [key, batch];
  }
}

/** Returns how many of a key's rows are reported. Of a copied table, only the first copy counts. */
function rowCounter(): (key: string, rows: number) => number {
  const copied = new Set<string>();
  return (key, rows) => {
    const name = partitionNameOf(key);
    if (name?.isCopy !== true) return rows;
    if (copied.has(name.table)) return 0;
    copied.add(name.table);
    return rows;
  };
}

interface RestoreOptions {
  readonly exists: "fail" | "replace";
  readonly restart?: true;
  readonly fillMissing?: true;
  readonly setAside?: true;
  readonly runJobs?: true;
  /** Receives a sentence for each table that is not restored as it is in the backup, and one about jobs. */
  readonly onNotice?: (text: string) => void;
}

/**
 * @throws FileError if the file is damaged, and KhonsuError `KHONSU_SCHEMA_MISMATCH` if partitions do not
 * fit each other, both before anything is written; otherwise as `importParts`
 */
export async function restore(
  store: StoreClient,
  path: string,
  options: RestoreOptions,
  progress: Progress,
): Promise<Imported> {
  const { hasJobs, manifest, partitioned } = await checkBackup(path);
  const { digest, bytes, snapshot } = manifest;
  const planning: PlanOptions = {
    store,
    read: () => readBackup(path, manifest, () => {}),
    replaces: options.exists === "replace",
    setsAside: options.setAside === true,
    remedy: "--set-aside --fill-missing",
    onNotice: options.onNotice,
  };
  const plan = await planRestore(partitioned, planning);
  // Earlier releases split a backup into different parts, so their progress records must not match.
  const parts = plan.isMixed ? "mixed" : "tables";
  const source = `${digest.toString(36)}-${bytes.toString(36)}-${snapshot.toString(36)}-${parts}`;
  const run = new Import(store, source, {
    ...options,
    prefix: "",
    remedy: "give --exists replace to overwrite it",
  });
  const phase = progress.begin(`Restoring ${path}`, bytes);
  let read = 0;
  const onEntry = (size: number): void => {
    read += size;
    phase.update(read);
  };
  const rowsOf = rowCounter();
  const byTable = (rows: ReadonlyMap<string, number>): Map<string, number> => {
    const sums = new Map<string, number>();
    for (const [key, count] of rows)
      sums.set(tableOfKey(key), (sums.get(tableOfKey(key)) ?? 0) + rowsOf(key, count));
    return sums;
  };
  const pause = async (): Promise<void> => {
    if (hasJobs && options.runJobs !== true) requireAllShards(await pauseJobs(store), "paused");
  };
  let declared: ReadonlySet<string>;
  let incomplete: readonly PartitionedTable[];
  try {
    await run.begin();
    // A job of the target would change restored rows, and do so again once its own row is restored.
    if (options.exists === "replace") await pause();
    await setAside(plan, planning);
    const values = jobTablesLast((isFirstPass) =>
      readBackup(path, manifest, isFirstPass ? onEntry : () => {}),
    );
    declared = await restoreValues(values, {
      store,
      keysMax: PART_KEYS,
      plan,
      runsJobs: options.runJobs === true,
      howToWrite: (definition) =>
        options.exists === "replace"
          ? { mode: "replace", definition }
          : { mode: definition === undefined ? "write" : "replace", definition, ifAbsent: true },
      isNextPartDone: () => run.isNextPartDone,
      commit: ({ rows, write }) => run.addWhole(byTable(rows), write),
    });
    // The target may have further job tables.
    await pause();
    incomplete = await completePartitions(store, plan, options.fillMissing === true, options.onNotice);
    await run.end();
  } catch (error) {
    throw run.explain(error);
  } finally {
    phase.end();
  }
  const notice = hasJobs ? await restoredJobsNotice(store, declared) : undefined;
  if (notice !== undefined) options.onNotice?.(notice);
  if (incomplete.length > 0)
    throw incompleteTables(incomplete, "this one with --exists replace --fill-missing");
  await verifyRestore(store, declared);
  return run.result;
}
