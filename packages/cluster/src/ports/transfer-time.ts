/**
 * The time that timeouts allow for the size of a request. If a large one were resent as early as a small one,
 * its copies would fill a slow link, and keep heartbeats from arriving.
 */
import type { KeyOperation, ShardTransaction } from "../shard/transaction.ts";

/** The lowest assumed speed of a network, in bytes per millisecond. This is about 8 Mbit/s. */
export const SLOW_BYTES_PER_MS = 1000;

/** How long the values of a transaction may take from one node to another. */
export function transferMs({ writes }: ShardTransaction): number {
  return Math.floor(writes.reduce((sum, { operation }) => sum + bytesOf(operation), 0) / SLOW_BYTES_PER_MS);
}

function bytesOf(operation: KeyOperation): number {
  switch (operation.kind) {
    case "put":
      return operation.value.length;
    case "merge":
      return operation.steps.reduce((sum, { rows }) => sum + rows.length, 0);
    case "rows":
      return operation.steps.reduce(
        (sum, { put, deleted }) => sum + (put?.length ?? 0) + (deleted?.length ?? 0),
        0,
      );
    default:
      return 0;
  }
}
