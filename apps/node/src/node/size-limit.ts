/**
 * Rejects a transaction whose part in a shard would exceed the maximum size of a log entry. No replica could
 * ever accept it, so trying each replica would only waste time. Remote clients are rejected earlier, by the
 * size of their request.
 */
import { ClusterError, type CommitCoordinator } from "@khonsu/cluster";
import type { ShardTransaction } from "@khonsu/cluster/internal";

/** The maximum size of a read, a range or a write without its keys and rows. */
const OVERHEAD_BYTES = 64;
/** The maximum size of the key of a row that was read, without its text. */
const ROW_KEY_BYTES = 32;
/** The maximum size of a key in a list, without its text. */
const LIST_ITEM_BYTES = 4;
/** The maximum size of a key's code unit in UTF-8. */
const BYTES_PER_CODE_UNIT = 3;

/** @param bytesMax the limit for the part of a transaction in one shard */
export function limited(inner: CommitCoordinator, bytesMax: number): CommitCoordinator {
  return {
    commit: (id, requests) => {
      // The votes of the other shards, and the decision, name the keys whose writes were ignored.
      const ignored = requests.size === 1 ? 0 : ignorableBytes(requests.values());
      for (const [shard, request] of requests) {
        const bytes = bytesOf(request) + ignored;
        if (bytes <= bytesMax) continue;
        const message = `Cannot commit: the transaction's part in shard ${shard} takes up to ${bytes} bytes, and limits.messageBytes is ${bytesMax}`;
        return Promise.reject(new ClusterError("KHONSU_TRANSACTION_TOO_LARGE", message));
      }
      return inner.commit(id, requests);
    },
    recover: (id, participants) => inner.recover(id, participants),
  };
}

function ignorableBytes(requests: Iterable<ShardTransaction>): number {
  let bytes = 0;
  for (const { writes } of requests) {
    for (const { key, onConflict, operation } of writes) {
      const resolutions =
        operation.kind === "rows" ? operation.steps.map((step) => step.onConflict) : [onConflict];
      if (resolutions.includes("ignore")) bytes += LIST_ITEM_BYTES + Buffer.byteLength(key);
    }
  }
  return bytes;
}

/** An upper bound on the entry's size. */
function bytesOf({ ranges, readBack, reads, rows: rowReads = [], writes }: ShardTransaction): number {
  let units = 0;
  let bytes = OVERHEAD_BYTES * (1 + reads.length + ranges.length + writes.length);
  for (const { key } of reads) units += key.length;
  for (const { low, high } of ranges) units += low.length + (high?.length ?? 0);
  for (const key of readBack) units += key.length;
  for (const { key, operation, definition = "" } of writes) {
    units += key.length + definition.length;
    if (operation.kind === "put") bytes += operation.value.length;
    if (operation.kind === "merge")
      for (const { rows, change = "" } of operation.steps)
        bytes += rows.length + change.length * BYTES_PER_CODE_UNIT + OVERHEAD_BYTES;
    if (operation.kind === "rows") {
      units += operation.keyColumn.length;
      for (const { put, deleted } of operation.steps)
        bytes += (put?.length ?? 0) + (deleted?.length ?? 0) + OVERHEAD_BYTES;
    }
  }
  for (const { key, keyColumn, rows, query = "" } of rowReads) {
    bytes += OVERHEAD_BYTES + ROW_KEY_BYTES * rows.length;
    units += key.length + keyColumn.length + query.length;
    for (const row of rows) if (typeof row === "string") units += row.length;
  }
  return bytes + units * BYTES_PER_CODE_UNIT;
}
