/**
 * Chooses how a transaction makes its next attempt: after backoff alone, with an advisory lock, with a claim
 * or with a certified snapshot (ADR 19). `afterFailure` sums up the failed attempts in a value, and
 * `nextAttempt` chooses from it. Both are pure. All times are in milliseconds.
 */
import { CLAIM_MAX_MS } from "../ports/claim-request.ts";

/** This many attempts with a lock follow each other without backoff. One is usually enough. */
const UNPAUSED_LOCKS = 4;
/** A claim or a certified snapshot delays others, so a transaction must have been losing for this long. */
const STARVED_MS = 1000;
/** Certifying ends the holds that ordinary attempts have earned (TX-50), so it is this rare if it fails. */
const FAILURES_PER_CERTIFICATION = 10;
/** A writer requests a claim only after this many losses. */
const LOSSES_MIN = 2;
/** After this many losses despite a claim, each attempt probably uses other rows, so it claims tables. */
const EXACT_CLAIMS_MAX = 2;
/** After this many it also claims a prefix, which stops unrelated writers. Hot rows alone need fewer. */
const CLAIMS_WITHOUT_PREFIX_MAX = 5;
/** A claim lasts this long beyond twice the last attempt. */
const SLACK_MS = 500;
/**
 * A transaction requests no further claim after it has outlasted this many, or has had claims for this long.
 * Its body may be waiting for one of the writers that it holds back.
 */
const OUTLASTED_CLAIMS_MAX = 2;
const CLAIMED_MAX_MS = 2 * CLAIM_MAX_MS;

export interface ClaimUsage {
  /** The time that was requested, and how much of it has passed. */
  readonly holdMs: number;
  readonly usedMs: number;
  /** Whether it was released before the attempt lost, as it is when the body throws. */
  readonly wasReleasedEarly: boolean;
}

export interface FailedAttempt {
  /**
   * How it has lost to another transaction: to a commit, to a lock or claim, or in a validation of its reads
   * that reached no log. Undefined if it failed for another reason, such as an outage.
   */
  readonly loss: "conflict" | "busy" | "invalid" | undefined;
  readonly begunAt: number;
  readonly endedAt: number;
  /** How long it ran, without its waits for advisory locks and claims. */
  readonly runMs: number;
  readonly hasWrites: boolean;
  readonly isSerializable: boolean;
  readonly isReadOnly?: boolean;
  /** Set if it asked for a certified snapshot. */
  readonly certification?: "granted" | "denied" | undefined;
  /** Set if it had a claim. */
  readonly claim?: ClaimUsage | undefined;
}

/** The losses of a transaction since its writes first lost. */
interface WriterLosses {
  readonly firstAt: number;
  readonly count: number;
  /** How long a complete attempt is expected to take. */
  readonly attemptMs: number;
  readonly failedClaims: number;
  readonly outlastedClaims: number;
  readonly claimedMs: number;
}

export interface RetryHistory {
  readonly failures: number;
  readonly lastLoss?: FailedAttempt["loss"];
  readonly isReadOnly?: boolean | undefined;
  /** When the first attempt began that writers have outdated. Undefined once `writer` is set. */
  readonly outdatedSince?: number | undefined;
  /** The last request for a certified snapshot, and the number of failures from which another may follow. */
  readonly certification?: { readonly wasGranted: boolean; readonly nextAt: number } | undefined;
  readonly writer?: WriterLosses | undefined;
}

export const NO_FAILURES: RetryHistory = { failures: 0 };

export interface ClaimPlan {
  readonly scope: "rows" | "tables" | "prefix";
  readonly holdMs: number;
}

/** `backoffRound` is the round of exponential backoff that precedes the attempt, or 0 for no pause. */
export type NextAttempt = { readonly backoffRound: number } & (
  | { readonly kind: "backoff" }
  | { readonly kind: "advisoryLock" }
  /** A claimant takes the advisory lock first. */
  | ({ readonly kind: "claim" } & ClaimPlan)
  | { readonly kind: "certifiedSnapshot"; readonly scope: "reads" | "everything" }
);

export function nextAttempt(history: RetryHistory, now: number): NextAttempt {
  const { certification, failures, isReadOnly, lastLoss, outdatedSince, writer } = history;
  const wantsLock = lastLoss !== undefined && (lastLoss !== "invalid" || writer !== undefined);
  const backoffRound = wantsLock ? Math.max(0, failures - UNPAUSED_LOCKS) : failures;
  // Waiting gains a declared reader nothing, since the writers that have outdated it rarely stop.
  const isStarving =
    outdatedSince !== undefined && (isReadOnly === true || now - outdatedSince >= STARVED_MS);
  if (isStarving && failures >= (certification?.nextAt ?? 0)) {
    // If a certified snapshot did not help, each attempt reads other keys.
    const scope = certification?.wasGranted === true ? "everything" : "reads";
    return { kind: "certifiedSnapshot", scope, backoffRound };
  }
  if (!wantsLock) return { kind: "backoff", backoffRound };
  if (writer === undefined || !needsClaim(writer, now)) return { kind: "advisoryLock", backoffRound };
  const holdMs = Math.min(CLAIM_MAX_MS, Math.ceil(2 * writer.attemptMs) + SLACK_MS);
  return { kind: "claim", scope: scopeAfter(writer.failedClaims), holdMs, backoffRound };
}

/** Whether the writer starves, and is likely to commit with a claim. */
function needsClaim(writer: WriterLosses, now: number): boolean {
  const isStarving = writer.count >= LOSSES_MIN && now - writer.firstAt >= STARVED_MS;
  const isFutile = writer.outlastedClaims >= OUTLASTED_CLAIMS_MAX || writer.claimedMs >= CLAIMED_MAX_MS;
  return isStarving && !isFutile && fitsClaim(writer.attemptMs);
}

function fitsClaim(attemptMs: number): boolean {
  return attemptMs + SLACK_MS <= CLAIM_MAX_MS;
}

function scopeAfter(failedClaims: number): ClaimPlan["scope"] {
  if (failedClaims < EXACT_CLAIMS_MAX) return "rows";
  return failedClaims < CLAIMS_WITHOUT_PREFIX_MAX ? "tables" : "prefix";
}

export function afterFailure(history: RetryHistory, attempt: FailedAttempt): RetryHistory {
  const writer = writerAfter(history.writer, attempt);
  const outdatedAt = attempt.loss !== undefined && attempt.isSerializable ? attempt.begunAt : undefined;
  return {
    failures: history.failures + 1,
    lastLoss: attempt.loss,
    isReadOnly: attempt.isReadOnly,
    outdatedSince: writer === undefined ? (history.outdatedSince ?? outdatedAt) : undefined,
    certification: certificationAfter(history, attempt),
    writer,
  };
}

/** A wait for a change is no starvation, so only the number of failures outlives it. */
export function afterWait({ failures }: RetryHistory): RetryHistory {
  return { failures };
}

function certificationAfter(history: RetryHistory, attempt: FailedAttempt): RetryHistory["certification"] {
  if (attempt.certification === undefined) return history.certification;
  const wasGranted = attempt.certification === "granted";
  const mayWiden = wasGranted && history.certification?.wasGranted !== true;
  return { wasGranted, nextAt: history.failures + (mayWiden ? 1 : FAILURES_PER_CERTIFICATION) };
}

/**
 * A certified snapshot holds back nobody for long. It serves readers, and bodies that write and then throw.
 * So a transaction counts as a writer only once its writes were refused, or failed despite such a snapshot.
 */
function writerAfter(before: WriterLosses | undefined, attempt: FailedAttempt): WriterLosses | undefined {
  const { claim, loss, runMs } = attempt;
  const claimedMs = (before?.claimedMs ?? 0) + (claim?.usedMs ?? 0);
  if (loss === undefined) return before && { ...before, claimedMs };
  const hasLostWrites = attempt.hasWrites && (loss !== "invalid" || attempt.certification === "granted");
  if (before === undefined && !hasLostWrites) return undefined;
  const { firstAt = attempt.endedAt, count = 0, attemptMs = 0 } = before ?? {};
  // Only an attempt that reaches certification shows how long a complete one takes.
  const isEarly = loss !== "conflict" && fitsClaim(attemptMs);
  const hadClaim = claim !== undefined && !claim.wasReleasedEarly;
  const hasOutlasted = hadClaim && runMs >= claim.holdMs;
  // A wider claim would not remove a lock that is already there.
  const wasTooNarrow = hadClaim && !hasOutlasted && loss !== "busy";
  return {
    firstAt,
    count: count + 1,
    attemptMs: isEarly ? Math.max(attemptMs, runMs) : runMs,
    failedClaims: (before?.failedClaims ?? 0) + Number(wasTooNarrow),
    outlastedClaims: (before?.outlastedClaims ?? 0) + Number(hasOutlasted),
    claimedMs,
  };
}
