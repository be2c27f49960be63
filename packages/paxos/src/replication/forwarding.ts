/**
 * Forwards proposals to the leader while another replica leads.
 *
 * A follower sends its clients' proposals to the leader. It resends them periodically and when the leader
 * changes, until they are decided or time out. Sending a proposal twice is harmless (PX-15). The number of
 * forwarded proposals is limited.
 */
import type { Context } from "../context.ts";
import { timeoutFor } from "../election/retry-pace.ts";
import type { Refusal } from "../errors.ts";
import type { Proposal, ProposalId } from "../log/entry.ts";
import type { ReplicaId } from "../replica-id.ts";

interface Forwarded {
  readonly proposal: Proposal;
  /** When the proposal arrived, counting missed ticks too, because a client is waiting for it. */
  readonly since: number;
  /** The tick when the proposal was last sent; undefined if the current leader has not received it yet. */
  sentAt: number | undefined;
}

export class Forwarding {
  private readonly context: Context;
  private readonly pending = new Map<string, Forwarded>();
  /** Whether a proposal may be due, because one was added, the leader changed or time passed. */
  private dirty = false;
  /** Whether proposals wait until earlier ones are decided. */
  private isWindowFull = false;

  constructor(context: Context) {
    this.context = context;
  }

  get size(): number {
    return this.pending.size;
  }

  get isFull(): boolean {
    return this.pending.size >= this.context.options.forwardedMax;
  }

  get proposals(): Proposal[] {
    return Array.from(this.pending.values(), ({ proposal }) => proposal);
  }

  add(proposal: Proposal): void {
    const key = keyOf(proposal);
    if (this.pending.has(key)) return;
    this.dirty = true;
    this.pending.set(key, { proposal, since: this.context.elapsed, sentAt: undefined });
  }

  /** Removes a proposal that is decided or answered. */
  settle(proposal: ProposalId): void {
    if (this.pending.size === 0 || !this.pending.delete(keyOf(proposal))) return;
    if (this.isWindowFull) this.dirty = true;
  }

  /** Removes and returns all proposals, because this replica now leads. */
  takeAll(): Proposal[] {
    const { proposals } = this;
    this.pending.clear();
    return proposals;
  }

  /** Marks all proposals as unsent, because the leader has changed. */
  restart(): void {
    this.dirty = true;
    for (const forwarded of this.pending.values()) forwarded.sentAt = undefined;
  }

  /** Makes proposals wait for the next retry, because the leader's queue is full. */
  postpone(proposals: readonly ProposalId[]): void {
    for (const proposal of proposals) {
      const forwarded = this.pending.get(keyOf(proposal));
      if (forwarded !== undefined) forwarded.sentAt = this.context.now;
    }
  }

  /**
   * Sends the proposals that are due, in batches. At most one message's worth of bytes is in flight at a
   * time. Otherwise all pending large commands would go to each new leader, and keep it too busy to lead.
   */
  send(leader: ReplicaId): void {
    if (this.pending.size === 0 || !this.dirty) return;
    this.dirty = false;
    this.isWindowFull = false;
    const { batchBytesMax, batchEntriesMax, retryTicks } = this.context.options;
    let batch: Proposal[] = [];
    let bytes = 0;
    let inFlight = 0;
    for (const forwarded of this.pending.values()) {
      const { proposal, sentAt } = forwarded;
      this.isWindowFull = inFlight > 0 && inFlight + proposal.command.length > batchBytesMax;
      if (this.isWindowFull) break;
      inFlight += proposal.command.length;
      const timeout = timeoutFor(proposal.command.length, retryTicks);
      if (sentAt !== undefined && this.context.now - sentAt < timeout) continue;
      if (
        batch.length >= batchEntriesMax ||
        (batch.length > 0 && bytes + proposal.command.length > batchBytesMax)
      ) {
        this.context.outbox.send(leader, { kind: "forward", proposals: batch });
        batch = [];
        bytes = 0;
      }
      forwarded.sentAt = this.context.now;
      batch.push(proposal);
      bytes += proposal.command.length;
    }
    if (batch.length > 0) this.context.outbox.send(leader, { kind: "forward", proposals: batch });
  }

  /** Rejects the proposals that have waited for `proposalTimeoutTicks`. */
  expire(refusal: () => Refusal): void {
    this.dirty = true;
    for (const [key, { proposal, since }] of this.pending) {
      if (this.context.elapsed - since < this.context.options.proposalTimeoutTicks) continue;
      this.pending.delete(key);
      const { client, sequence } = proposal;
      this.context.outbox.emit({
        kind: "proposalRefused",
        proposal: { client, sequence },
        refusal: refusal(),
      });
    }
  }
}

function keyOf({ client, sequence }: ProposalId): string {
  return `${client}/${sequence}`;
}
