/**
 * Remembers the tokens of the transactions that have just lost to others in a shard, so that its leader
 * recognizes their retries (TX-50). A client of an earlier release uses a new token for each attempt, which
 * is therefore never seen again, and makes no claim that its own retry would have to wait for.
 */
import type { TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { Refusal } from "../shard/refusal.ts";
import type { ShardStatus } from "../shard/state-machine.ts";

/** Attempts that are further apart count as unrelated, in milliseconds. */
const RELATED_MS = 1000;

interface LastAttempt {
  readonly id: TransactionId;
  readonly endedAt: number;
  /** The age of the transaction. */
  readonly since: CommitTimestamp;
}

/** @internal */
export class RecentLosses {
  /** By token, in the order of `endedAt`. */
  readonly #attempts = new Map<number, LastAttempt>();

  /** @returns the time since the previous attempt. Undefined for a first one, and for a repeated request. */
  note(id: TransactionId, since: CommitTimestamp, now: number): number | undefined {
    for (const [token, { endedAt }] of this.#attempts) {
      if (now - endedAt <= RELATED_MS) break;
      this.#attempts.delete(token);
    }
    const previous = this.#attempts.get(id.random);
    if (previous?.id.birth === id.birth) return undefined;
    this.#attempts.delete(id.random);
    this.#attempts.set(id.random, { id, endedAt: now, since });
    return previous && now - previous.endedAt;
  }

  /** Undefined unless the transaction has lost recently. */
  ageOf(token: number, now: number): CommitTimestamp | undefined {
    const last = this.#attempts.get(token);
    return last !== undefined && now - last.endedAt <= RELATED_MS ? last.since : undefined;
  }

  forget(token: number): void {
    this.#attempts.delete(token);
  }
}

/** The refusal in a status, if another transaction has caused it and a retry can succeed. @internal */
export function lossIn(status: ShardStatus): Extract<Refusal, { kind: "busy" | "conflict" }> | undefined {
  const refusal = status.kind === "aborted" && "reason" in status.reason ? status.reason.reason : undefined;
  const isLoss = refusal?.kind === "busy" || (refusal?.kind === "conflict" && refusal.conflict !== "version");
  return isLoss ? refusal : undefined;
}
