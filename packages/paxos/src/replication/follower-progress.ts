/** The leader's view of one other member: its progress and the entries sent to it. */

import { timeoutFor } from "../election/retry-pace.ts";
import { NO_SLOT, type Slot, slotAfter } from "../log/slot.ts";
import type { ReplicaId } from "../replica-id.ts";

export class FollowerProgress {
  readonly replica: ReplicaId;
  /** Up to this slot the member has durably accepted the leader's entries. It never decreases. */
  match: Slot = NO_SLOT;
  /** The first slot not sent yet. */
  next: Slot;
  /** The decided index that the leader last sent to the member. */
  sentDecided: Slot = NO_SLOT;
  private notifiedAt = 0;
  /** The decided index that the member last reported. */
  decided: Slot = NO_SLOT;
  /**
   * The slot in the member's last response. It is below `match` after a late response, or if an entry turned
   * out to be damaged.
   */
  private lastAcknowledged: Slot = NO_SLOT;
  private progressAt: number;
  private heardAt: number;
  private readonly timeoutTicks: number;

  /**
   * @param timeout after this many ticks without a response the leader stops sending entries to the member.
   */
  constructor(replica: ReplicaId, next: Slot, now: number, timeout: number) {
    this.replica = replica;
    this.next = next;
    this.progressAt = now;
    this.heardAt = now;
    this.timeoutTicks = timeout;
  }

  heard(now: number): void {
    this.heardAt = now;
  }

  isResponsive(now: number): boolean {
    return now - this.heardAt <= this.timeoutTicks;
  }

  sent(next: Slot, decided: Slot, now: number): void {
    // Nothing was outstanding, so the retry timeout starts with this message.
    if (this.lastAcknowledged >= this.next - 1) this.progressAt = now;
    this.next = next;
    this.wasNotified(decided, now);
  }

  wasNotified(decided: Slot, now: number): void {
    this.sentDecided = decided;
    this.notifiedAt = now;
  }

  /** Whether the member has not confirmed the decided index for `retryTicks`. */
  isUnsure(now: number, retryTicks: number, decided: Slot): boolean {
    return this.decided < decided && now - this.notifiedAt >= retryTicks;
  }

  onAccepted(through: Slot, decided: Slot, now: number): void {
    if (decided > this.decided) this.decided = decided;
    if (through > this.lastAcknowledged) this.progressAt = now;
    this.lastAcknowledged = through;
    if (through > this.match) this.match = through;
    if (through >= this.next) this.next = slotAfter(through);
    this.heardAt = now;
  }

  /**
   * Rewinds to the first unconfirmed slot if the member has made no progress for `retryTicks`, or for longer
   * after large commands.
   *
   * @param bytesOf the size of the commands in a range of slots
   */
  retry(
    now: number,
    retryTicks: number,
    last: Slot,
    decided: Slot,
    bytesOf: (first: Slot, end: Slot) => number,
  ): void {
    const confirmed = Math.max(this.lastAcknowledged, decided) as Slot;
    const silence = now - this.progressAt;
    if (confirmed >= last || silence < retryTicks) return;
    if (silence < timeoutFor(bytesOf(slotAfter(confirmed), this.next), retryTicks)) return;
    this.progressAt = now;
    this.next = slotAfter(confirmed);
  }
}
