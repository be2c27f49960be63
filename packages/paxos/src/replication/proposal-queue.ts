/**
 * The proposals that wait at the leader until they can be sent: a FIFO queue with limits on entries and
 * bytes.
 */
import type { Proposal } from "../log/entry.ts";
import type { ResolvedOptions } from "../options.ts";

const COMPACT_AT = 1024;

export class ProposalQueue {
  private readonly options: ResolvedOptions;
  private items: Proposal[] = [];
  private head = 0;
  private bytes = 0;

  constructor(options: ResolvedOptions) {
    this.options = options;
  }

  get length(): number {
    return this.items.length - this.head;
  }

  /** Adds a proposal. Returns false when the queue is full. */
  push(proposal: Proposal): boolean {
    const { queueEntriesMax, queueBytesMax } = this.options;
    if (this.length >= queueEntriesMax || this.bytes + proposal.command.length > queueBytesMax) return false;
    this.items.push(proposal);
    this.bytes += proposal.command.length;
    return true;
  }

  /**
   * Takes at most `entries` proposals from the front, with at most `bytes` in total. Takes none if the first
   * is larger. It fits once earlier entries are decided, since no command exceeds `batchBytesMax`.
   */
  take(entries: number, bytes: number): Proposal[] {
    let end = this.head;
    let size = 0;
    while (end < this.items.length && end - this.head < entries) {
      size += this.items[end]!.command.length;
      if (size > bytes) break;
      end++;
    }
    const taken = this.items.slice(this.head, end);
    for (const proposal of taken) this.bytes -= proposal.command.length;
    this.head = end;
    this.compact();
    return taken;
  }

  /** Removes the proposals for which `isDropped` returns true. */
  drop(isDropped: (proposal: Proposal) => boolean): void {
    const kept = this.items.slice(this.head).filter((proposal) => !isDropped(proposal));
    this.items = kept;
    this.head = 0;
    this.bytes = kept.reduce((bytes, { command }) => bytes + command.length, 0);
  }

  private compact(): void {
    if (this.head === this.items.length) this.items = [];
    else if (this.head >= COMPACT_AT) this.items = this.items.slice(this.head);
    else return;
    this.head = 0;
  }
}
