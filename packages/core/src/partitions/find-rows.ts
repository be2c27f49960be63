/** Looks up rows of a partitioned table by their keys. */
import type { RecordBatch } from "apache-arrow";
import type { TableAccess } from "../access/table-access.ts";
import type { DeclaredTable, TableStore } from "../access/table-store.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import { doRowsFit } from "../arrow/schema.ts";
import { batchOfProjected } from "../engine/projected-rows.ts";
import { cellsOf } from "../engine/table-reader.ts";
import type { PartitionLayout } from "../table/partition-layout.ts";

/**
 * Call it within a step. A `SpreadTable` would fetch the definition of each partition first, and refuse one
 * that has changed. A lookup by key uses no other index, and each row brings its columns with it.
 *
 * @param keyColumn the key of the table, which contains the partition columns (PT-5)
 */
export function findInPartitions(
  store: TableStore,
  layout: PartitionLayout,
  { keyColumn, schema }: Omit<DeclaredTable, "definition">,
  keys: readonly KeyValue[],
  isLookup: boolean,
): RecordBatch {
  const opened = new Map<string, TableAccess>();
  const find = (key: KeyValue) => {
    const partition = store.partition(layout, layout.numberOfKey(keyColumn, key));
    const open = opened.get(partition) ?? store.reopen(partition, keyColumn, schema, layout);
    opened.set(partition, open);
    const row = open.find(key, isLookup);
    return row === undefined ? [] : [{ schema: open.table.schema, cells: cellsOf(open.table, row) }];
  };
  const found = store.together(keys, find).flat();
  const columns = found[0]?.schema ?? schema;
  // Under read committed the columns may change between two partitions.
  if (found.some((row) => !doRowsFit(columns, row.schema))) throw store.redefined(layout.table);
  return batchOfProjected({ schema: columns, rows: found.map(({ cells }) => cells), sources: [] });
}
