/**
 * Loads a backup into an empty cluster. It reads the backup twice: first to check that it is complete, then
 * to write the keys in batches, one transaction each. A restore that fails halfway leaves some of the keys
 * and reports that. It can be restarted from the beginning, because rewriting a key changes nothing (BK-3).
 *
 * A large value is uploaded, so that each value appears atomically and with its definition (BK-4).
 */

import type { TransactionContext } from "@khonsu/core";
import { isJobTable, isKeyOfJobs } from "@khonsu/core/internal";
import {
  loadRows,
  restoreMarks,
  SEQUENCES,
  stageRows,
  type TableDefinition,
  type TransferOptions,
  tableOfKey,
  type UploadingStore,
} from "@khonsu/core/tables";
import { ClusterError } from "../errors.ts";
import type { ClusterSession } from "../session/cluster-session.ts";
import { ALL_STORED, type BackupManifest, type BackupProgress, isRestorable } from "./backup-frames.ts";
import {
  type BackupValue,
  groupForRestore,
  readValues,
  type SmallValue,
  skipValue,
  wholeValue,
} from "./backup-values.ts";
import { jobTablesLast } from "./job-tables-last.ts";
import { pauseNewJobs, withPausedJobs } from "./pause-jobs.ts";
import { surveyBackup } from "./read-backup.ts";
import { type PlanOptions, planRestore, type RestorePlan, setAside } from "./reconcile/restore-plan.ts";
import {
  completePartitions,
  conversionOf,
  incompleteTables,
  markersFirst,
  restoreMarker,
  StagedPartitions,
  stageKept,
} from "./restore-partitions.ts";
import { keepMarks, type RestoredStore, verifyRestore } from "./restore-rules.ts";

export interface RestoreOptions {
  /**
   * Whether this resumes an earlier restore of the same backup, so that the cluster may have keys. Default:
   * false.
   */
  readonly resume?: boolean | undefined;
  /** Whether the partitions that a rescued backup lacks are created without rows. Default: false. */
  readonly fillMissing?: boolean | undefined;
  /**
   * Whether the rows of a rescued backup that do not fit the definition of their partitioned table go to a
   * new table, whose name ends in `_rescued`. Default: false, which refuses such a backup.
   */
  readonly setAside?: boolean | undefined;
  /**
   * Whether the jobs of an app may run. Default: false, which pauses them until `khonsu jobs resume`, since
   * they may already have run, and may call other services.
   */
  readonly runJobs?: boolean | undefined;
  /** The number of keys in one transaction. At least 1. Default 200. */
  readonly keysPerTransaction?: number | undefined;
  /** The number of concurrent transactions. At least 1. Default 4. */
  readonly transactionsMax?: number | undefined;
  readonly onProgress?: ((progress: BackupProgress) => void) | undefined;
}

/**
 * Restores a backup. No other client may write meanwhile.
 *
 * @returns the manifest, which has `areJobsPaused` if the restore has paused the jobs of an app
 * @param open starts reading the backup from the beginning; called at least twice
 * @throws ClusterError `KHONSU_BACKUP_CORRUPT`, `KHONSU_RESTORE_NOT_EMPTY`: nothing was written
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`: nothing was written, since partitions do not fit each other
 * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`: all keys were written, and some rows lack their parents
 * @throws KhonsuError `KHONSU_STORAGE_CORRUPT`: all keys were written, and some tables lack partitions
 * @throws any other error: some keys may have been written; retry with `resume`
 */
export async function restore(
  session: ClusterSession,
  open: () => AsyncIterable<Uint8Array>,
  options: RestoreOptions = {},
): Promise<BackupManifest & { readonly areJobsPaused?: true }> {
  const { hasJobs, manifest, partitioned } = await surveyBackup(open());
  if (options.resume !== true) await assertEmpty(session);
  const planning: PlanOptions = {
    store: {
      transact: (body) => session.transact(body),
      upload: (key, batches, { mode }) => session.upload(key, batches, { inlineBytes: 0, mode }),
    },
    read: () => readValues(open()),
    replaces: true,
    setsAside: options.setAside === true,
    remedy: "setAside and fillMissing",
  };
  const plan = await planRestore(partitioned, planning);
  await setAside(plan, planning);
  const { keysPerTransaction = 200, transactionsMax = 4, onProgress } = options;
  const runsJobs = options.runJobs === true;
  let [keys, bytes] = [0, 0];
  const writing = new Set<Promise<unknown>>();
  const failures: unknown[] = [];
  const onEntry = (size: number) => (bytes += size);
  const values = jobTablesLast((isFirstPass) => readValues(open(), isFirstPass ? { onEntry } : {}));
  const declared = await restoreValues(values, {
    store: planning.store,
    keysMax: keysPerTransaction,
    plan,
    runsJobs,
    howToWrite,
    async commit({ rows, write, isAwaited }) {
      const transact = async (): Promise<void> => {
        await session.transact(write);
        keys += rows.size;
        onProgress?.({ keys, bytes });
      };
      if ([...rows.keys()].some(isJobTable)) await Promise.all(writing);
      if (failures.length > 0) throw failures[0];
      if (isAwaited) return transact();
      while (writing.size >= transactionsMax) await Promise.race(writing);
      if (failures.length > 0) throw failures[0];
      const pending = transact().catch((error: unknown) => failures.push(error));
      writing.add(pending);
      void pending.finally(() => writing.delete(pending));
    },
  });
  await Promise.all(writing);
  if (failures.length > 0) throw failures[0];
  const incomplete = await completePartitions(session, plan, options.fillMissing === true);
  if (incomplete.length > 0) throw incompleteTables(incomplete, "resume this one with fillMissing");
  await verifyRestore(session, declared);
  return hasJobs && !runsJobs ? { ...manifest, areJobsPaused: true } : manifest;
}

async function assertEmpty(session: ClusterSession): Promise<void> {
  const found = await session.transact(
    async (tx) => {
      for (const range of ALL_STORED)
        for await (const [key] of tx.scanStored(range)) if (isRestorable(key)) return tableOfKey(key);
      return undefined;
    },
    { readOnly: true },
  );
  if (found === undefined) return;
  throw new ClusterError(
    "KHONSU_RESTORE_NOT_EMPTY",
    `Cannot restore: the cluster holds ${JSON.stringify(found)}. Restore into an empty one, or resume an earlier restore`,
  );
}

/** How the transactions of a restore are committed. `khonsu restore` records its progress in them. */
export interface RestoreTarget {
  readonly store: RestoredStore & UploadingStore;
  /** The maximum number of keys in one transaction. */
  readonly keysMax: number;
  /** For the partitioned tables of the backup. */
  readonly plan: RestorePlan;
  /** Unless this is set, the transactions that write jobs also pause them (AP-54). */
  readonly runsJobs: boolean;
  howToWrite(definition: TableDefinition | undefined): TransferOptions;
  /** Whether an earlier run has committed the next part, which then needs no upload. */
  isNextPartDone?(): boolean;
  commit(part: {
    /** The number of rows by key. */
    readonly rows: ReadonlyMap<string, number>;
    readonly write: (tx: TransactionContext) => Promise<void>;
    /**
     * Whether `commit` must wait for the transaction. The rows of a large value are freed when it returns,
     * and partitions need their marker.
     */
    readonly isAwaited: boolean;
  }): Promise<void>;
}

/**
 * BK-4: each value is written whole and with its definition. A large one is a separate part.
 *
 * @returns the keys of the declared tables, for `verifyRestore`
 */
export async function restoreValues(
  values: AsyncIterable<BackupValue>,
  target: RestoreTarget,
): Promise<ReadonlySet<string>> {
  const declared = new Set<string>();
  const optionsFor = (definition: TableDefinition | undefined) => ({
    ...target.howToWrite(definition),
    isRestore: true,
  });
  const { plan } = target;
  const commit: RestoreTarget["commit"] = (part) =>
    target.commit({
      ...part,
      async write(tx) {
        await part.write(tx);
        const hasJobs = [...part.rows.keys()].some((key) => declared.has(key) && isKeyOfJobs(key));
        if (hasJobs && !target.runsJobs) await pauseNewJobs(tx);
      },
    });
  const restored = restorable(target.runsJobs ? values : withPausedJobs(values));
  for await (const part of groupForRestore(markersFirst(restored, plan), target.keysMax)) {
    const isDone = target.isNextPartDone?.() === true;
    for (const { key, definition } of [part].flat()) if (definition !== undefined) declared.add(key);
    if (Array.isArray(part)) {
      const rows = new Map(part.map(({ key, batch }) => [key, batch.numRows]));
      const written = isDone ? [] : (await Promise.all(part.map((value) => converted(plan, value)))).flat();
      const write = async (tx: TransactionContext): Promise<void> => {
        await Promise.all(written.map(({ key, definition }) => keepMarks(tx, key, definition)));
        for (const { key, batch, definition } of written)
          await (key === SEQUENCES
            ? restoreMarks(tx, batch)
            : loadRows(tx, key, batch, optionsFor(definition)));
      };
      await commit({ rows, write, isAwaited: false });
      continue;
    }
    const { key, definition } = part;
    const options = optionsFor(definition);
    await using partitions = new StagedPartitions(target.store);
    if (part.kind === "marker") {
      const table = plan.tables.get(key)!;
      const isKept = isDone || plan.unchanged.has(key);
      if (!isKept) await stageKept(target.store, table, partitions);
      const write = async (tx: TransactionContext) =>
        isKept ? undefined : restoreMarker(tx, table, partitions, options);
      await commit({ rows: new Map([[key, 0]]), write, isAwaited: true });
      continue;
    }
    const convert = conversionOf(plan, key);
    if (convert !== undefined) {
      const rows = await wholeValue(part);
      if (!isDone) await partitions.add(await convert(rows));
      const ofPartitions = optionsFor(plan.tables.get(tableOfKey(key))!.definition);
      const write = (tx: TransactionContext) => partitions.writeIn(tx, ofPartitions);
      await commit({ rows: new Map([[key, rows.numRows]]), write, isAwaited: true });
      continue;
    }
    const { batches } = part;
    // The marks are compared with the stored ones, so they stay in memory.
    const store = key === SEQUENCES ? {} : target.store;
    const staged = isDone ? undefined : await stageRows(store, key, batches, undefined, options.mode);
    let count = staged?.numRows ?? 0;
    if (staged === undefined) for await (const { numRows } of batches) count += numRows;
    const write = async (tx: TransactionContext): Promise<void> => {
      await keepMarks(tx, key, definition);
      await (key === SEQUENCES ? restoreMarks(tx, staged!.batch!) : staged!.writeIn(tx, options));
    };
    await commit({ rows: new Map([[key, count]]), write, isAwaited: true }).finally(() => staged?.drop());
  }
  return declared;
}

/** The backup of a stopped node has all its keys, and so has one that an earlier release has made. */
async function* restorable(values: AsyncIterable<BackupValue>): AsyncGenerator<BackupValue, void, undefined> {
  for await (const value of values) {
    if (isRestorable(value.key)) yield value;
    else await skipValue(value);
  }
}

/** The value itself, or the partitions that are written in its place. */
async function converted(plan: RestorePlan, value: SmallValue): Promise<SmallValue[]> {
  const partitions = await conversionOf(plan, value.key)?.(value.batch);
  if (partitions === undefined) return [value];
  const { definition } = plan.tables.get(tableOfKey(value.key))!;
  return Array.from(partitions, ([key, batch]) => ({ ...value, key, batch, definition }));
}

/**
 * Two transactions with the same key write the same rows, so that either may win. This happens after an
 * unknown outcome. The cluster has no other definitions, so a plain write is enough for an undeclared value.
 */
function howToWrite(definition: TableDefinition | undefined): TransferOptions {
  return { mode: definition === undefined ? "write" : "replace", definition, onConflict: "replace" };
}
