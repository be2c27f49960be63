/**
 * Batches proposals before they enter the replica. The proposals of one event loop turn enter as one batch.
 *
 * On the leader, batching continues while its own accepted entries are being written. The next entries must
 * wait for that write anyway, and usually for the equally fast disks of the followers. One round of
 * replication thus carries all proposals that arrived during the previous one, instead of a message and a
 * record for each.
 *
 * Proposals that fill a message do not wait. A tick ends every wait, so a stalled disk does not withhold
 * proposals from the next leader.
 */
import type { Proposal } from "../log/entry.ts";

export interface BatchLimits {
  readonly batchEntriesMax: number;
  readonly batchBytesMax: number;
}

export class ProposalBatcher {
  private readonly limits: BatchLimits;
  private proposals: Proposal[] = [];
  private bytes = 0;

  constructor(limits: BatchLimits) {
    this.limits = limits;
  }

  /**
   * @returns whether the caller must schedule a flush in this turn: this one is the first, or it fills a
   * message
   */
  push(proposal: Proposal): boolean {
    this.proposals.push(proposal);
    this.bytes += proposal.command.length;
    return this.proposals.length === 1 || this.isFull;
  }

  get length(): number {
    return this.proposals.length;
  }

  get isEmpty(): boolean {
    return this.proposals.length === 0;
  }

  get isFull(): boolean {
    return this.proposals.length >= this.limits.batchEntriesMax || this.bytes >= this.limits.batchBytesMax;
  }

  take(): Proposal[] {
    const { proposals } = this;
    this.proposals = [];
    this.bytes = 0;
    return proposals;
  }
}
