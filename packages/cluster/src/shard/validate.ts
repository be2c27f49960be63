/**
 * Validation of strict read-only transactions (TX-21). Timestamp order is a serialization order, but not the
 * real-time order: a reader at a timestamp could see a later commit and miss an earlier one. If everything
 * that it read is still the newest after its last read, then it was all the newest at one moment, and the
 * reader is serialized there.
 */
import type { TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { type HomeResponse, isHarmlessToValidation } from "./blockers.ts";
import { type EpochRefusal, preparedOn } from "./read.ts";
import { isOutdated } from "./row-conflicts.ts";
import type { Prepared, ShardStateMachine } from "./state-machine.ts";
import type { PointRead, RowsRead } from "./transaction.ts";

/** The reads of a strict transaction in this shard. */
export interface Validation {
  readonly snapshot: CommitTimestamp;
  readonly reads: readonly PointRead[];
  /** The parts of ranges that were read. */
  readonly ranges: readonly KeyRange[];
  /** Undefined: no individual rows. */
  readonly rows?: readonly RowsRead[] | undefined;
  /** The shard epoch in the client's map (SH-1). Default: 0. */
  readonly epoch?: number | undefined;
}

/** @internal */
export type ValidationResult =
  | { readonly kind: "valid" }
  | EpochRefusal
  /**
   * Something has a newer version, or the snapshot is below the GC threshold. The client reads again at or
   * above `clock`.
   */
  | { readonly kind: "outdated"; readonly clock: CommitTimestamp }
  /** The reads are valid unless one of these transactions has committed. */
  | { readonly kind: "blocked"; readonly holders: readonly TransactionId[] };

/**
 * Whether everything that was read is still the newest. The caller has taken a read index at the leader after
 * the last read in any shard, and `shard` has applied everything up to it.
 *
 * @param homeResponse the response from the home shard of a blocking transaction, after a read index taken
 * after the validation began
 * @internal
 */
export function validate(
  shard: ShardStateMachine,
  { snapshot, reads, ranges, rows, epoch }: Validation,
  homeResponse: HomeResponse = () => undefined,
): ValidationResult {
  const refusal = shard.migration.refuse(epoch);
  if (refusal !== undefined) return refusal;
  const { versions, clock } = shard;
  const isCurrent =
    snapshot >= versions.gcThreshold &&
    reads.every(({ key, version }) => versions.identity(key) === version) &&
    ranges.every((range) => versions.newerIn(range, snapshot) === undefined) &&
    (rows === undefined || !rows.some((read) => isOutdated(versions, read, snapshot)));
  if (!isCurrent) return { kind: "outdated", clock };
  const counts = (prepared: Prepared) =>
    !isHarmlessToValidation(homeResponse(prepared.id), prepared, snapshot);
  const holders = preparedOn(shard, { reads, ranges, rows }, counts);
  return holders.length > 0 ? { kind: "blocked", holders } : { kind: "valid" };
}
