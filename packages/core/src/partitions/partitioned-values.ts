/** Presents the values and summaries of partitions as those of their table. */
import type { RecordBatch } from "apache-arrow";
import type { ListOptions, TableSummary } from "../access/table-listing.ts";
import { PARTITION_PREFIX } from "../partition-key.ts";
import { type BatchValue, fromChunks } from "../table/chunked-value.ts";
import { layoutOf } from "../table/partition-layout.ts";
import { andThen, type MaybePromise } from "../transaction/promise.ts";

/** @param batches those of all partitions, in turn @internal */
export function joinPartitions(batches: readonly RecordBatch[]): BatchValue {
  const filled = batches.filter(({ numRows }) => numRows > 0);
  return fromChunks(filled.length === 0 ? batches.slice(0, 1) : filled);
}

/**
 * Lists tables, each partitioned one with the rows and bytes of its partitions.
 *
 * @param list gives the keys as they are stored
 * @internal
 */
export function listWithPartitions(
  options: ListOptions,
  list: (options: ListOptions) => MaybePromise<TableSummary[]>,
): MaybePromise<TableSummary[]> {
  return andThen(list(options), (tables) => {
    if (!tables.some(({ key, definition }) => layoutOf(key, definition) !== undefined)) return tables;
    const names = options.key === undefined ? (options.prefix ?? "") : `${options.key}\u0000`;
    return andThen(list({ prefix: PARTITION_PREFIX + names, isListed: options.isListed }), (stored) => {
      const byKey = new Map(stored.map((each) => [each.key, each]));
      return tables.map((table) => withPartitions(table, byKey));
    });
  });
}

function withPartitions(table: TableSummary, byKey: ReadonlyMap<string, TableSummary>): TableSummary {
  const layout = layoutOf(table.key, table.definition);
  if (layout === undefined) return table;
  const partitions = layout.keys.flatMap((key, number) => {
    const found = byKey.get(key);
    if (found === undefined) return [];
    const { rows, bytes, schema, shard } = found;
    return [{ key, number, rows, bytes, schema, shard }];
  });
  const counted = layout.isCopied ? partitions.slice(0, 1) : partitions;
  const sum = (name: "rows" | "bytes") => counted.reduce((total, each) => total + each[name], 0);
  return { ...table, rows: sum("rows"), bytes: sum("bytes"), partitions };
}
