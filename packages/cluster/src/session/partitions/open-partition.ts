/** Opens the partitions of a table for an operation of `KeyedTable` or of the rules. */
import type { Schema } from "@khonsu/core/apache-arrow";
import {
  doRowsFit,
  encodeDefinition,
  isSameKeyName,
  type PartitionLayout,
  type PartitionOpener,
  SpreadTable,
  type TableAccess,
  type TableMetadata,
} from "@khonsu/core/tables";
import { awaitLocalSnapshot, localTable } from "../tables/local-table.ts";
import { ownMetadata } from "../tables/own-metadata.ts";
import { ShardTable } from "../tables/shard-table.ts";
import { MissingRead, type TableOperation } from "../tables/table-operation.ts";
import { converted } from "./layouts.ts";

/** The metadata of a partition that has the layout. @throws MissingRead */
export function partitionMetadata(
  operation: TableOperation,
  layout: PartitionLayout,
  key: string,
): TableMetadata {
  const { state } = operation;
  awaitLocalSnapshot(state, key);
  // A replica in this process has it without a request.
  if (!state.tables.isKnown(key)) localTable(state, key);
  const own = operation.inPartition(layout, key);
  const metadata = own.awaited("metadata", () => ownMetadata(state, key));
  own.checkLayout(key, !layout.fits(metadata?.definition));
  return metadata!;
}

/** A blind write to a table without rules fetches nothing, since the commit checks the layout. */
export function openPartition(
  operation: TableOperation,
  layout: PartitionLayout,
  key: string,
  keyColumn: string,
  schema: Schema,
): TableAccess {
  const { state } = operation;
  awaitLocalSnapshot(state, key);
  const local = localTable(state, key);
  if (
    local !== undefined &&
    layout.fits(local.table.definition) &&
    isSameKeyName(local.table.keyColumn, keyColumn)
  )
    return local;
  if (state.mayHaveRules(key) || !state.layouts.isConfirmed(layout))
    partitionMetadata(operation, layout, key);
  const own = operation.inPartition(layout, key);
  own.checkLayout(key);
  return new ShardTable(own, key, keyColumn, schema);
}

interface SpreadOptions {
  /** Default: the key of the table. */
  readonly keyColumn?: string | undefined;
  /** Default: that of a partition. */
  readonly metadata?: Omit<TableMetadata, "keyColumn">;
  /** It is told each partition that the operation uses, once its definition is known. */
  readonly onOpen?: (key: string) => void;
}

/** @throws MissingRead */
export function spreadTable(
  operation: TableOperation,
  layout: PartitionLayout,
  { keyColumn, metadata: given, onOpen }: SpreadOptions,
): SpreadTable {
  const { state } = operation;
  const keyOf = (number: number | undefined) => state.layouts.partition(layout, number);
  const metadata = given ?? partitionMetadata(operation, layout, keyOf(undefined));
  const opener: PartitionOpener = {
    heap: state.host,
    keyOf,
    open(key, table) {
      const { definition, schema } = partitionMetadata(operation, layout, key);
      // Under read committed a read may bring a newer table, in which cells have other positions.
      if (
        encodeDefinition(definition!) !== encodeDefinition(metadata.definition!) ||
        !doRowsFit(metadata.schema, schema)
      )
        throw converted(layout.table);
      onOpen?.(key);
      return openPartition(operation, layout, key, table.keyColumn, schema);
    },
    together(keys, step) {
      const results = keys.map((key) => operation.attempt(() => step(key)));
      const missing = results.filter((result) => result instanceof MissingRead);
      if (missing.length > 0) throw new MissingRead(Promise.all(missing.map(({ arrival }) => arrival)));
      return results as ReturnType<typeof step>[];
    },
    noteRefusal: (error) => error,
  };
  return new SpreadTable(layout, metadata, opener, keyColumn);
}
