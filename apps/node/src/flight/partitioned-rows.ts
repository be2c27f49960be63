/** Reads a partitioned table one partition at a time, since it may not fit into the memory of a node. */
import type { ClusterTransaction } from "@khonsu/cluster";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import {
  emptyBatchOf,
  internalsOf,
  layoutOf,
  missingPartition,
  type TableSummary,
} from "@khonsu/core/tables";
import { sameSchema, widestSchema } from "@khonsu/core/values";
import { fitBatch } from "@khonsu/files/values";
import { batchesOfTable } from "../tables/table-batches.ts";

/** A key with its rows, or a partitioned table whose rows have not been read. */
type Scanned = { readonly key: string; readonly batch: RecordBatch } | TableSummary;

/** Undefined unless the table is partitioned. */
export async function partitionedTable(
  tx: ClusterTransaction,
  key: string,
): Promise<TableSummary | undefined> {
  return (await internalsOf(tx).listTables({ key })).find(({ partitions }) => partitions !== undefined);
}

/** The keys with a prefix, in order. */
export async function* scanTables(
  tx: ClusterTransaction,
  prefix: string,
): AsyncGenerator<Scanned, void, undefined> {
  for await (const [key, batch, layout] of internalsOf(tx).scanStored({ prefix }))
    yield layout === undefined ? { key, batch } : (await partitionedTable(tx, key))!;
}

/** A dictionary may have outgrown its indices in some partitions, but a stream has one schema. */
export function schemaOfPartitions({ schema, partitions = [] }: TableSummary): Schema {
  return partitions.every((each) => sameSchema(each.schema, schema)) ? schema : widestSchema(schema);
}

/** One batch for each partition, or one for a copied table. */
export async function* partitionRows(
  tx: ClusterTransaction,
  table: TableSummary,
): AsyncGenerator<RecordBatch, void, undefined> {
  const { key, definition, partitions = [] } = table;
  const layout = layoutOf(key, definition)!;
  const schema = schemaOfPartitions(table);
  // The client gets no rows of an incomplete table.
  const missing = layout.keys.find((each) => !partitions.some((partition) => partition.key === each));
  if (missing !== undefined) throw missingPartition(layout, missing);
  for await (const batch of batchesOfTable(tx, { key, layout, rows: emptyBatchOf(schema) }, () => {}))
    yield sameSchema(batch.schema, schema) ? batch : fitBatch(batch, schema);
}
