/**
 * Validation of strict read-only transactions (TX-21). Timestamp order is a serialization order, but not the
 * real-time order: a reader at a timestamp could see a later commit and miss an earlier one. If everything
 * that it read is still the newest after its last read, then it was all the newest at one moment, and the
 * reader is serialized there.
 */
import type { TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { type HomeResponse, isHarmlessAt, isHarmlessToValidation } from "./blockers.ts";
import { type EpochRefusal, preparedOn } from "./read.ts";
import { isOutdated, unchangedSince } from "./row-conflicts.ts";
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
  /** TX-61: only changes up to this timestamp count, and the versions of `reads` do not. */
  readonly upTo?: CommitTimestamp | undefined;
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
  return verdictOf(preparedOn(shard, { reads, ranges, rows }, counts));
}

/**
 * TX-61: whether everything that was read at the snapshot is the same at `upTo`, which the shard's clock has
 * reached.
 */
export function validateUpTo(
  shard: ShardStateMachine,
  { snapshot, reads, ranges, rows = [], epoch }: Validation,
  upTo: CommitTimestamp,
  homeResponse: HomeResponse,
): ValidationResult {
  const refusal = shard.migration.refuse(epoch);
  if (refusal !== undefined) return refusal;
  const { versions, clock } = shard;
  const isKept = ({ key }: { readonly key: string }) => (versions.at(key, upTo)?.timestamp ?? 0) <= snapshot;
  const areRowsKept = (read: RowsRead): boolean => {
    if (isKept(read) || !isOutdated(versions, read, snapshot)) return true;
    const version = versions.at(read.key, upTo)!;
    const isByRow = version.value !== undefined && read.rows.length > 0;
    return isByRow && unchangedSince(version, read.keyColumn, read.rows) <= snapshot;
  };
  const isRangeKept = (range: KeyRange): boolean => {
    if (versions.newerIn(range, snapshot) === undefined) return true;
    for (const chain of versions.chainsIn(range)) if (!isKept(chain)) return false;
    return true;
  };
  const isSame =
    snapshot >= versions.gcThreshold &&
    reads.every(isKept) &&
    ranges.every(isRangeKept) &&
    rows.every(areRowsKept);
  if (!isSame) return { kind: "outdated", clock };
  const counts = ({ id, timestamp }: Prepared) => timestamp <= upTo && !isHarmlessAt(homeResponse(id), upTo);
  return verdictOf(preparedOn(shard, { reads, ranges, rows }, counts));
}

function verdictOf(holders: readonly TransactionId[]): ValidationResult {
  return holders.length > 0 ? { kind: "blocked", holders } : { kind: "valid" };
}
