/** Partitions a table, changes its layout, or joins its partitions again (PT-10). */

import { type Flow, wait } from "../access/flow.ts";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { concatWidening } from "../arrow/concat.ts";
import { KhonsuError } from "../errors.ts";
import {
  checkPartitionColumns,
  describePartitioning,
  isSamePartitioning,
  type Partitioning,
  type WantedPartitioning,
  withCount,
} from "../schema/partitioning.ts";
import { type AlterOptions, definitionRefusal } from "../table/table-change.ts";
import { guardedRows, type RuleStore } from "./rule-store.ts";
import { RuledTable } from "./ruled-table.ts";

/**
 * Rewrites all rows of a declared table, unless it has that partitioning.
 *
 * @param isNew whether the table was absent before the current operation
 */
export function* repartition(
  store: RuleStore,
  name: string,
  partitioning: Partitioning | undefined,
  isNew = false,
): Flow<void> {
  const { definition, schema } = (yield* wait(store.metadata(name)))!;
  const { partitioning: old, ...others } = definition!;
  if (isSamePartitioning(old, partitioning)) return;
  // A wrong column is refused before the rows are read.
  checkPartitionColumns(schema, others.key, others.indexes, partitioning?.by ?? []);
  if (!isNew) yield* refuseLarge(store, name, partitioning);
  const rows = isNew ? emptyBatchOf(schema) : concatWidening([...(yield* guardedRows(store, name))]);
  const next = partitioning === undefined ? others : { ...others, partitioning };
  yield* wait(store.replaceTable(name, rows, next, { onConflict: "fail" }));
  // The table may have had these partitions before.
  if (!isNew) yield* wait(store.sequences.retireRanges(RuledTable.of(name, schema, next)));
}

/** Writers wait for a conversion, and a cluster holds them back for at most 30 s (TX-56). */
const CONVERTED_ROWS_MAX = 1_500_000;
const CONVERTED_MEBIBYTES_MAX = 128;

function* refuseLarge(store: RuleStore, name: string, next: Partitioning | undefined): Flow<void> {
  const size = yield* wait(store.stored.sizeToConvert?.(name));
  if (size === undefined) return;
  const copies = next?.by.length === 0 ? next.count : 1;
  const [rows, mebibytes] = [copies * size.rows, Math.ceil((copies * size.bytes) / 2 ** 20)];
  if (rows <= CONVERTED_ROWS_MAX && mebibytes <= CONVERTED_MEBIBYTES_MAX) return;
  throw new KhonsuError(
    "KHONSU_INVALID_OPTION",
    `Cannot convert ${JSON.stringify(name)}: that would write ${rows} rows of ${mebibytes} MiB, and the limit ` +
      `is ${CONVERTED_ROWS_MAX} rows and ${CONVERTED_MEBIBYTES_MAX} MiB. Stop its writers, export it, and ` +
      "import it into a table with the new partitions",
  );
}

/** The part of `alterTable` that concerns the partitions. An option that is left out keeps its value. */
export function* alterPartitioning(store: RuleStore, name: string, options: AlterOptions): Flow<void> {
  const { partitionBy, partitions } = options;
  if (partitionBy === undefined && partitions === undefined) return;
  const old = (yield* wait(store.metadata(name)))!.definition!.partitioning;
  const by = partitionBy === null ? undefined : (partitionBy ?? old?.by);
  if (by === undefined && partitions !== undefined)
    throw definitionRefusal(name, "partitions needs partitionBy");
  yield* repartition(store, name, by && withCount({ by: [...by], count: partitions ?? old?.count }));
}

/** `defineTable` runs at every start, so it must not rewrite a declared table. */
export function refuseOtherPartitioning(
  name: string,
  stored: Partitioning | undefined,
  wanted: WantedPartitioning,
): void {
  if (isSamePartitioning(stored, withCount({ by: wanted.by, count: wanted.count ?? stored?.count }))) return;
  throw definitionRefusal(
    name,
    `it is ${describePartitioning(stored)}, but is declared as ${describePartitioning(wanted)}. Convert it ` +
      "with the options partitionBy and partitions of alterTable",
  );
}
