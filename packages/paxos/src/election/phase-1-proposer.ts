/**
 * Phase 1 of Paxos for one ballot: counts the promises, and determines which values the new leader must
 * propose (*Paxos Made Simple* §2.2, P2c). One phase 1 covers all slots (*Paxos Made Moderately Complex*).
 *
 * Phase 1 is complete for a slot once the acceptors that responded for it form a prepare quorum of the
 * configuration that governs the slot. The leader must then propose the reported entry with the highest
 * ballot. If no entry is reported, it is free to propose any value.
 */
import { type Ballot, compareBallots, sameBallot, ZERO_BALLOT } from "../ballot.ts";
import { invariant } from "../errors.ts";
import type { Entry } from "../log/entry.ts";
import { NO_SLOT, type Slot, slotAfter } from "../log/slot.ts";
import type { Configuration } from "../membership/configuration.ts";
import { isPrepareQuorum } from "../membership/quorum.ts";
import type { MessageOf } from "../message.ts";
import type { ReplicaId } from "../replica-id.ts";

/** One acceptor's responses so far. */
interface ReceivedPromise {
  /** The highest decided index that the acceptor reported. */
  decided: Slot;
  /** The first slot for which the acceptor has not responded; 0 once it has responded for all. */
  next: Slot;
  readonly doubtful: Set<Slot>;
  readonly doubtBound: Ballot;
}

interface Report {
  readonly ballot: Ballot;
  readonly entry: Entry;
}

export class Proposer {
  readonly ballot: Ballot;
  /** The first slot of this phase 1. */
  readonly from: Slot;
  private readonly promises = new Map<ReplicaId, ReceivedPromise>();
  private readonly reports = new Map<Slot, Report>();
  private highest: Slot = NO_SLOT;

  constructor(ballot: Ballot, from: Slot) {
    this.ballot = ballot;
    this.from = from;
  }

  /** The next slot to request from `acceptor`; undefined once it has responded for all slots. */
  nextFor(acceptor: ReplicaId): Slot | undefined {
    const response = this.promises.get(acceptor);
    if (response === undefined) return this.from;
    return response.next === NO_SLOT ? undefined : response.next;
  }

  /** Handles a promise. Returns false for a promise that is duplicated, outdated or out of order (PX-5). */
  onPromise(from: ReplicaId, message: MessageOf<"promise">): boolean {
    if (!sameBallot(message.ballot, this.ballot)) return false;
    const { decided, doubtBound } = message;
    const response = this.promises.get(from) ?? { decided, next: this.from, doubtful: new Set(), doubtBound };
    if (response.next === NO_SLOT || message.from !== response.next) return false;
    this.promises.set(from, response);
    if (decided > response.decided) response.decided = decided;
    for (const { slot, ballot, entry } of message.entries) this.report(slot, ballot, entry);
    for (const at of message.doubtful) response.doubtful.add(at);
    for (const at of message.doubtful) if (at > this.highest) this.highest = at;
    if (message.through > this.highest) this.highest = message.through;
    response.next = message.through === NO_SLOT ? NO_SLOT : slotAfter(message.through);
    return true;
  }

  private report(at: Slot, ballot: Ballot, entry: Entry): void {
    const known = this.reports.get(at);
    const order = known === undefined ? 1 : compareBallots(ballot, known.ballot);
    if (order === 0) {
      invariant(
        known?.entry.checksum === entry.checksum,
        "PX-6",
        `two values were accepted in slot ${at} under one ballot`,
      );
    }
    if (order > 0) this.reports.set(at, { ballot, entry });
    if (at > this.highest) this.highest = at;
  }

  /**
   * The highest decided index that an acceptor reported. The proposer must learn everything up to there
   * before it proposes.
   */
  get decided(): Slot {
    let decided: Slot = NO_SLOT;
    for (const response of this.promises.values()) if (response.decided > decided) decided = response.decided;
    return decided;
  }

  /** The acceptors that reported a decided index of at least `at`, in ascending order. */
  knowing(at: Slot): ReplicaId[] {
    const knowing = [...this.promises]
      .filter(([, response]) => response.decided >= at)
      .map(([replica]) => replica);
    return knowing.sort((a, b) => a - b);
  }

  /**
   * The highest slot in which an entry was accepted or may have been, or at which a part of a promise ended.
   * Only complete promises thus count for the slot after it, and they count for all later ones too.
   */
  get last(): Slot {
    return this.highest;
  }

  /**
   * Whether phase 1 is complete for slot `at`, which `configuration` governs.
   *
   * A prepare quorum must have responded for the slot. An acceptor that cannot read its own entry there
   * normally does not count (PX-14). It does count if another acceptor reports an entry with a ballot at
   * least as high as any that the unreadable entry can have. The unreadable entry is then the same one or an
   * older one.
   */
  isPreparedAt(at: Slot, configuration: Configuration): boolean {
    if (at <= this.decided) return false;
    const reported = this.reports.get(at)?.ballot ?? ZERO_BALLOT;
    const definite = new Set<ReplicaId>();
    for (const [replica, response] of this.promises) {
      const hasResponded = response.next === NO_SLOT || at < response.next;
      const known = !response.doubtful.has(at) || compareBallots(reported, response.doubtBound) >= 0;
      if (hasResponded && known) definite.add(replica);
    }
    return isPrepareQuorum(configuration, definite);
  }

  /** Whether phase 1 is complete for `first` and all later slots, if `configuration` governs them. */
  isPreparedFrom(first: Slot, configuration: Configuration): boolean {
    const clear = [...this.promises].filter(
      ([, response]) => response.next === NO_SLOT && response.doubtful.size === 0,
    );
    const quorum = isPrepareQuorum(configuration, new Set(clear.map(([replica]) => replica)));
    if (quorum) return first > this.decided;
    for (let at = first; at <= this.highest; at = slotAfter(at))
      if (!this.isPreparedAt(at, configuration)) return false;
    return this.isPreparedAt(slotAfter(Math.max(this.highest, first - 1) as Slot), configuration);
  }

  /** The entry that the leader must propose in slot `at`; undefined if the slot is free (P2c). */
  valueAt(at: Slot): Entry | undefined {
    return this.reports.get(at)?.entry;
  }
}
