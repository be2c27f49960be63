/** The client side of a commit with writes: it is encoded and sent until it takes effect or fails. */
import type { TransactionId } from "@khonsu/2pc";
import { isKhonsuError } from "@khonsu/core";
import type { ClusterError } from "../../errors.ts";
import { CLAIM_MAX_MS, isClaim } from "../../ports/claim-request.ts";
import type { CommitResult } from "../../ports/shard-access.ts";
import { type Commitment, hasRows, type ShardTransaction } from "../../shard/transaction.ts";
import { jittered, pause } from "../../time/pause.ts";
import { RowList } from "../../values/row-list.ts";
import { shardTransactions } from "../shard-transactions.ts";
import { withoutUncheckedResolutions } from "../snapshots/snapshot-baseline.ts";
import { CommitUploads } from "../uploads/commit-uploads.ts";
import { whenWatched } from "../watch/starting-watches.ts";
import { awaitIndexes } from "./await-indexes.ts";
import type { CommitAttempt } from "./commit-attempt.ts";
import { refusalIn } from "./commit-errors.ts";
import { homeOf } from "./home-shard.ts";
import { confirmRefusal, prepareResend } from "./refusals.ts";
import { validatePeeks } from "./validate-reads.ts";

/** How long a commit waits for claims, in milliseconds. It then counts as a conflict. */
const HELD_MAX_MS = 2 * CLAIM_MAX_MS;
/** The longest pause after a wait for a claim has failed, in milliseconds. */
const NO_LEADER_MS = 500;
/** After this time the client abandons a transaction whose keys are moving, in milliseconds. */
const MOVED_MS = 10_000;

type Requests = ReadonlyMap<number, ShardTransaction>;

/** Each refusal that the client can remedy takes another round (`refusals.ts`). */
export async function commitWrites(attempt: CommitAttempt): Promise<Commitment> {
  const { tx } = attempt;
  const predicted = tx.confirmPrediction();
  if (predicted !== undefined) await predicted;
  if (tx.guards !== undefined) await prepareRules(attempt);
  tx.usedLayouts?.checkBaselines();
  if (tx.reads.peeked !== undefined && tx.isolation === "serializable") {
    attempt.isBlind = tx.snapshot === undefined;
    await validatePeeks(tx);
  }
  const watched = whenWatched(tx.host.shards, tx.writes.entries);
  if (watched !== undefined) await watched;
  for (;;) {
    let intended: Requests;
    try {
      intended = await shardTransactions(attempt);
    } catch (error) {
      if (isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) await confirmRefusal(attempt);
      throw error;
    }
    const indexes = awaitIndexes(attempt, intended);
    if (indexes !== undefined) await indexes;
    let requests = withoutUncheckedResolutions(tx, intended);
    if (attempt.uploads !== undefined || CommitUploads.isNeeded(tx, requests)) {
      const mustEncodeAgain = attempt.uploads === undefined && hasPartialRecords(requests);
      attempt.uploads ??= new CommitUploads(tx);
      if (mustEncodeAgain) continue;
      requests = await attempt.uploads.apply(requests);
    }
    const sent = await send(attempt, requests);
    if (sent === undefined) continue;
    const { id, result } = sent;
    if (result.kind === "committed") {
      attempt.uploads?.end();
      return result.value;
    }
    await prepareResend(attempt, { id, requests: intended, result });
  }
}

function hasPartialRecords(requests: ReadonlyMap<number, ShardTransaction>): boolean {
  return [...requests.values()].some(({ writes }) => writes.some((each) => hasRows(each, RowList.isPartial)));
}

/** TB-22, TB-28. A violation stands only if the reads that have shown it are current. */
async function prepareRules(attempt: CommitAttempt): Promise<void> {
  const { tx } = attempt;
  try {
    await tx.rules.prepareCommit();
  } catch (error) {
    if (isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) await confirmRefusal(attempt);
    throw error;
  } finally {
    tx.localTables = undefined;
  }
}

/** Sends the requests until no claim refuses them. Undefined if they have to be uploaded instead. */
async function send(
  attempt: CommitAttempt,
  requests: Requests,
): Promise<{ readonly id: TransactionId; readonly result: CommitResult } | undefined> {
  const { claim, tx } = attempt;
  const { clock, coordinator, runtime } = tx.host;
  attempt.movedDeadline ??= runtime.now() + MOVED_MS;
  const home = homeOf(tx, requests);
  const random = attempt.takeRandom();
  try {
    for (;;) {
      // The same requests keep their age, so claims that begin meanwhile do not hold them back.
      const id: TransactionId = { birth: clock.next(), random, home };
      // A client that stops waiting while no request is pending reports that nothing was applied.
      if (attempt.isAbandoned) throw new Error("The commit was abandoned");
      tx.confinement?.checkCommit(requests);
      attempt.pending = id;
      const result = await coordinator.commit(id, requests);
      const holder = claimToAwait(attempt, result);
      if (holder === undefined) return { id, result };
      attempt.pending = undefined;
      if ((await claim?.renewAgainst(holder)) !== true) await waitForClaimRelease(attempt, holder);
      attempt.movedDeadline = runtime.now() + MOVED_MS;
    }
  } catch (error) {
    // Only the coordinator knows the message size limit.
    if (!CommitUploads.isRefusal(error)) throw error;
    attempt.pending = attempt.movedDeadline = undefined;
    attempt.uploads ??= new CommitUploads(tx);
    await attempt.uploads.afterRefusal(error as ClusterError);
    return undefined;
  }
}

/** The claim that has refused a commit, unless that has waited too long already (TX-56). */
function claimToAwait({ heldMs }: CommitAttempt, result: CommitResult): TransactionId | undefined {
  const refusal = refusalIn(result);
  return refusal?.kind === "busy" && isClaim(refusal.holder) && heldMs < HELD_MAX_MS
    ? refusal.holder
    : undefined;
}

/** No commit is in flight meanwhile, so it holds no locks, and a timeout leaves no doubt. */
async function waitForClaimRelease(attempt: CommitAttempt, { home, random }: TransactionId): Promise<void> {
  const { runtime, shards } = attempt.tx.host;
  let isHeld = true;
  while (isHeld && attempt.heldMs < HELD_MAX_MS && !attempt.isAbandoned) {
    const begun = runtime.now();
    // If no leader responds, the next commit finds out whether there still is a claim.
    const response = await shards
      .ask(home, { kind: "awaitClaim", token: random })
      .catch(() => pause(runtime, jittered(runtime, NO_LEADER_MS)));
    attempt.heldMs += runtime.now() - begun;
    isHeld = response?.kind === "outdated";
  }
}
