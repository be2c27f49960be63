/** The reads and writes of `BatchTable` in a transaction on a cluster. */
import {
  appendedDifference,
  type BatchAccess,
  batchOfProjected,
  definitionOf,
  SpreadTable,
  type TableVersion,
  writeRows,
  writtenDifference,
  writtenKeys,
} from "@khonsu/core/tables";
import { rowPolicy } from "@khonsu/core/transactions";
import { concatWidening, type KeyValue, type Rows } from "@khonsu/core/values";
import type { ClusterState } from "../cluster-state.ts";
import { spreadTable } from "../partitions/open-partition.ts";
import { describingKey, metadataOfTable } from "../partitions/table-metadata.ts";
import { rowOfTable, valueOfTable } from "../partitions/table-values.ts";
import { mergeOf } from "../write-intent.ts";
import { certainOwnMetadata } from "./own-metadata.ts";
import { ShardTable } from "./shard-table.ts";
import { TableOperation } from "./table-operation.ts";

/** `BatchTable` reads rows only after `metadata` has found the table. */
export function shardBatches(state: ClusterState, scope: number, key: string): BatchAccess {
  const { operations } = state;
  const policy = rowPolicy(state.policy, undefined);
  const schemaOf = () => certainOwnMetadata(state, describingKey(state, key))!.schema;
  const keysOf = () => [key, ...(state.layoutOf(key)?.keys ?? [])];
  const find: BatchAccess["find"] = async (keyColumn, keys, isLookup) => {
    const reads = keys.map((row) =>
      operations.read(async () => rowOfTable(state, key, { keyColumn, schema: schemaOf() }, row, isLookup)),
    );
    const found = (await Promise.all(reads)).filter((row) => row?.cells !== undefined);
    // Under read committed the columns may change between two rows.
    const parts = Map.groupBy(found, (row) => row!.schema);
    const batches = Array.from(parts, ([schema, rows]) =>
      batchOfProjected({ schema, rows: rows.map((row) => row!.cells!), sources: [] }),
    );
    return batches.length === 0 ? undefined : concatWidening(batches);
  };
  return {
    defaultKey: policy.keyColumn,
    isLocal: false,
    heap: state.host,
    isWritten: () => keysOf().some((each) => state.writes.get(each) !== undefined),
    layout: () => state.layoutOf(key),
    partition: (layout, number) => state.layouts.partition(layout, number),
    keepsInferredKeys: () => state.supportsTables(key),
    metadata: () =>
      operations.modify(
        async () => metadataOfTable(state, key),
        (metadata) => metadata,
      ),
    noteHeadRead: () => {
      if (state.status === "open") state.tables.noteDefinitionRead(describingKey(state, key));
    },
    find,
    select: (keyColumn, query, isLookup, within) =>
      new TableOperation(state).finish((operation) => {
        const layout = state.layoutOf(key);
        const open = layout
          ? spreadTable(operation, layout, { keyColumn })
          : new ShardTable(operation, key, keyColumn, schemaOf());
        const index = open.table.indexNumber(query.index);
        const rows =
          open instanceof SpreadTable
            ? open.select(index, query, isLookup, within)
            : open.select(index, query, isLookup);
        return batchOfProjected({ schema: open.table.schema, rows, sources: [] });
      }),
    readAll: (isLookup) => operations.read(() => valueOfTable(state, key, isLookup)),
    verify: () =>
      operations.read(async () => {
        for (const value of await Promise.all(keysOf().map((each) => state.value(each, true))))
          if (definitionOf(value) !== undefined) (value as Rows).verify(key);
      }),
    changesSince: (since) => changesSince(state, key, since, find),
    write: (keyColumn, schema, changes) => {
      state.checkWritable(scope);
      const open = () => new ShardTable(new TableOperation(state), key, keyColumn, schema);
      const write = () => writeRows(open(), changes, policy, state.writes);
      operations.write(() => state.tables.checking(key, write));
    },
  };
}

async function changesSince(
  state: ClusterState,
  key: string,
  since: number | undefined,
  find: BatchAccess["find"],
): Promise<TableVersion | undefined> {
  const found = await state.operations.read(async () => {
    // Under read committed a later write has to be based on the rows that were read (RW-11).
    const needsRows = state.isolation === "read-committed" && !state.isReadOnly;
    // Positions are those within one key, so a caller has to ask for each partition.
    if (needsRows || state.consistency === "available" || state.layoutOf(key) !== undefined) return undefined;
    const written = state.writes.get(key);
    if (written === undefined) return { seen: await state.tables.changesSince(key, since, []) };
    const [steps, table] = [mergeOf(written.intent), state.tables.known(key)];
    if (steps === undefined || table === undefined || written.uploaded !== undefined) return undefined;
    const [appended, keys] = [appendedDifference(steps, table), writtenKeys(steps, table)];
    if (appended === undefined && keys === undefined) return undefined;
    written.isReadBack = true;
    const revision = steps.onlyRows?.revision;
    const isCurrent = () => state.writes.get(key)?.intent === steps && steps.onlyRows?.revision === revision;
    const seen = await state.tables.changesSince(key, since, keys ?? []);
    return { seen, own: { appended, keys, keyColumn: table.keyColumn!, isCurrent } };
  });
  if (state.layoutOf(key) !== undefined) return undefined;
  if (found?.seen === undefined || found.own === undefined) return found?.seen;
  const { positions, schema } = found.seen;
  const { appended, isCurrent, keyColumn, keys } = found.own;
  const findOwn = (some: readonly KeyValue[]) => find(keyColumn, some, true);
  const own =
    appended ?? (positions && (await writtenDifference(keys!, positions, { keyColumn, schema }, findOwn)));
  // The program may have written the table meanwhile.
  return own && isCurrent() ? { ...found.seen, own } : undefined;
}
