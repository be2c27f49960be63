/** What `BatchTable` needs from a transaction on a cluster beyond its `TableStore`. */

import {
  appendedDifference,
  type BatchAccess,
  type FindRows,
  type TableVersion,
  writtenDifference,
  writtenKeys,
} from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import type { Rows } from "../../values/rows.ts";
import { findRows } from "../../values/rows-by-key.ts";
import { definitionOf } from "../../values/table-writes.ts";
import type { ClusterState } from "../cluster-state.ts";
import { describingKey, metadataOfTable } from "../partitions/table-metadata.ts";
import { valueOfTable } from "../partitions/table-values.ts";
import { mergeOf } from "../write-intent.ts";
import { certainOwnMetadata } from "./own-metadata.ts";

export function shardBatches(state: ClusterState, scope: number, key: string): BatchAccess {
  const { operations } = state;
  const keysOf = () => [key, ...(state.layoutOf(key)?.keys ?? [])];
  return {
    isWritten: () => keysOf().some((each) => state.writes.get(each) !== undefined),
    schema: () => certainOwnMetadata(state, describingKey(state, key))!.schema,
    metadata: () =>
      operations.modify(
        async () => metadataOfTable(state, key),
        (metadata) => metadata,
      ),
    noteMetadataRead: () => {
      if (state.status === "open") state.tables.noteDefinitionRead(describingKey(state, key));
    },
    readValue: async (isLookup) => {
      const value = await operations.read(() => valueOfTable(state, key, isLookup));
      return (
        value && { schema: value.schema, find: (keyColumn, keys) => findRows(value, keys, keyColumn, key) }
      );
    },
    verify: () =>
      operations.read(async () => {
        for (const value of await Promise.all(keysOf().map((each) => state.value(each, true))))
          if (definitionOf(value) !== undefined) (value as Rows).verify(key);
      }),
    changesSince: (since, find) => changesSince(state, key, since, find),
    read: (start) => operations.read(async () => start()),
    write: (apply) => {
      state.checkWritable(scope);
      operations.write(() => state.tables.checking(key, apply));
    },
    modify: (start) => {
      state.checkWritable(scope);
      return operations.modify(
        async () => start(),
        (result) => result,
      );
    },
  };
}

async function changesSince(
  state: ClusterState,
  key: string,
  since: number | undefined,
  find: FindRows,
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
  const findOwn = (some: readonly KeyValue[]) => find(keyColumn, some);
  const own =
    appended ?? (positions && (await writtenDifference(keys!, positions, { keyColumn, schema }, findOwn)));
  // The program may have written the table meanwhile.
  return own && isCurrent() ? { ...found.seen, own } : undefined;
}
