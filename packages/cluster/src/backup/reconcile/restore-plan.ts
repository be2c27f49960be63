/**
 * Plans the restore of all partitioned tables of a backup, before anything is written (BK-7). Rows that need
 * another form are converted once on trial, since only they show whether they obey a new rule.
 */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { codeOf, messageOf } from "@khonsu/core/errors";
import { declaredSchema, internalsOf, layoutOf, stageRows, type UploadingStore } from "@khonsu/core/tables";
import { type BackupValue, skipValue, wholeValue } from "../backup-values.ts";
import { lacksRows, type StoredHead } from "../partitioned-tables.ts";
import type { RestoredStore } from "../restore-rules.ts";
import { convertRows } from "./convert-rows.ts";
import { asideName, conversionNotices, irreconcilable, orderNotices } from "./notices.ts";
import { hasForm, planTable, type RowSource, sourcesOf, type TablePlan } from "./table-plan.ts";

/** @internal */
export interface PlanOptions {
  readonly store: RestoredStore & UploadingStore;
  /** Begins at the start of the backup. */
  readonly read: () => AsyncIterable<BackupValue>;
  /** Whether a table of the target may get another definition. */
  readonly replaces: boolean;
  /** Whether rows that do not fit their table go to a new one. Otherwise they are refused. */
  readonly setsAside: boolean;
  /** How the caller chooses `setsAside`. */
  readonly remedy: string;
  readonly onNotice?: ((text: string) => void) | undefined;
}

/** @internal */
export interface RestorePlan {
  readonly tables: ReadonlyMap<string, TablePlan>;
  /** The tables whose marker the target has already, with the planned form. */
  readonly unchanged: ReadonlySet<string>;
  /** The rows that have no place in their table, by its name. */
  readonly leftOver: readonly (readonly [string, RowSource])[];
  /** Whether some table has several forms in the backup itself. */
  readonly isMixed: boolean;
}

const MISFIT = new Set<unknown>(["KHONSU_CONSTRAINT_VIOLATED", "KHONSU_SCHEMA_MISMATCH"]);

/**
 * @param heads those of the backup, by their tables
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if rows do not fit their table
 * @internal
 */
export async function planRestore(
  heads: ReadonlyMap<string, readonly StoredHead[]>,
  options: PlanOptions,
): Promise<RestorePlan> {
  const [tables, unchanged] = [new Map<string, TablePlan>(), new Set<string>()];
  const leftOver: (readonly [string, RowSource])[] = [];
  const texts: string[] = [];
  let isMixed = false;
  for (const [name, ofTable] of heads) {
    const sources = sourcesOf(name, ofTable, true);
    isMixed ||= sources.length > 1;
    // An ordinary table has all its rows, so only partitions that are known to be later replace some.
    if (sources[0]!.definition?.partitioning === undefined) {
      for (const source of sources.slice(1)) leftOver.push([name, source]);
      continue;
    }
    const { plan, isUnchanged, notices } = await planWithTarget(name, sources, options);
    tables.set(name, plan);
    texts.push(...notices);
    if (isUnchanged) unchanged.add(name);
    for (const source of plan.misfits.keys()) leftOver.push([name, source]);
  }
  const refused = [...tables.values()].filter(({ misfits }) => misfits.size > 0);
  if (refused.length > 0 && !options.setsAside) throw irreconcilable(refused, options.remedy);
  for (const text of texts) options.onNotice?.(text);
  return { tables, unchanged, leftOver, isMixed };
}

async function planWithTarget(name: string, sources: readonly RowSource[], options: PlanOptions) {
  const refused = new Map<RowSource, string>();
  let stored: readonly RowSource[] | undefined;
  for (;;) {
    let plan = planTable(name, sources, refused);
    const own = plan;
    // A backup with all partitions replaces the table.
    if (own.missing.length > 0) stored ??= sourcesOf(name, await storedHeads(options.store, name), false);
    const kept = (stored ?? []).filter((source) => options.replaces || hasForm(source, own));
    if (kept.length > 0) plan = planTable(name, [...sources, ...kept], refused);
    const misfit = await firstMisfit(plan, options);
    if (misfit === undefined) {
      const fits = (source: RowSource) => hasForm(source, plan) && kept.includes(source);
      // The copies of a table are replaced together.
      const isUnchanged = lacksRows(own) && kept.length > 0 && stored!.every(fits);
      return { plan, isUnchanged, notices: [...conversionNotices(plan), ...orderNotices(plan, kept)] };
    }
    refused.set(...misfit);
  }
}

async function storedHeads(store: RestoredStore, name: string): Promise<StoredHead[]> {
  const [table] = await store.transact((tx) => internalsOf(tx).listTables({ key: name }));
  if (table === undefined) return [];
  const { definition, partitions = [] } = table;
  return [table, ...partitions].map(({ key, schema }) => ({
    key,
    definition,
    schema: declaredSchema(schema),
  }));
}

async function firstMisfit(plan: TablePlan, options: PlanOptions): Promise<[RowSource, string] | undefined> {
  const converted = plan.used.filter(({ source }) => !hasForm(source, plan));
  for (const [source, used] of Map.groupBy(converted, (each) => each.source)) {
    const keys = used.map(({ key }) => key);
    for await (const [key, rows] of rowsOf(source, keys, options)) {
      try {
        await convertRows(plan, used[keys.indexOf(key)]!, rows);
      } catch (error) {
        if (!MISFIT.has(codeOf(error))) throw error;
        return [source, `the latest refuses the rows of an earlier one (${messageOf(error)})`];
      }
    }
  }
  return undefined;
}

/** The rows of some keys, of which one is in memory at a time. */
async function* rowsOf(
  { isOfBackup }: RowSource,
  keys: readonly string[],
  { read, store }: PlanOptions,
): AsyncGenerator<readonly [string, RecordBatch], void, undefined> {
  if (!isOfBackup) {
    for (const key of keys) yield [key, await storedRows(store, key)];
    return;
  }
  for await (const value of read()) {
    if (keys.includes(value.key)) yield [value.key, await wholeValue(value)];
    else await skipValue(value);
  }
}

export async function storedRows(store: RestoredStore, key: string): Promise<RecordBatch> {
  return (await store.transact((tx) => tx.read(key)))!;
}

/**
 * Writes the rows that have no place in their table to new tables, or else says that they are left out. It
 * comes first, so that an interrupted restore has dropped no rows of the target.
 *
 * @internal
 */
export async function setAside({ leftOver }: RestorePlan, options: PlanOptions): Promise<void> {
  const { onNotice, remedy, setsAside, store } = options;
  for (const [name, source] of leftOver) {
    const table = JSON.stringify(name);
    if (!setsAside) {
      onNotice?.(
        `${table} is restored as an ordinary table. Its partitions from before or after a conversion may have other rows, which ${remedy} keeps`,
      );
      continue;
    }
    const key = await unusedName(store, name);
    const keys = source.keys.slice(0, layoutOf(name, source.definition)?.isCopied ? 1 : undefined);
    async function* batches() {
      for await (const [, rows] of rowsOf(source, keys, options)) yield rows;
    }
    const staged = await stageRows(store, key, batches(), undefined, "write");
    await store.transact((tx) => staged.writeIn(tx, { ifAbsent: true })).finally(() => staged.drop());
    onNotice?.(`${JSON.stringify(key)} has the rows that do not fit ${table}`);
  }
}

async function unusedName(store: RestoredStore, table: string): Promise<string> {
  for (let number = 1; ; number++) {
    const key = asideName(table, number);
    if (!(await store.transact((tx) => tx.has(key)))) return key;
  }
}
