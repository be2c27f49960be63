/** Reads tables for an export. Of a partitioned table only one partition is in memory at a time. */
import { listPartitions, missingPartitionsText, partitionedTables } from "@khonsu/cluster/internal";
import type { ScanOptions, TransactionContext } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { contains } from "@khonsu/core/isolation";
import { emptyBatchOf, internalsOf, type PartitionLayout } from "@khonsu/core/tables";
import { scanPlan } from "@khonsu/core/transactions";

/** The rows of an ordinary key, or where those of a partitioned table are. */
export interface FoundTable {
  readonly key: string;
  readonly rows: RecordBatch;
  readonly layout: PartitionLayout | undefined;
}

/**
 * The selected tables in key order. A partitioned one has a layout, and no rows.
 *
 * @param isPartial whether the store may lack shards, and so the marker of a table whose partitions it has
 */
export async function* findTables(
  tx: TransactionContext,
  options: ScanOptions,
  isPartial: boolean,
): AsyncGenerator<FoundTable, void, undefined> {
  const { range } = scanPlan(options);
  const known = partitionedTables(isPartial ? await listPartitions(tx) : []);
  const unmarked = Array.from(known, ([key, { layout, schema }]) => ({
    key,
    rows: emptyBatchOf(schema),
    layout,
  }))
    .filter(({ key }) => contains(range, key))
    .sort((a, b) => (a.key < b.key ? -1 : 1));
  for await (const [key, rows, layout] of internalsOf(tx).scanStored(options)) {
    while (unmarked.length > 0 && unmarked[0]!.key <= key) {
      const table = unmarked.shift()!;
      if (table.key !== key) yield table;
    }
    yield { key, rows, layout };
  }
  yield* unmarked;
}

/**
 * The rows of a table, in at least one batch.
 *
 * @param onIncomplete receives a text that names the missing partitions, after the last batch
 */
export async function* batchesOfTable(
  tx: TransactionContext,
  { rows, layout }: FoundTable,
  onIncomplete: (text: string) => void,
): AsyncGenerator<RecordBatch, void, undefined> {
  if (layout === undefined) return yield rows;
  const missing: number[] = [];
  for (const [number, key] of layout.keys.entries()) {
    missing.push(number);
    // The transaction would keep the result of `read` until it ends.
    for await (const [, batch] of tx.scan({ from: key, to: `${key}\0` })) {
      missing.pop();
      yield batch;
      if (layout.isCopied) return;
    }
  }
  if (missing.length === layout.keys.length) yield rows;
  if (missing.length > 0) onIncomplete(missingPartitionsText({ layout, missing }));
}
