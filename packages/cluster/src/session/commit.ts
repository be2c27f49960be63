/**
 * The client side of a commit: which requests are resent, and which error a refusal becomes. A transaction
 * without writes is validated instead.
 */

import type { TransactionId } from "@khonsu/2pc";
import { isKhonsuError, type WriteConflict } from "@khonsu/core";
import { constraintViolated, decodeQuery, RowList, tableOfKey } from "@khonsu/core/tables";
import { callResolver } from "@khonsu/core/transactions";
import { toBatch } from "@khonsu/core/values";
import { ClusterError, type ClusterErrorCode, type ClusterErrorOptions } from "../errors.ts";
import { CLAIM_MAX_MS, isClaim } from "../ports/claim-request.ts";
import type { CommitResult } from "../ports/shard-access.ts";
import type { Refusal } from "../shard/refusal.ts";
import { isLargeChange } from "../shard/tables/precomputed.ts";
import {
  type Commitment,
  changesDefinition,
  hasRows,
  type RowsRead,
  type ShardTransaction,
  type Write,
} from "../shard/transaction.ts";
import { uploadedBytes } from "../shard/uploads/payloads.ts";
import type { Validation } from "../shard/validate.ts";
import { isNearLimit } from "../time/hybrid-clock.ts";
import { jittered, pause } from "../time/pause.ts";
import type { ClusterState } from "./cluster-state.ts";
import { contentionOf } from "./locks/lock-names.ts";
import { describeMismatch } from "./schema-mismatch.ts";
import { isResolvable, shardTransactions } from "./shard-transactions.ts";
import { isWithinCertified } from "./snapshots/certified-reads.ts";
import { checkBaselines, withoutUncheckedResolutions } from "./snapshots/snapshot-baseline.ts";
import { CommitUploads } from "./uploads/commit-uploads.ts";
import { uploadLost } from "./uploads/uploader.ts";
import { applyIntent } from "./write-intent.ts";

/** The maximum delay before a transaction is repartitioned because its keys are moving, in milliseconds. */
const MOVING_MS = 10;
/** How long a commit waits for claims, in milliseconds. It then counts as a conflict. */
const HELD_MAX_MS = 2 * CLAIM_MAX_MS;
/** The longest pause after a wait for a claim has failed, in milliseconds. */
const NO_LEADER_MS = 500;
/** After this time the client abandons a transaction whose keys are moving, in milliseconds. */
const MOVED_MS = 10_000;

/** The progress of a commit. */
export interface CommitAttempt {
  /** The id of a request that was sent and has no response yet. */
  pending: TransactionId | undefined;
  /** Whether the client has stopped waiting. */
  isAbandoned: boolean;
  /** Undefined unless the rows exceed a message. */
  uploads?: CommitUploads;
}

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
  if (!(isReader && isWithinCertified(tx))) await validateSome(tx, (all) => all);
}

async function validatePeeks(tx: ClusterState): Promise<void> {
  if (await tx.arePeeksCurrent()) return;
  const message = "Cannot commit: the definition of a table that refused a call has changed";
  throw new ClusterError("KHONSU_SERIALIZATION_FAILURE", message, { retryable: true });
}

async function validateSome(tx: ClusterState, select: (all: Validation) => Validation): Promise<void> {
  const { reads, host } = tx;
  tx.followKeys();
  const responses = await Promise.all(
    reads.shards().flatMap((shard) => {
      const from = tx.validFrom(shard);
      if (from === undefined) return [];
      return host.shards.ask(shard, {
        kind: "validate",
        validation: select(reads.validationOf(shard, from)),
      });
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

function hasPartialRecords(requests: ReadonlyMap<number, ShardTransaction>): boolean {
  return [...requests.values()].some(({ writes }) => writes.some((each) => hasRows(each, RowList.isPartial)));
}

/**
 * Commits a transaction with writes. Each conflict that a resolver function resolves takes another round.
 *
 * @param attempt is updated with the request that is in flight
 */
export async function commitWrites(tx: ClusterState, attempt: CommitAttempt): Promise<Commitment> {
  const { runtime } = tx.host;
  let deadline: number | undefined;
  let namesViolations = false;
  const predicted = tx.confirmPrediction();
  if (predicted !== undefined) await predicted;
  if (tx.guards !== undefined) await prepareRules(tx);
  tx.usedLayouts?.checkBaselines();
  if (tx.reads.peeked !== undefined && tx.isolation === "serializable") {
    tx.isBlind = tx.snapshot === undefined;
    await validatePeeks(tx);
  }
  for (;;) {
    let requests: ReadonlyMap<number, ShardTransaction>;
    try {
      requests = await shardTransactions(tx, namesViolations);
    } catch (error) {
      if (isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) await confirmRefusal(tx);
      throw error;
    }
    const intended = requests;
    requests = withoutUncheckedResolutions(tx, intended);
    if (attempt.uploads !== undefined || CommitUploads.isNeeded(tx, requests)) {
      const mustEncodeAgain = attempt.uploads === undefined && hasPartialRecords(requests);
      attempt.uploads ??= new CommitUploads(tx);
      if (mustEncodeAgain) continue;
      requests = await attempt.uploads.apply(requests);
    }
    deadline ??= runtime.now() + MOVED_MS;
    const home = homeOf(tx, requests);
    const random = tx.claim?.token ?? tx.lockToken ?? tx.host.randomId();
    tx.lockToken = undefined;
    let id: TransactionId = { birth: tx.host.clock.next(), random, home };
    let result: CommitResult;
    try {
      result = await send(tx, id, requests, attempt);
      // The same requests keep their age, so claims that begin meanwhile do not hold them back.
      for (let claim = claimToAwait(tx, result); claim !== undefined; claim = claimToAwait(tx, result)) {
        attempt.pending = undefined;
        if ((await tx.claim?.renewAgainst(claim)) !== true) await waitForClaimRelease(tx, claim, attempt);
        deadline = runtime.now() + MOVED_MS;
        id = { ...id, birth: tx.host.clock.next() };
        result = await send(tx, id, requests, attempt);
      }
    } catch (error) {
      // Only the coordinator knows the message size limit.
      if (!CommitUploads.isRefusal(error)) throw error;
      attempt.pending = deadline = undefined;
      attempt.uploads ??= new CommitUploads(tx);
      await attempt.uploads.afterRefusal(error as ClusterError);
      continue;
    }
    if (result.kind === "committed") {
      attempt.uploads?.end();
      return result.value;
    }
    if (result.kind === "aborted") attempt.pending = undefined;
    if (tx.writes.entries.length === 0 && (result.kind === "inDoubt" || result.kind === "expired")) {
      attempt.pending = undefined;
      throw unconfirmed(id);
    }
    const refusal = refusalIn(result);
    if (refusal?.kind === "upload-missing") attempt.uploads?.end();
    if (refusal?.kind === "conflict") tx.observe(refusal.clock);
    if (refusal?.kind === "moved" && runtime.now() < deadline) {
      await tx.refreshKeys(requests.keys());
      await pause(runtime, jittered(runtime, MOVING_MS));
      continue;
    }
    if (refusal?.kind === "conflict" && refusal.conflict === "write-write") {
      tx.refusal = "conflict";
      if (await checkBaselines(tx, intended, refusal)) {
        tx.refusal = undefined;
        tx.sendsPartialRecords = false;
        continue;
      }
    }
    const isResolved = refusal !== undefined && (await resolveByFunction(tx, refusal));
    // If a shard refuses a timestamp far below the limit, the timestamp is too far ahead of the shard's
    // clock.
    if (refusal?.kind === "timestamp-limit" && !isNearLimit(id.birth)) {
      tx.host.clock.doubt();
      throw clockSkew(id);
    }
    tx.refusal = refusal?.kind === "conflict" || refusal?.kind === "busy" ? refusal.kind : undefined;
    if (refusal?.kind === "unmergeable") {
      const { code, index, key, value } = refusal;
      if (code === "KHONSU_STORAGE_FORMAT") throw await otherRules(tx, key, id);
      const hasUncheckedLookups = tx.isolation !== "serializable" && index !== undefined;
      if (requests.size > 1 || hasUncheckedLookups) await confirmRefusal(tx, refusal);
      if (index !== undefined) {
        const { code, message } = constraintViolated(key, index, value === "null" ? undefined : value);
        const error = new ClusterError(code, message, { transactionId: id });
        throw Object.assign(error, { table: tableOfKey(key), index, value });
      }
      if (code === "KHONSU_CONSTRAINT_VIOLATED" && !namesViolations) {
        // Plain writes use the encoding that every release reads, whose refusal lacks index and value.
        await tx.tables.keepsDefinitions(key);
        namesViolations = true;
        continue;
      }
      const message = code === "KHONSU_SCHEMA_MISMATCH" ? await describeMismatch(tx, key) : undefined;
      if (message !== undefined) throw new ClusterError(code, message, { transactionId: id });
    }
    if (!isResolved) throw toError(id, result);
  }
}

/** TB-22, TB-28. A violation stands only if the reads that have shown it are current. */
async function prepareRules(tx: ClusterState): Promise<void> {
  try {
    await tx.rules.prepareCommit();
  } catch (error) {
    if (isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) await confirmRefusal(tx);
    throw error;
  } finally {
    tx.localTables = undefined;
  }
}

/** TB-19: the table has rules that the transaction has not applied. The next attempt knows them. */
async function otherRules(
  tx: ClusterState,
  key: string,
  transactionId: TransactionId,
): Promise<ClusterError> {
  tx.observe(await tx.tables.learnRules(tableOfKey(key)));
  const message = `Cannot commit: the rules or partitions of ${JSON.stringify(key)} are new to this client. Run the transaction again`;
  const conflicts = [{ kind: "write-write", key }] as const;
  return new ClusterError("KHONSU_WRITE_CONFLICT", message, { retryable: true, transactionId, conflicts });
}

/** A client that stops waiting while no request is pending reports that nothing was applied. */
function send(
  { host }: ClusterState,
  id: TransactionId,
  requests: ReadonlyMap<number, ShardTransaction>,
  attempt: CommitAttempt,
): Promise<CommitResult> {
  if (attempt.isAbandoned) throw new Error("The commit was abandoned");
  attempt.pending = id;
  return host.coordinator.commit(id, requests);
}

/** The claim that has refused a commit, unless that has waited too long already (TX-56). */
function claimToAwait({ heldMs }: ClusterState, result: CommitResult): TransactionId | undefined {
  const refusal = refusalIn(result);
  return refusal?.kind === "busy" && isClaim(refusal.holder) && heldMs < HELD_MAX_MS
    ? refusal.holder
    : undefined;
}

/** No commit is in flight meanwhile, so it holds no locks, and a timeout leaves no doubt. */
async function waitForClaimRelease(
  tx: ClusterState,
  { home, random }: TransactionId,
  attempt: CommitAttempt,
): Promise<void> {
  const { runtime, shards } = tx.host;
  let isHeld = true;
  while (isHeld && tx.heldMs < HELD_MAX_MS && !attempt.isAbandoned) {
    const begun = runtime.now();
    // If no leader responds, the next commit finds out whether there still is a claim.
    const response = await shards
      .ask(home, { kind: "awaitClaim", token: random })
      .catch(() => pause(runtime, jittered(runtime, NO_LEADER_MS)));
    tx.heldMs += runtime.now() - begun;
    isHeld = response?.kind === "outdated";
  }
}

/**
 * TB-6: a shard or the client refuses rows without knowing whether the reads in other shards are outdated,
 * from which they may have been computed. Below serializable only those of written keys would conflict. Of
 * the refused table only lookups in the violated index count, so that its other writers hide no violation.
 *
 * @throws ClusterError `KHONSU_SERIALIZATION_FAILURE` if they are. If no shard responds, the refusal stands.
 */
async function confirmRefusal(
  tx: ClusterState,
  refused?: Extract<Refusal, { kind: "unmergeable" }>,
): Promise<void> {
  const matters = ({ key, query }: Pick<RowsRead, "key" | "query">) =>
    key === refused?.key
      ? !!query && decodeQuery(query).index === refused.index
      : tx.writes.get(key) !== undefined;
  const ofWrittenKeys = (all: Validation): Validation => ({
    ...all,
    reads: all.reads.filter(matters),
    ranges: [],
    rows: all.rows?.filter(matters),
  });
  try {
    await (tx.isolation === "serializable" ? validateReads(tx) : validateSome(tx, ofWrittenKeys));
  } catch (error) {
    if (!(error instanceof ClusterError && error.code === "KHONSU_SERIALIZATION_FAILURE")) return;
    tx.refusal = "conflict";
    throw error;
  }
}

/**
 * Chooses the transaction's home shard, which takes no locks. It is the shard of the most contended key or
 * row. Ties go to the key that was written first, and without writes to the lowest shard.
 */
function homeOf(tx: ClusterState, requests: ReadonlyMap<number, ShardTransaction>): number {
  if (requests.size === 1) return requests.keys().next().value!;
  const slowest = slowestShardOf(tx, requests);
  if (slowest !== undefined) return slowest;
  let [home, most] = [Math.min(...requests.keys()), -1];
  for (const entry of tx.writes.entries) {
    const wanted = contentionOf(entry, tx.host.advisoryLocks);
    if (wanted <= most) continue;
    for (const [shard, { writes }] of requests) {
      if (writes.some((write) => write.key === entry.key)) [home, most] = [shard, wanted];
    }
  }
  return home;
}

/**
 * TB-13: a prepare has a timeout, and changes many rows in one step with a lock for each. So the home is the
 * shard with the most uploaded bytes, or else the most rows to index, or else a large change.
 */
function slowestShardOf(
  tx: ClusterState,
  requests: ReadonlyMap<number, ShardTransaction>,
): number | undefined {
  const indexedRows = (write: Write) => (changesDefinition(write) ? tx.tables.knownRowCount(write.key) : 0);
  return (
    shardWithMost(requests, uploadedBytes) ??
    shardWithMost(requests, ({ writes }) =>
      writes.reduce((most, each) => Math.max(most, indexedRows(each)), 0),
    ) ??
    shardWithMost(requests, ({ writes }) => Number(writes.some(isLargeChange)))
  );
}

/** The first of equal ones. Undefined if each has none. */
function shardWithMost(
  requests: ReadonlyMap<number, ShardTransaction>,
  amountOf: (request: ShardTransaction) => number,
): number | undefined {
  let found: number | undefined;
  let most = 0;
  for (const [shard, request] of requests) {
    const amount = amountOf(request);
    if (amount > most) [found, most] = [shard, amount];
  }
  return found;
}

function clockSkew(transactionId: TransactionId): ClusterError {
  const message = "Cannot commit: a clock is wrong, and its timestamps are too far ahead";
  return new ClusterError("KHONSU_CLOCK_SKEW", message, { retryable: true, transactionId });
}

function refusalIn(result: CommitResult): Refusal | undefined {
  if (result.kind !== "aborted") return undefined;
  const { reason } = result;
  return reason.kind === "vote" || reason.kind === "refused" ? reason.reason : undefined;
}

/**
 * Calls the resolver function of the write that conflicted with the committed rows. Its result is sent under
 * a new id, and replaces that committed version.
 */
async function resolveByFunction(tx: ClusterState, refusal: Refusal): Promise<boolean> {
  if (refusal.kind !== "conflict" || refusal.conflict !== "write-write") return false;
  const { key, committedAt } = refusal;
  const write = tx.writes.get(key);
  if (write?.uploaded !== undefined) return false;
  if (write === undefined || typeof write.policy.onConflict !== "function" || !isResolvable(write))
    return false;
  if (tx.isolation === "serializable" && (write.isReadBack || tx.reads.get(key) !== undefined)) return false;
  const committed = await tx.readNewest(key);
  const mine = applyIntent(write.intent, undefined);
  const conflict: WriteConflict = {
    key,
    committed: committed.value === undefined ? undefined : toBatch(committed.value),
    committedAt,
    mine: mine === undefined ? undefined : toBatch(mine),
    operation: write.intent.kind === "put" ? "write" : write.intent.kind === "merge" ? "append" : "delete",
  };
  const response = callResolver(write.policy.onConflict, conflict, ClusterError);
  if (response === "abort") return false;
  if (response === "drop") {
    tx.writes.drop(key);
    tx.ignoredKeys = [...tx.ignoredKeys, key];
  } else {
    tx.writes.set({ ...write, intent: { kind: "put", value: response }, basis: committed.version });
    tx.reads.addKey(key, committed);
  }
  return true;
}

const CONFLICT_CODES = {
  "write-write": "KHONSU_WRITE_CONFLICT",
  "read-write": "KHONSU_SERIALIZATION_FAILURE",
  phantom: "KHONSU_SERIALIZATION_FAILURE",
  version: "KHONSU_VERSION_MISMATCH",
} as const;

/** Nothing can take effect late if nothing was written, so the transaction may be retried. */
function unconfirmed(id: TransactionId): ClusterError {
  const message = "Cannot commit: no majority has confirmed what was read";
  return new ClusterError("KHONSU_UNAVAILABLE", message, { retryable: true, transactionId: id });
}

function toError(
  transactionId: TransactionId,
  result: Exclude<CommitResult, { kind: "committed" }>,
): ClusterError {
  if (result.kind === "inDoubt")
    return new ClusterError("KHONSU_IN_DOUBT", "The commit may still take effect", { transactionId });
  if (result.kind === "expired") {
    const message = "Whether the commit took effect is no longer known";
    return new ClusterError("KHONSU_OUTCOME_EXPIRED", message, { transactionId });
  }
  const refused = (code: ClusterErrorCode, why: string, options?: ClusterErrorOptions) =>
    new ClusterError(code, `Cannot commit: ${why}`, { retryable: true, transactionId, ...options });
  const refusal = refusalIn(result);
  switch (refusal?.kind) {
    case undefined: {
      const reason = result.reason.kind;
      return refused("KHONSU_UNAVAILABLE", `${reason}; nothing was applied`, { detail: { reason } });
    }
    case "conflict": {
      const { committedAt, conflict: kind, key } = refusal;
      const retryable = kind !== "version";
      const why = retryable
        ? `was committed meanwhile, at ${committedAt}`
        : "does not have the expected version";
      return refused(CONFLICT_CODES[kind], `${JSON.stringify(key)} ${why}`, {
        retryable,
        conflicts: [{ kind, key }],
      });
    }
    case "busy":
      return refused(
        "KHONSU_WRITE_CONFLICT",
        "another transaction is about to commit keys that this one needs",
      );
    case "snapshot-too-old":
      return refused("KHONSU_SNAPSHOT_TOO_OLD", `the snapshot is below the GC threshold ${refusal.floor}`);
    case "moved":
      return refused("KHONSU_UNAVAILABLE", "some of the keys are moving to another shard");
    case "upload-missing":
      return new ClusterError("KHONSU_UPLOAD_LOST", uploadLost(true).message, {
        retryable: true,
        transactionId,
      });
    case "timestamp-limit":
      return refused("KHONSU_TIMESTAMP_LIMIT", "timestamps have reached their limit", { retryable: false });
    case "unmergeable": {
      const why =
        refusal.code === "KHONSU_STORAGE_FULL"
          ? `the change of ${JSON.stringify(refusal.key)} needs more memory than its shard has free, or the disks of its replicas are full. Nothing was changed. Change fewer rows in a transaction, delete data, or give the nodes more room`
          : `the rows for ${JSON.stringify(refusal.key)} do not fit the committed ones`;
      return refused(refusal.code, why, { retryable: false });
    }
  }
}
