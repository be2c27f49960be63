/**
 * TX-62: a commit that was acknowledged before the transaction began must not drop or merge its writes, even
 * if the snapshot lacks it. Finding that out takes a round trip, and most writes meet no conflict. So such
 * writes are first sent to fail on a conflict, and only a refusal makes the client check its snapshot.
 */
import { altersWrite } from "@khonsu/core/internal";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { DEFAULT_POLICY } from "@khonsu/core/transactions";
import type { Refusal } from "../../shard/refusal.ts";
import type { RowsStep, ShardTransaction, Write } from "../../shard/transaction.ts";
import type { ClusterState } from "../cluster-state.ts";
import { type Part, partOf } from "../parts.ts";
import { missedCommit } from "./current-snapshot.ts";

type Requests = ReadonlyMap<number, ShardTransaction>;
type Conflict = Extract<Refusal, { kind: "conflict" }>;

/** The same object if no write has to change. */
export function withoutUncheckedResolutions(tx: ClusterState, requests: Requests): Requests {
  let changed: Map<number, ShardTransaction> | undefined;
  for (const [shard, request] of requests) {
    if (!request.writes.some(mayBeAltered) || isChecked(tx, partIn(tx, shard, request))) continue;
    changed ??= new Map(requests);
    changed.set(shard, { ...request, writes: request.writes.map(failing) });
  }
  return changed ?? requests;
}

/**
 * After a write conflict, advances the snapshot past the commits that preceded the transaction.
 *
 * @param requests with their own policies
 * @returns whether the commit has to be sent again
 * @throws ClusterError `KHONSU_SERIALIZATION_FAILURE` if the body has to run again
 */
export async function checkBaselines(
  tx: ClusterState,
  requests: Requests,
  refusal: Conflict,
): Promise<boolean> {
  const wasChanged = withoutUncheckedResolutions(tx, requests) !== requests;
  const isResolved = wasChanged || typeof tx.writes.get(refusal.key)?.policy.onConflict === "function";
  // `transact` runs the body again, which costs no more.
  if (!isResolved && tx.isManaged) return false;
  const parts = Array.from(requests)
    .filter(([, { writes }]) => writes.some(isBasedOnSnapshot))
    .map(([shard, request]) => partIn(tx, shard, request))
    .filter((part) => !isChecked(tx, part));
  // Unlike a limit that is requested now, that of a fresh snapshot does not depend on the time of a request.
  const limits = await Promise.all(parts.map((part) => tx.freshLimit(part) ?? tx.current.fetchLimit(part)));
  const limit = Math.max(0, ...limits.map((each) => each ?? 0)) as CommitTimestamp;
  if (limits.includes(undefined) && isResolved) throw missedCommit();
  const isAhead = parts.length > 0 && limit > tx.snapshot!;
  if (!isResolved && (!isAhead || refusal.committedAt > limit)) return false;
  if (isAhead && !(await tx.current.advanceTo(limit))) throw missedCommit();
  return isAhead || wasChanged;
}

function partIn(tx: ClusterState, shard: number, { epoch }: ShardTransaction): Part {
  const { keys } = tx.host.shards.placement;
  // The key map may have changed since the request was made.
  return { ...partOf(keys?.epochOf(shard) === epoch ? keys : undefined, shard, undefined), epoch };
}

function isChecked(tx: ClusterState, part: Part): boolean {
  const snapshot = tx.snapshot!;
  return tx.start.isIncluded(part, snapshot) || (tx.freshLimit(part) ?? Number.POSITIVE_INFINITY) <= snapshot;
}

function isBasedOnSnapshot({ baseline, operation }: Write): boolean {
  return operation.kind === "rows"
    ? operation.steps.some((step) => step.baseline === "snapshot")
    : baseline === "snapshot";
}

function mayBeDropped({ baseline, onConflict }: RowsStep): boolean {
  return baseline === "snapshot" && onConflict === "ignore";
}

function mayBeAltered({ baseline, onConflict, operation }: Write): boolean {
  if (operation.kind === "rows") return operation.steps.some(mayBeDropped);
  if (baseline !== "snapshot" || onConflict === "fail") return false;
  return altersWrite({ ...DEFAULT_POLICY, onConflict }, operation.kind);
}

function failing(write: Write): Write {
  const { operation } = write;
  if (!mayBeAltered(write)) return write;
  if (operation.kind !== "rows") return { ...write, onConflict: "fail" };
  const steps = operation.steps.map(
    (step): RowsStep => (mayBeDropped(step) ? { ...step, onConflict: "fail" } : step),
  );
  return { ...write, operation: { ...operation, steps } };
}
