/**
 * Knows whether the application is still working through a backlog (PX-23): the entries that were on the disk
 * at the start, that were decided before the replica first heard a leader, or that it had to fetch.
 *
 * A pause at a later entry is no replay. All replicas pause there together, so none is better off.
 */
import { NO_SLOT, type Slot } from "../log/slot.ts";
import type { Learner } from "./learner.ts";

export class Replay {
  private readonly learner: Learner;
  /** The last slot of the backlog. */
  private through: Slot;
  /** The slot that the application is preparing; undefined if it has applied all that was delivered. */
  private pausedAt: Slot | undefined;
  /** Whether so much waits behind the pause that the replica takes no more entries. */
  private isFull = false;
  /** How many entries had accumulated when the application last reached `through`. */
  private accumulated = Number.POSITIVE_INFINITY;
  /** The decided index of the group when this replica first knew a leader. */
  private joinedAt: Slot | undefined;

  /** @param last the last slot on the disk */
  constructor(learner: Learner, last: Slot) {
    this.learner = learner;
    this.through = last;
  }

  /** It ends without any message from other replicas, so a group whose replicas all replay gets a leader. */
  get active(): boolean {
    return this.learner.restoring || (this.pausedAt !== undefined && this.pausedAt <= this.through);
  }

  /**
   * Whether the replica must not become the leader. With a full queue it could not fetch what a candidate has
   * to learn, and its campaigns would only hold up the others.
   */
  get forbidsLeading(): boolean {
    return this.active || this.isFull;
  }

  /** Whether entries that were decided before this replica first knew a leader are still missing here. */
  get isIncomplete(): boolean {
    return this.learner.applied < (this.joinedAt ?? NO_SLOT);
  }

  extend(through: Slot): void {
    if (through > this.through) this.through = through;
  }

  get hasJoined(): boolean {
    return this.joinedAt !== undefined;
  }

  join(decided: Slot): void {
    this.joinedAt = decided;
    this.extend(decided);
  }

  /**
   * The entries that were decided during a replay are replayed too, as long as each round is shorter than the
   * one before. Waiting for an empty queue instead could last as long as the load does.
   */
  onPaused(at: Slot | undefined, isFull: boolean): void {
    const wasActive = this.active;
    this.pausedAt = at;
    this.isFull = isFull;
    if (this.active) return;
    const { decided } = this.learner;
    const isShrinking = wasActive && at !== undefined && decided - at < this.accumulated;
    this.accumulated = isShrinking ? decided - at : Number.POSITIVE_INFINITY;
    if (isShrinking) this.extend(decided);
  }
}
