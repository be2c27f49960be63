/** What follows a commit that did not take effect: another request, or an error. */
import type { TransactionId } from "@khonsu/2pc";
import type { WriteConflict } from "@khonsu/core";
import { isSystemTable } from "@khonsu/core/internal";
import { constraintViolated, decodeQuery, ownKeyOf, tableOfKey } from "@khonsu/core/tables";
import { callResolver } from "@khonsu/core/transactions";
import { ClusterError } from "../../errors.ts";
import type { CommitResult } from "../../ports/shard-access.ts";
import type { Refusal } from "../../shard/refusal.ts";
import type { RowsRead, ShardTransaction } from "../../shard/transaction.ts";
import type { Validation } from "../../shard/validate.ts";
import { isNearLimit } from "../../time/hybrid-clock.ts";
import { jittered, pause } from "../../time/pause.ts";
import { toBatch } from "../../values/stored-value.ts";
import type { ClusterState } from "../cluster-state.ts";
import { readNewest, refreshKeys } from "../newest-reads.ts";
import { describeMismatch } from "../schema-mismatch.ts";
import { isResolvable } from "../shard-transactions.ts";
import { checkBaselines } from "../snapshots/snapshot-baseline.ts";
import { applyIntent } from "../write-intent.ts";
import type { CommitAttempt } from "./commit-attempt.ts";
import { clockSkew, refusalIn, toError, unconfirmed } from "./commit-errors.ts";
import { declareWorkingKey } from "./declare-working-key.ts";
import { validateReads, validateSome } from "./validate-reads.ts";

/** The maximum delay before a transaction is repartitioned because its keys are moving, in milliseconds. */
const MOVING_MS = 10;

type Conflict = Extract<Refusal, { kind: "conflict" }>;
type Unmergeable = Extract<Refusal, { kind: "unmergeable" }>;

export interface FailedCommit {
  readonly id: TransactionId;
  /** With their own policies, also where they were sent to fail on a conflict (TX-62). */
  readonly requests: ReadonlyMap<number, ShardTransaction>;
  readonly result: Exclude<CommitResult, { kind: "committed" }>;
}

/** Resolves once the commit can be encoded and sent again. Otherwise it throws the commit's error. */
export async function prepareResend(attempt: CommitAttempt, failed: FailedCommit): Promise<void> {
  const { id, result } = failed;
  const { tx } = attempt;
  const { clock, runtime } = tx.host;
  if (result.kind !== "aborted" && tx.writes.entries.length > 0) throw toError(id, result);
  attempt.pending = undefined;
  if (result.kind !== "aborted") throw unconfirmed(id);
  const refusal = refusalIn(result);
  attempt.refusal = undefined;
  switch (refusal?.kind) {
    case "moved":
      if (runtime.now() >= attempt.movedDeadline!) break;
      await refreshKeys(tx, failed.requests.keys());
      return pause(runtime, jittered(runtime, MOVING_MS));
    case "conflict":
      attempt.refusal = "conflict";
      tx.observe(refusal.clock);
      if (refusal.conflict === "write-write" && (await resolveConflict(attempt, failed, refusal))) return;
      break;
    case "busy":
      attempt.refusal = "busy";
      break;
    case "unmergeable":
      await explainRefusedRows(attempt, failed, refusal);
      break;
    case "upload-missing":
      attempt.uploads?.end();
      break;
    case "timestamp-limit":
      // Far below the limit, the timestamp is too far ahead of the shard's clock.
      if (isNearLimit(id.birth)) break;
      clock.doubt();
      throw clockSkew(id);
  }
  throw toError(id, result);
}

/** Resolves with whether the commit is sent again. */
async function resolveConflict(
  attempt: CommitAttempt,
  { requests }: FailedCommit,
  refusal: Conflict,
): Promise<boolean> {
  if (!(await checkBaselines(attempt.tx, requests, refusal))) return resolveByFunction(attempt, refusal);
  attempt.refusal = undefined;
  attempt.mayHaveAdvanced = true;
  return true;
}

/** Throws an error that names the cause, if there is one. */
async function explainRefusedRows(
  attempt: CommitAttempt,
  { id, requests }: FailedCommit,
  refusal: Unmergeable,
): Promise<void> {
  const { tx } = attempt;
  const { code, index, key, value } = refusal;
  if (code === "KHONSU_STORAGE_FORMAT") throw await otherRules(tx, key, id);
  const hasUncheckedLookups = tx.isolation !== "serializable" && index !== undefined;
  if (requests.size > 1 || hasUncheckedLookups) await confirmRefusal(attempt, refusal);
  if (index !== undefined) {
    const { code, message } = constraintViolated(key, index, value === "null" ? undefined : value);
    const error = new ClusterError(code, message, { transactionId: id });
    throw Object.assign(error, { table: tableOfKey(key), index, value });
  }
  const message = code === "KHONSU_SCHEMA_MISMATCH" ? await describeMismatch(tx, key) : undefined;
  if (message !== undefined) throw new ClusterError(code, message, { transactionId: id });
}

/**
 * TB-19, TB-34: the table has another definition than the transaction has assumed, or a working key. The next
 * attempt knows the definition.
 */
async function otherRules(
  tx: ClusterState,
  key: string,
  transactionId: TransactionId,
): Promise<ClusterError> {
  // A system table beside a partition is a table of its own, and has no marker under its name.
  const name = isSystemTable(key) ? key : tableOfKey(key);
  let table = await tx.tables.learnDefinition(name);
  if (table.definition === undefined && ownKeyOf(table) !== undefined) {
    await tx.host.transact((own) => declareWorkingKey(own, name));
    table = await tx.tables.learnDefinition(name);
  }
  tx.observe(table.at);
  const message = `Cannot commit: the definition of ${JSON.stringify(key)} is new to this client. Run the transaction again`;
  const conflicts = [{ kind: "write-write", key }] as const;
  return new ClusterError("KHONSU_WRITE_CONFLICT", message, { retryable: true, transactionId, conflicts });
}

/**
 * TB-6: a shard or the client refuses rows without knowing whether the reads in other shards are outdated,
 * from which they may have been computed. Below serializable only those of written keys would conflict. Of
 * the refused table only lookups in the violated index count, so that its other writers hide no violation.
 *
 * @throws ClusterError `KHONSU_SERIALIZATION_FAILURE` if they are. If no shard responds, the refusal stands.
 */
export async function confirmRefusal(attempt: CommitAttempt, refused?: Unmergeable): Promise<void> {
  const { tx } = attempt;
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
    attempt.refusal = "conflict";
    throw error;
  }
}

/**
 * Calls the resolver function of the write that conflicted with the committed rows. Its result is sent under
 * a new id, and replaces that committed version.
 */
async function resolveByFunction(attempt: CommitAttempt, refusal: Conflict): Promise<boolean> {
  const { tx } = attempt;
  const { key, committedAt } = refusal;
  const write = tx.writes.get(key);
  if (write?.uploaded !== undefined) return false;
  if (write === undefined || typeof write.policy.onConflict !== "function" || !isResolvable(write))
    return false;
  if (tx.isolation === "serializable" && (write.isReadBack || tx.reads.get(key) !== undefined)) return false;
  const committed = await readNewest(tx, key);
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
    attempt.ignoredKeys.push(key);
  } else {
    tx.writes.set({ ...write, intent: { kind: "put", value: response }, basis: committed.version });
    tx.reads.addKey(key, committed);
  }
  return true;
}
