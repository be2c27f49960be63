/**
 * Responds to the callers that wait on the driver for proposals, reads, leadership transfers and membership
 * changes.
 *
 * Each caller gets one response. It comes from an effect of the replica, from an applied entry, or from the
 * loss of leadership.
 */

import type { Effect } from "../effect.ts";
import { refusal } from "../errors.ts";
import type { DuplicateEntry } from "../log/entry.ts";
import { NO_SLOT, type Slot } from "../log/slot.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { ReplicaId } from "../replica-id.ts";
import { Outcomes } from "./outcomes.ts";
import { RefusedError, Waiting } from "./waiting.ts";

export class PendingResults {
  readonly outcomes = new Outcomes();
  readonly reads = new Waiting<number, Slot>();
  readonly transfers = new Waiting<ReplicaId, void>();
  readonly changes = new Waiting<string, Configuration>();

  /** Responds to the callers that wait for `effect`, if there are any. */
  onEffect(effect: Effect): void {
    switch (effect.kind) {
      case "alreadyDecided":
        this.outcomes.resolve(effect.proposal, { slot: effect.slot, result: undefined });
        break;
      case "proposalRefused":
        this.outcomes.reject(effect.proposal, new RefusedError(effect.refusal));
        break;
      case "readReady":
        this.reads.resolve(effect.id, effect.index);
        break;
      case "readRefused":
        this.reads.reject(effect.id, new RefusedError(effect.refusal));
        break;
      case "transferRefused":
        this.transfers.reject(effect.to, new RefusedError(effect.refusal));
        break;
      case "membershipRefused":
        this.changes.reject(JSON.stringify(effect.change), new RefusedError(effect.refusal));
        break;
      case "configured":
        // Only one change is in progress at a time, so all callers wait for this one.
        this.changes.resolveAll(effect.configuration);
        break;
    }
  }

  /**
   * Responds to a command that was decided a second time. If it is older than the client's window, the
   * replica cannot tell whether it was applied.
   */
  onDuplicate(entry: DuplicateEntry): void {
    const { appliedAt, client, sequence } = entry;
    const message = `Cannot tell whether command ${sequence} of client ${client} was applied: it is older than the client's window`;
    if (appliedAt !== NO_SLOT) this.outcomes.resolve(entry, { slot: appliedAt, result: undefined });
    else this.outcomes.reject(entry, new RefusedError(refusal("KHONSU_SESSION_EXPIRED", message, undefined)));
  }

  /**
   * Rejects the callers whose request only the previous leader could finish. `leader` may be this replica
   * under another ballot.
   */
  onLeadershipLost(leader: ReplicaId | undefined): void {
    if (leader !== undefined) this.transfers.resolve(leader, undefined);
    const taken = refusal(
      "KHONSU_NOT_LEADER",
      "Cannot transfer leadership: leadership was lost meanwhile",
      leader,
    );
    this.transfers.rejectAll(new RefusedError(taken));
    const lost = refusal(
      "KHONSU_OUTCOME_UNKNOWN",
      "Cannot tell whether the change is decided: leadership was lost",
      leader,
    );
    this.changes.rejectAll(new RefusedError(lost));
  }

  /** Rejects all callers, because the replica has stopped. */
  rejectAll(reason: string): void {
    const error = stopped(reason);
    for (const waiting of [this.outcomes, this.reads, this.transfers, this.changes]) waiting.rejectAll(error);
  }
}

/** The error for a request to a replica that has stopped. */
export function stopped(reason: string): RefusedError {
  return new RefusedError(refusal("KHONSU_REPLICA_STOPPED", `Cannot serve: ${reason}`, undefined));
}

/** The error for a request to a replica whose apply queue is full. */
export function overloaded(): RefusedError {
  const message = "Cannot serve: too many entries wait for the application";
  return new RefusedError(refusal("KHONSU_OVERLOADED", message, undefined));
}
