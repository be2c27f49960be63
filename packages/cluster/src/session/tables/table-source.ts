/** How `KeyedTable` opens the tables of a cluster. */
import type { TableSource } from "@khonsu/core/tables";
import { chunksOf } from "@khonsu/core/values";
import { openPartition, partitionMetadata, spreadTable } from "../partitions/open-partition.ts";
import { valueOfTable } from "../partitions/table-values.ts";
import { ownMetadata } from "./own-metadata.ts";
import { prepareDefinition } from "./own-tables.ts";
import { ShardTable } from "./shard-table.ts";
import type { TableOperation } from "./table-operation.ts";

export const SHARD_TABLES: TableSource<TableOperation> = {
  open(operation, name, keyColumn, schema) {
    const { state, routed } = operation;
    if (routed !== undefined) return openPartition(operation, routed, name, keyColumn, schema);
    if (state.mayHaveRules(name)) operation.awaited("metadata", () => ownMetadata(state, name));
    operation.checkLayout(name);
    return new ShardTable(operation, name, keyColumn, schema);
  },
  layout(operation, name, type) {
    operation.routed = operation.state.layoutOf(name, type.partitioning);
    return operation.routed;
  },
  partition: ({ state }, layout, number) => state.layouts.partition(layout, number),
  spread: (operation, layout, keyColumn) => spreadTable(operation, layout, { keyColumn }),
  rules: ({ state }) => state.rules,
  declared(operation, name) {
    if (operation.routed !== undefined) return partitionMetadata(operation, operation.routed, name);
    const metadata = operation.awaited("metadata", () => ownMetadata(operation.state, name));
    operation.checkLayout(name);
    return metadata?.definition === undefined ? undefined : metadata;
  },
  define(operation, name, change, wanted) {
    if (wanted === undefined)
      operation.awaited("define", () => prepareDefinition(operation.state, name, change))();
    else operation.awaited("define", () => operation.state.rules.define(name, change, wanted));
    operation.forgetReads();
  },
  batches(operation, _, name) {
    const value = operation.awaited("all", () => valueOfTable(operation.state, name));
    return value && chunksOf(value);
  },
};
