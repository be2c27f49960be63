/**
 * Sends the leader's entries to the other members. It tracks what each member has received and made durable,
 * resends unacknowledged entries, and informs the members of the decided index. Members that have reached the
 * same slot get the same batch.
 */
import type { Ballot } from "../ballot.ts";
import type { Context } from "../context.ts";
import { sizeOf } from "../log/entry.ts";
import { NO_SLOT, type Slot, slotAfter } from "../log/slot.ts";
import type { MessageOf } from "../message.ts";
import type { ReplicaId } from "../replica-id.ts";
import { FollowerProgress } from "./follower-progress.ts";
import type { Learner } from "./learner.ts";

export class Replication {
  private readonly context: Context;
  private readonly learner: Learner;
  private readonly ballot: Ballot;
  private readonly peers = new Map<ReplicaId, FollowerProgress>();
  private batch: MessageOf<"accept"> | undefined;

  constructor(context: Context, learner: Learner, ballot: Ballot) {
    this.context = context;
    this.learner = learner;
    this.ballot = ballot;
    this.followConfiguration();
  }

  /** The last slot up to which `replica` has reported its log as durable. */
  matchOf(replica: ReplicaId): Slot {
    return this.peers.get(replica)?.match ?? NO_SLOT;
  }

  /** The decided index that `replica` last reported. */
  decidedOf(replica: ReplicaId): Slot {
    return this.peers.get(replica)?.decided ?? NO_SLOT;
  }

  /** The last slot that each other member has durably accepted. */
  get matched(): { replica: ReplicaId; through: Slot }[] {
    return [...this.peers.values()].map(({ replica, match }) => ({ replica, through: match }));
  }

  onAccepted(from: ReplicaId, message: MessageOf<"accepted">): void {
    this.peers.get(from)?.onAccepted(message.through, message.decided, this.context.now);
  }

  onHeard(from: ReplicaId): void {
    this.peers.get(from)?.heard(this.context.now);
  }

  /** Sends each member the entries up to `proposed` that it has not been sent. */
  send(proposed: Slot): void {
    for (const peer of this.peers.values()) this.push(peer, proposed);
  }

  private push(peer: FollowerProgress, proposed: Slot): void {
    const { decided } = this.learner;
    if (peer.next <= decided) peer.next = slotAfter(decided);
    if (!peer.isResponsive(this.context.now)) return;
    while (peer.next <= proposed) {
      const message = this.batchFrom(peer.next, proposed);
      this.context.outbox.send(peer.replica, message);
      peer.sent(slotAfter(peer.next, message.entries.length), decided, this.context.now);
    }
  }

  /** The batch that starts at `first`. Members that have reached the same slot get the same object. */
  private batchFrom(first: Slot, proposed: Slot): MessageOf<"accept"> {
    const { batch } = this;
    const { decided } = this.learner;
    if (batch?.first === first && batch.decided === decided && batch.first + batch.entries.length > proposed)
      return batch;
    const entries = this.context.log.slice(first, this.endOfBatch(first, proposed));
    this.batch = { kind: "accept", ballot: this.ballot, first, entries, decided };
    return this.batch;
  }

  private endOfBatch(first: Slot, proposed: Slot): Slot {
    const { batchBytesMax, batchEntriesMax } = this.context.options;
    const sizeAt = (at: Slot): number => sizeOf(this.context.log.entryAt(at));
    let last = first;
    let bytes = sizeAt(first);
    while (last < proposed && last - first + 1 < batchEntriesMax) {
      bytes += sizeAt(slotAfter(last));
      if (bytes > batchBytesMax) break;
      last = slotAfter(last);
    }
    return last;
  }

  /** Resends unacknowledged entries, and sends the decided index to members that may not know it. */
  onTick(proposed: Slot): void {
    const { now, options } = this.context;
    const { decided } = this.learner;
    for (const peer of this.peers.values()) {
      if (!peer.isResponsive(now)) continue;
      peer.retry(now, options.retryTicks, proposed, decided, this.bytesOf);
      const hasUpdate = peer.sentDecided < decided || peer.isUnsure(now, options.retryTicks, decided);
      if (hasUpdate && peer.next > proposed) this.notifyDecided(peer, proposed);
    }
  }

  /** The size of the commands from `first` up to but excluding `end`. */
  private readonly bytesOf = (first: Slot, end: Slot): number => {
    let bytes = 0;
    for (let slot = first; slot < end; slot = slotAfter(slot))
      bytes += sizeOf(this.context.log.entryAt(slot));
    return bytes;
  };

  private notifyDecided(peer: FollowerProgress, proposed: Slot): void {
    const { decided } = this.learner;
    const { ballot } = this;
    const first = slotAfter(proposed);
    this.context.outbox.send(peer.replica, { kind: "accept", ballot, first, entries: [], decided });
    peer.wasNotified(decided, this.context.now);
  }

  /** Sends the decided index to all members immediately, because this leader is about to resign. */
  notifyAll(proposed: Slot): void {
    for (const peer of this.peers.values()) this.notifyDecided(peer, proposed);
  }

  /** Adjusts the peers to the members of the configuration, in ascending order. */
  followConfiguration(): void {
    const { configuration } = this.learner;
    const members = [
      ...(configuration?.voters ?? []),
      ...(configuration?.learners ?? []).map(({ replica }) => replica),
    ];
    for (const replica of this.peers.keys()) if (!members.includes(replica)) this.peers.delete(replica);
    const known = new Map(this.peers);
    this.peers.clear();
    for (const replica of members.sort((a, b) => a - b)) {
      if (replica === this.context.self) continue;
      const next = slotAfter(this.learner.decided);
      const timeout = this.context.options.electionTimeoutTicks;
      this.peers.set(
        replica,
        known.get(replica) ?? new FollowerProgress(replica, next, this.context.now, timeout),
      );
    }
  }
}
