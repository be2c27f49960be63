/**
 * Looks up a transaction's outcome by id, for a client that got no response to its commit. The result is one
 * of the three classes of `@khonsu/2pc`.
 */
import { type OutcomeClass, outcomeClass, type TransactionId } from "@khonsu/2pc";
import { parseTransactionId } from "@khonsu/2pc/internal";
import { ClusterError, type CommitCoordinator } from "@khonsu/cluster";
import type { KeyPlacement } from "@khonsu/cluster/internal";
import type { CommitTimestamp } from "@khonsu/core/isolation";

export interface TransactionOutcome {
  readonly outcome: OutcomeClass;
  /** The commit timestamp; undefined unless the transaction has committed. */
  readonly timestamp: CommitTimestamp | undefined;
}

/**
 * Queries the transaction's home shard. If that shard has not decided yet, it aborts the transaction, so that
 * the outcome is final.
 */
export async function outcomeOf(
  coordinator: CommitCoordinator,
  id: TransactionId,
): Promise<TransactionOutcome> {
  const result = await coordinator.recover(id, [id.home]);
  return {
    outcome: outcomeClass(result),
    timestamp: result.kind === "committed" ? result.value.timestamp : undefined,
  };
}

/**
 * @throws ClusterError `KHONSU_REQUEST_MALFORMED` if the text is not the id of a transaction of this cluster
 */
export function parseOutcomeId(text: string, placement: KeyPlacement): TransactionId {
  try {
    const id = parseTransactionId(text);
    if (id.home < placement.shardCount) return id;
  } catch (cause) {
    throw new ClusterError("KHONSU_REQUEST_MALFORMED", "Cannot resolve: this is not a transaction id", {
      cause,
    });
  }
  throw new ClusterError(
    "KHONSU_REQUEST_MALFORMED",
    `Cannot resolve ${text}: its home is not a shard of this cluster`,
  );
}
