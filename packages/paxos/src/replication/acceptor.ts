/**
 * The acceptor of Paxos (*Paxos Made Simple* §2.2, P1a). It promises ballots, and accepts entries under the
 * highest ballot that it has promised.
 *
 * A response is sent only once the write that makes it true is durable (PX-3). If the acceptor can no longer
 * read an entry that it accepted, the slot is doubtful. Its promises list doubtful slots, instead of claiming
 * that nothing was accepted there (PX-14).
 */
import { type Ballot, compareBallots, ZERO_BALLOT } from "../ballot.ts";
import type { Context } from "../context.ts";
import { LargeResponses } from "../election/retry-pace.ts";
import { invariant } from "../errors.ts";
import { isIntact } from "../log/checksum.ts";
import { type Entry, sizeOf } from "../log/entry.ts";
import { NO_SLOT, type Slot, slotAfter } from "../log/slot.ts";
import type { AcceptedEntry, Message, MessageOf } from "../message.ts";
import type { ReplicaId } from "../replica-id.ts";

export class Acceptor {
  private readonly context: Context;
  private promisedBallot: Ballot;
  /** Slots whose accepted entry is unreadable. */
  private readonly doubts = new Set<Slot>();
  private readonly doubtBound: Ballot;
  /**
   * Each slot from the leader's decided index up to this one was accepted under the promised ballot, or is
   * decided.
   */
  private acceptedThrough: Slot = NO_SLOT;

  /**
   * Before the restart, the slots above `certain` and up to `lostThrough` were known to be decided. Some of
   * their entries are unreadable.
   */
  private readonly certain: Slot;
  private readonly lostThrough: Slot;
  /**
   * The slots in that range whose entry is readable. Such an entry outranks one that another acceptor
   * reports.
   */
  private readonly vouched = new Set<Slot>();
  private readonly promises: LargeResponses;

  /** @param doubtful slots with unreadable entries, none of which has a ballot above `promised`. */
  constructor(
    context: Context,
    promised: Ballot,
    doubtful: readonly Slot[],
    certain: Slot = NO_SLOT,
    lostThrough: Slot = NO_SLOT,
  ) {
    this.context = context;
    this.promises = new LargeResponses(context);
    this.promisedBallot = promised;
    this.doubtBound = promised;
    this.certain = certain;
    this.lostThrough = lostThrough;
    for (const at of doubtful) this.doubts.add(at);
    const first = Math.max(certain, context.log.trimmed) as Slot;
    for (let at = slotAfter(first); at <= lostThrough && at <= context.log.last; at = slotAfter(at))
      if (context.log.entryAt(at) !== undefined) this.vouched.add(at);
  }

  /**
   * The ballot that a promise reports for the entry in slot `at`. It is above all others if the slot is known
   * to be decided, even if the entry has been accepted again since.
   */
  private reportedBallot(at: Slot): Ballot {
    if (!this.vouched.has(at)) return this.context.log.ballotAt(at) ?? ZERO_BALLOT;
    return { round: Number.MAX_SAFE_INTEGER, priority: 0, replica: this.context.self };
  }

  /** Whether this acceptor accepted an entry in slot `at` that it can no longer read. */
  private isDoubtful(at: Slot): boolean {
    const isLost = at > this.certain && at <= this.lostThrough && this.context.log.entryAt(at) === undefined;
    return isLost || this.doubts.has(at);
  }

  get promised(): Ballot {
    return this.promisedBallot;
  }

  /** In ascending order. */
  get doubtful(): readonly Slot[] {
    return [...this.doubts].sort((a, b) => a - b);
  }

  firstDoubtfulAfter(decided: Slot): Slot | undefined {
    for (let at = slotAfter(decided); at <= this.lostThrough; at = slotAfter(at))
      if (this.isDoubtful(at)) return at;
    return this.doubtful.find((at) => at > decided);
  }

  /** The last slot up to which all entries of the promised ballot have arrived. */
  get through(): Slot {
    return this.acceptedThrough;
  }

  /** Raises the promise. The promise never decreases (PX-4). */
  promise(ballot: Ballot): void {
    invariant(compareBallots(ballot, this.promisedBallot) > 0, "PX-4", "a promise never decreases");
    this.promisedBallot = ballot;
    this.acceptedThrough = NO_SLOT;
    this.context.outbox.record({ kind: "promised", ballot });
  }

  /** Responds to a prepare, either with a promise that is sent once it is durable, or with a nack. */
  onPrepare(from: ReplicaId, message: MessageOf<"prepare">, decided: Slot): void {
    const order = compareBallots(message.ballot, this.promisedBallot);
    if (order < 0) {
      this.refuse(from, message.ballot);
      return;
    }
    if (order > 0) this.promise(message.ballot);
    const request = `${message.ballot.round}/${message.from}`;
    if (this.promises.isInFlight(from, request)) return;
    const promise = this.promiseFrom(message.from, decided);
    const bytes = promise.entries.reduce((sum, { entry }) => sum + sizeOf(entry), 0);
    this.promises.note(from, request, bytes);
    this.context.outbox.sendDurably(from, promise);
  }

  private refuse(from: ReplicaId, ballot: Ballot): void {
    this.context.outbox.sendDurably(from, { kind: "nack", ballot, promised: this.promisedBallot });
  }

  /**
   * The promise for the slots starting at `from`: the entries that this acceptor accepted and does not know
   * to be decided, as many as fit into one message.
   */
  promiseFrom(from: Slot, decided: Slot): MessageOf<"promise"> {
    const { batchBytesMax, batchEntriesMax } = this.context.options;
    const { log } = this.context;
    const entries: AcceptedEntry[] = [];
    const doubtful: Slot[] = [];
    const last = this.lastVoted;
    let through: Slot = NO_SLOT;
    let bytes = 0;
    let next: Slot;
    for (let at = Math.max(from, decided + 1) as Slot; at <= last; at = next) {
      next = at < last ? this.votedAfter(at) : slotAfter(at);
      const entry = log.entryAt(at);
      if (this.isDoubtful(at)) doubtful.push(at);
      else if (entry !== undefined) entries.push({ slot: at, ballot: this.reportedBallot(at), entry });
      bytes += sizeOf(entry);
      const isFull =
        bytes + sizeOf(log.entryAt(next)) > batchBytesMax ||
        entries.length + doubtful.length >= batchEntriesMax;
      if (at < last && isFull) {
        through = slotAfter(next, -1);
        break;
      }
    }
    const { promisedBallot: ballot, doubtBound } = this;
    return { kind: "promise", ballot, decided, from, through, entries, doubtful, doubtBound };
  }

  /** The next slot in which this acceptor accepted an entry, readable or not. `at` is below `lastVoted`. */
  private votedAfter(at: Slot): Slot {
    const following = slotAfter(at);
    if (following <= this.lostThrough || this.doubts.has(following)) return following;
    let next = this.context.log.filledAfter(at) ?? this.lastVoted;
    if (next > following) for (const doubt of this.doubts) if (doubt > at && doubt < next) next = doubt;
    return next;
  }

  /** The highest slot in which this acceptor accepted an entry, readable or not. */
  private get lastVoted(): Slot {
    let last = Math.max(this.context.log.last, this.lostThrough) as Slot;
    for (const at of this.doubts) if (at > last) last = at;
    return last;
  }

  /**
   * Handles an accept message. Returns true if its ballot is current, false if the acceptor rejects it.
   *
   * The caller sends the response later, because the decided index in it may still rise during this step.
   */
  onAccept(from: ReplicaId, message: MessageOf<"accept">, decided: Slot): boolean {
    const order = compareBallots(message.ballot, this.promisedBallot);
    if (order < 0) {
      this.refuse(from, message.ballot);
      return false;
    }
    for (let i = 0; i < message.entries.length; i++) {
      if (!isIntact(message.entries[i]!, slotAfter(message.first, i))) return false;
    }
    if (order > 0) this.promise(message.ballot);
    this.store(message.first, message.entries, decided);
    this.extend(message.decided, decided);
    return true;
  }

  /**
   * Accepts the leader's own entries on the leader's replica. They follow all entries that it has accepted
   * under its ballot.
   */
  acceptOwn(first: Slot, entries: readonly Entry[], decided: Slot): void {
    this.store(first, entries, decided);
    this.extend(slotAfter(first, -1), decided);
  }

  private store(first: Slot, entries: readonly Entry[], decided: Slot): void {
    const { log } = this.context;
    const ballot = this.promisedBallot;
    let runStart = 0;
    for (let i = 0; i < entries.length; i++) {
      const at = slotAfter(first, i);
      const entry = entries[i]!;
      if (at > decided && log.ballotAt(at) !== ballot && !this.isOutdated(at, entry)) {
        log.set(at, ballot, entry);
        if (this.doubts.size > 0) this.doubts.delete(at);
        continue;
      }
      this.compare(at, entry);
      this.recordRun(ballot, first, entries, runStart, i);
      runStart = i + 1;
    }
    this.recordRun(ballot, first, entries, runStart, entries.length);
  }

  private recordRun(
    ballot: Ballot,
    first: Slot,
    entries: readonly Entry[],
    start: number,
    end: number,
  ): void {
    if (start >= end) return;
    const run = start === 0 && end === entries.length ? entries : entries.slice(start, end);
    this.context.outbox.record({ kind: "accepted", ballot, first: slotAfter(first, start), entries: run });
  }

  /**
   * Whether slot `at` is known to be decided with a different entry. If so, the sender is a deposed leader
   * that does not know it yet.
   */
  private isOutdated(at: Slot, entry: Entry): boolean {
    return this.vouched.has(at) && this.context.log.entryAt(at)?.checksum !== entry.checksum;
  }

  /**
   * Checks that a slot is not proposed with a second value (PX-1, PX-6).
   *
   * An entry that was accepted here and is decided, or that was accepted under the promised ballot, admits no
   * other value. A learned entry does: it may have been chosen under a higher ballot that this acceptor has
   * not promised, while a deposed leader with a lower ballot still proposes another value. The acceptor does
   * not store that value, and it can no longer be chosen.
   */
  private compare(at: Slot, entry: Entry): void {
    const { log } = this.context;
    const ballot = log.ballotAt(at);
    const isLearned = ballot?.round === 0 || (this.vouched.has(at) && ballot !== this.promisedBallot);
    if (isLearned) return;
    invariant(!log.differsFrom(at, entry), "PX-1", `two values are proposed for slot ${at}`);
  }

  /**
   * Raises `acceptedThrough` up to the first gap. Slots that the leader knows to be decided do not count as
   * gaps.
   */
  private extend(leaderDecided: Slot, decided: Slot): void {
    const { log } = this.context;
    let through = Math.max(this.acceptedThrough, leaderDecided, decided) as Slot;
    while (log.ballotAt(slotAfter(through)) === this.promisedBallot) through = slotAfter(through);
    this.acceptedThrough = through;
  }

  /**
   * The decided index implied by the report of the promised ballot's leader, limited to entries that are
   * present here (PX-8).
   */
  decidedBy(ballot: Ballot, leaderDecided: Slot, decided: Slot): Slot {
    if (compareBallots(ballot, this.promisedBallot) !== 0) return decided;
    let through = decided;
    while (through < leaderDecided && this.context.log.ballotAt(slotAfter(through)) === this.promisedBallot) {
      through = slotAfter(through);
    }
    return through;
  }

  /**
   * Stores a decided entry that came from another replica. It does not count as a vote: promises do not
   * report decided slots.
   */
  learn(at: Slot, entry: Entry): void {
    this.context.log.set(at, ZERO_BALLOT, entry);
    this.doubts.delete(at);
  }

  /** Drops the doubts about slots that a checkpoint covers. */
  forget(through: Slot): void {
    for (const at of this.doubts) if (at <= through) this.doubts.delete(at);
  }

  respondToAccept(from: ReplicaId, decided: Slot): void {
    const through = Math.max(this.acceptedThrough, decided) as Slot;
    const response: Message = { kind: "accepted", ballot: this.promisedBallot, through, decided };
    this.context.outbox.sendDurably(from, response);
  }
}
