/** Tells the writes that add data from those that a full shard still accepts (TX-63). */
import { hasNewJob, isJobTable, isSystemTable } from "@khonsu/core/internal";
import { decodeBatches } from "@khonsu/core/values";
import type { ShardStateMachine } from "../shard/state-machine.ts";
import type { KeyOperation, Write } from "../shard/transaction.ts";
import type { ShardValue } from "../shard/values/shard-value.ts";
import { RowList } from "../values/row-list.ts";

/** The approximate memory overhead of a write, excluding its key and rows. */
const WRITE_BYTES = 512;
/** A table without rows is never larger than this, unless it has thousands of columns. */
const EMPTY_BYTES_MAX = 2 ** 17;

/** The approximate size of the writes in memory. */
export function writtenBytes(writes: readonly Write[]): number {
  let bytes = 0;
  for (const { key, operation } of writes) {
    bytes += WRITE_BYTES + key.length;
    if (operation.kind === "put") bytes += operation.value.length;
    if (operation.kind === "merge") for (const { rows } of operation.steps) bytes += rows.length;
    if (operation.kind === "rows") for (const { put } of operation.steps) bytes += put?.length ?? 0;
  }
  return bytes;
}

/** The first of the writes that adds data to the shard. */
export function firstAddition(writes: readonly Write[], { versions }: ShardStateMachine): Write | undefined {
  return writes.find((write) => addsData(write, versions.newest(write.key)?.value));
}

function addsData({ definition, key, operation }: Write, stored: ShardValue | undefined): boolean {
  if (isSystemTable(key)) return isJobTable(key) && writtenRows(operation).some(holdsNewJob);
  switch (operation.kind) {
    case "rows":
      return operation.steps.some(({ put }) => put !== undefined);
    case "merge":
      // An app declares its tables before it serves, and a deletion of rows needs a declared table (TB-34).
      return stored?.definition !== undefined || operation.steps.some(({ change }) => change === undefined);
    case "put": {
      const storedBytes = stored?.byteLength ?? 0;
      // A deletion that declares its table writes the remaining rows, which padding may make no smaller.
      if (
        definition !== undefined &&
        stored?.definition === undefined &&
        operation.value.length <= storedBytes
      )
        return false;
      // DELETE in a table without a key writes the remaining rows, and TRUNCATE writes none.
      return operation.value.length >= storedBytes && !isEmptyTable(operation.value);
    }
    case "delete":
    case "ensure":
      return false;
  }
}

function writtenRows(operation: KeyOperation): Uint8Array[] {
  if (operation.kind === "put") return [operation.value];
  if (operation.kind === "rows") return operation.steps.flatMap(({ put }) => put ?? []);
  if (operation.kind !== "merge") return [];
  return operation.steps.flatMap(({ change, rows }) => (change === undefined ? [rows] : []));
}

function holdsNewJob(bytes: Uint8Array): boolean {
  try {
    const list = new RowList(bytes);
    return hasNewJob(list.schema, list.changes ?? list.cells);
  } catch {
    // The rows are in an upload, or are damaged.
    return true;
  }
}

function isEmptyTable(value: Uint8Array): boolean {
  try {
    return value.length <= EMPTY_BYTES_MAX && decodeBatches(value).every(({ numRows }) => numRows === 0);
  } catch {
    return false;
  }
}
