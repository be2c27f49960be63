/**
 * Decides whether a read or a validation may ignore a prepared transaction, given the response of its home
 * shard. It may never ignore one whose outcome has expired: the home shard may have discarded a commit that
 * this replica still has to apply.
 */
import type { TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { Prepared, ShardStatus } from "./state-machine.ts";

/**
 * The status of a transaction at its home shard, read after a read index; undefined if that shard was not
 * queried.
 */
export type HomeResponse = (id: TransactionId) => ShardStatus | undefined;

/** TX-18: the transaction has ended, and none of its writes is visible at `timestamp`. */
export function isHarmlessAt(response: ShardStatus | undefined, timestamp: CommitTimestamp): boolean {
  return (
    response?.kind === "aborted" || (response?.kind === "committed" && response.value.timestamp > timestamp)
  );
}

/**
 * TX-24: the transaction had not committed when its home shard was queried. That happened after the read
 * began, so the older version was the newest then.
 */
export function isHarmlessToNewest(response: ShardStatus | undefined): boolean {
  return response?.kind === "aborted" || response?.kind === "prepared" || response?.kind === "unknown";
}

/**
 * TX-21: the transaction had not committed when its home shard was queried, after the validation began, and
 * will commit above the snapshot.
 */
export function isHarmlessToValidation(
  response: ShardStatus | undefined,
  { timestamp }: Prepared,
  snapshot: CommitTimestamp,
): boolean {
  return response?.kind === "aborted" || (timestamp > snapshot && isHarmlessToNewest(response));
}
