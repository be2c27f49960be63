/** Reads what a statement names as a table: the rows of one key, or of all keys with a prefix. */

import type { MaybePromise } from "@khonsu/core";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { offeredInternalsOf, type PartitionFilter, versionOfValue } from "@khonsu/core/tables";
import { toRecordBatch } from "@khonsu/core/values";
import { columnsOf, sameColumns } from "./columns.ts";
import { combineKeys, type KeyRows } from "./combine-keys.ts";
import { readCatalog } from "./information-schema.ts";
import { withCatalog } from "./listing.ts";
import { mapInSlices } from "./many-keys.ts";
import type { TableRef } from "./names.ts";
import { haveLayout, type SelectedPartitions, selectPartitions } from "./partitions.ts";
import type { Snapshot } from "./snapshot.ts";

export interface TableValue {
  readonly schema: Schema;
  readonly batches: readonly RecordBatch[];
  /** The same for the same rows; undefined if they are not committed. */
  readonly identity: string | undefined;
  /** Set if these are all committed rows of one key. */
  readonly of?: { readonly key: string; readonly version: number } | undefined;
  /** Set for a prefix: the same rows by key, as they are stored. */
  readonly keys?: readonly KeyRows[] | undefined;
  /** Set for a partitioned table: the same rows by partition. The engine caches each of them. */
  readonly parts?: readonly TableValue[] | undefined;
  /** Whether it lacks some partitions of its table. */
  readonly isPruned?: boolean | undefined;
}

export function identityOf(key: string, version: number): string {
  return JSON.stringify([key, version]);
}

/** @param within the result may have the rows of other partitions too */
export async function readValue(
  snapshot: Snapshot,
  ref: TableRef,
  within?: PartitionFilter,
): Promise<TableValue | undefined> {
  snapshot.reads?.push(ref);
  if (ref.isList) {
    const rows = await withCatalog(snapshot, (tx) => readCatalog(tx, ref.view));
    return { schema: rows.schema, batches: [rows], identity: undefined };
  }
  if (ref.prefix !== undefined) return readPrefix(snapshot, ref.prefix);
  const selected = selectPartitions(snapshot, ref.key, within);
  return (selected && (await readPartitions(snapshot, selected))) ?? readKey(snapshot, ref.key);
}

/** Undefined if the layout is outdated. A read of the table by its name then finds the current one. */
async function readPartitions(
  snapshot: Snapshot,
  selected: SelectedPartitions,
): Promise<TableValue | undefined> {
  const { keys, layout } = selected;
  const parts = await Promise.all(keys.map((key) => readKey(snapshot, key)));
  if (!parts.every((part) => part !== undefined) || !(await haveLayout(snapshot, selected))) return undefined;
  const { schema } = parts[0]!;
  const columns = columnsOf(schema);
  // Under read committed the columns may change between two partitions.
  if (!parts.every((part) => sameColumns(columnsOf(part.schema), columns))) return undefined;
  const isPruned = !layout.isCopied && keys.length < layout.keys.length;
  return { schema, batches: parts.flatMap(({ batches }) => batches), identity: undefined, parts, isPruned };
}

/**
 * A value with its version, which identifies it in the cache. Under read committed a commit can come between
 * two reads: the value is then read last, so that a write is certified against it, and has no version (SQ-3).
 */
async function versioned<T>(
  { tx, written }: Snapshot,
  key: string,
  read: () => MaybePromise<T>,
): Promise<readonly [value: T, version: number | undefined]> {
  const table = offeredInternalsOf(tx).batchTable?.(key);
  if (written.has(key) || table?.isWritten || table?.layout) return [await read(), undefined];
  const version = await versionOfValue(tx, key);
  const value = await read();
  return version === (await versionOfValue(tx, key)) ? [value, version] : [await read(), undefined];
}

async function readKey(snapshot: Snapshot, key: string): Promise<TableValue | undefined> {
  const [table, version] = await versioned(snapshot, key, () => snapshot.tx.readTable(key));
  if (table === undefined) return undefined;
  // The store may have another copy of apache-arrow.
  const batches = (table.batches.length === 0 ? [table] : table.batches).map(toRecordBatch);
  return {
    schema: batches[0]!.schema,
    batches,
    identity: version === undefined ? undefined : identityOf(key, version),
    of: version === undefined ? undefined : { key, version },
  };
}

async function readPrefix(snapshot: Snapshot, prefix: string): Promise<TableValue | undefined> {
  const found = await readKeys(snapshot, prefix);
  if (found.length === 0) return undefined;
  const isCommitted = found.every(({ version }) => version !== undefined);
  const identity = isCommitted ? JSON.stringify(found.map(({ key, version }) => [key, version])) : undefined;
  return { ...(await combineKeys(prefix, found)), identity, keys: found };
}

interface KeyVersion extends KeyRows {
  readonly version: number | undefined;
}

async function readKeys(snapshot: Snapshot, prefix: string): Promise<KeyVersion[]> {
  const { tx } = snapshot;
  const values = new Map<string, KeyVersion | undefined>();
  const read = async (key: string) => {
    const [batch, version] = await versioned(snapshot, key, () => tx.read(key));
    values.set(key, batch && { key, batch: toRecordBatch(batch), version });
  };
  const isInCluster = "snapshot" in tx;
  for await (const [key] of tx.scan({ prefix })) {
    values.set(key, undefined);
    // With a snapshot, the current key of a scan needs no request.
    if (isInCluster && tx.snapshot !== undefined) await read(key);
  }
  if (isInCluster && tx.snapshot === undefined) await mapInSlices([...values.keys()], read);
  // An embedded store is read in one turn of the event loop, and so are the keys that the transaction writes.
  const isPending = (key: string) =>
    values.get(key)?.version === undefined || offeredInternalsOf(tx).batchTable?.(key).isWritten;
  await Promise.all([...values.keys()].filter(isPending).map(read));
  return [...values.values()].filter((each) => each !== undefined);
}
