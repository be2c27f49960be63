import { ClusterError } from "../../errors.ts";
import type { Validation } from "../../shard/validate.ts";
import type { ClusterState } from "../cluster-state.ts";
import { isWithinCertified } from "../snapshots/certified-reads.ts";

/** Validates the reads of a transaction without writes, after a read index at every shard that it read. */
export async function commitReadOnly(tx: ClusterState): Promise<void> {
  const { reads } = tx;
  if (tx.consistency !== "strict") return;
  const predicted = tx.confirmPrediction();
  if (predicted !== undefined) await predicted;
  if (reads.peeked !== undefined && reads.requests + reads.peeked.size > 1) return validateReads(tx, true);
  tx.followKeys();
  const isExempt = reads.requests <= 1 && (tx.isFresh || reads.requests === 0);
  if (!isExempt && !(tx.freshKey !== undefined && reads.areAllOf(tx.freshKey))) await validateReads(tx, true);
}

/**
 * @param isReader whether no write will be committed, so that a certified snapshot suffices (TX-21)
 * @throws ClusterError `KHONSU_SERIALIZATION_FAILURE` if something that was read has changed
 */
export async function validateReads(tx: ClusterState, isReader = false): Promise<void> {
  if (tx.isolation !== "serializable") return;
  if (tx.reads.peeked !== undefined) await validatePeeks(tx);
  if (isReader && (tx.isWithinFresh || isWithinCertified(tx) || (await tx.confirmFresh()))) return;
  await validateSome(tx, (all) => all);
}

export async function validatePeeks(tx: ClusterState): Promise<void> {
  if (await tx.arePeeksCurrent()) return;
  const message = "Cannot commit: the definition of a table that refused a call has changed";
  throw new ClusterError("KHONSU_SERIALIZATION_FAILURE", message, { retryable: true });
}

export async function validateSome(tx: ClusterState, select: (all: Validation) => Validation): Promise<void> {
  const { reads, host } = tx;
  tx.followKeys();
  const responses = await Promise.all(
    reads.shards().flatMap((shard) => {
      const from = tx.validFrom(shard);
      if (from === undefined) return [];
      const validation = select(reads.validationOf(shard, from));
      return tx.waitFor(shard, host.shards.ask(shard, { kind: "validate", validation }));
    }),
  );
  for (const response of responses) {
    if (response.kind === "outdated") tx.observe(response.clock);
    if (response.kind === "moved") host.shards.placement.learn?.(response.layout);
  }
  if (responses.some(({ kind }) => kind === "moved")) return validateSome(tx, select);
  if (responses.some(({ kind }) => kind === "outdated")) {
    const message = "Cannot commit: something that was read has changed before the last read";
    throw new ClusterError("KHONSU_SERIALIZATION_FAILURE", message, { retryable: true });
  }
}
