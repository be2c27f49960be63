/**
 * Confirms reads on the leader (PX-17, PX-18). The leader asks the voters whether they still follow it, and
 * releases the reads once an accept quorum has agreed. While it holds a lease, it releases them immediately.
 * `reads.ts` tracks the pending reads.
 */
import type { Context } from "../context.ts";
import { type Refusal, type RefusalCode, refusal } from "../errors.ts";
import { isAcceptQuorum } from "../membership/quorum.ts";
import { formatReplica, type ReplicaId } from "../replica-id.ts";
import type { Learner } from "../replication/learner.ts";
import type { Leader } from "../replication/phase-2-leader.ts";
import type { Lease } from "./lease.ts";
import type { Reads } from "./reads.ts";

export class ReadConfirmation {
  private readonly context: Context;
  private readonly learner: Learner;
  private readonly reads: Reads;
  private readonly lease: Lease;

  constructor(context: Context, learner: Learner, reads: Reads, lease: Lease) {
    this.context = context;
    this.learner = learner;
    this.reads = reads;
    this.lease = lease;
  }

  /** Adds a read from a client of this replica, or rejects it. */
  request(id: number, retired: boolean, known: ReplicaId | undefined): void {
    const { elapsed, outbox, self } = this.context;
    const code = retired ? "KHONSU_REPLICA_STOPPED" : this.reads.isFull ? "KHONSU_OVERLOADED" : undefined;
    if (code === undefined) {
      this.reads.add({ kind: "own", id, since: elapsed });
      return;
    }
    const message = `replica ${formatReplica(self)} has ${this.reads.length} reads waiting`;
    outbox.emit({ kind: "readRefused", id, refusal: cannotServe(code, message, known) });
  }

  /** Starts confirming all pending reads together. The leader calls it at the end of every step. */
  confirm(leader: Leader): void {
    const { configuration, decided } = this.learner;
    if (!leader.established || configuration === undefined) return;
    if (this.lease.held) this.reads.respondToWaiting(decided);
    const sequence = this.reads.beginConfirmation(decided, this.lease.isDue);
    if (sequence === undefined) return;
    this.sendRequest(leader, sequence);
    this.onConfirmed(this.context.self, sequence);
  }

  /** Resends the request to the voters if their responses are late. */
  repeat(leader: Leader): void {
    const sequence = this.reads.retryConfirmation();
    if (sequence === undefined) return;
    this.sendRequest(leader, sequence);
    // The voters that have not responded may have been removed, and then no further response comes.
    this.onConfirmed(this.context.self, sequence);
  }

  private sendRequest(leader: Leader, sequence: number): void {
    for (const voter of this.learner.configuration?.voters ?? []) {
      if (voter === this.context.self) continue;
      this.context.outbox.send(voter, { kind: "confirm", ballot: leader.ballot, sequence });
    }
  }

  onConfirmed(from: ReplicaId, sequence: number): void {
    const confirmation = this.reads.onConfirmed(from, sequence);
    const { configuration } = this.learner;
    if (confirmation === undefined || configuration === undefined) return;
    if (!isAcceptQuorum(configuration, confirmation.confirmedBy)) return;
    this.lease.extend(confirmation.begunAt);
    this.reads.completeConfirmation();
  }
}

export function cannotServe(code: RefusalCode, reason: string, known: ReplicaId | undefined): Refusal {
  return refusal(code, `Cannot serve: ${reason}`, known);
}
