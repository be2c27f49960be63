/**
 * Fetches decided entries that are missing here. A replica that learns of a higher decided index than it can
 * apply asks a member for the missing entries. It asks the leader first, and has one request in flight at a
 * time.
 *
 * This serves lagging replicas, candidates with a short log, repairs of damaged entries (PX-14), and replicas
 * that the leader cannot reach. It also works while nothing is proposed.
 */

import type { Context } from "../context.ts";
import { LargeResponses } from "../election/retry-pace.ts";
import { PaxosError } from "../errors.ts";
import { chainAfter, isIntact } from "../log/checksum.ts";
import type { Entry } from "../log/entry.ts";
import { NO_SLOT, type Slot, slotAfter } from "../log/slot.ts";
import type { MessageOf } from "../message.ts";
import type { ReplicaId } from "../replica-id.ts";
import type { Learner } from "./learner.ts";

export class CatchUp {
  private readonly context: Context;
  private readonly learner: Learner;
  /** The last decided index that each member reported. */
  private readonly reportedDecided = new Map<ReplicaId, Slot>();
  private outstanding: { readonly from: ReplicaId; readonly since: number } | undefined;
  /** The applied index at the last tick. A replica fetches only if it lags for a whole tick. */
  private appliedLastTick: Slot = NO_SLOT;
  /**
   * The member that received the last request, as long as no useful response has arrived. The next request
   * goes to another member.
   */
  private fruitless: ReplicaId | undefined;
  private readonly responses: LargeResponses;

  constructor(context: Context, learner: Learner) {
    this.context = context;
    this.learner = learner;
    this.responses = new LargeResponses(context);
  }

  note(from: ReplicaId, decided: Slot): void {
    this.reportedDecided.set(from, decided);
  }

  /** Drops replicas that are not among `members`. */
  retain(members: readonly ReplicaId[]): void {
    for (const replica of this.reportedDecided.keys())
      if (!members.includes(replica)) this.reportedDecided.delete(replica);
  }

  /** The highest decided index that this replica has seen, including its own. */
  get target(): Slot {
    let target = this.learner.decided;
    for (const decided of this.reportedDecided.values()) if (decided > target) target = decided;
    return target;
  }

  get isLagging(): boolean {
    return !this.learner.restoring && this.learner.applied < this.target;
  }

  /** Requests missing entries if this replica has lagged since the last tick. Called once per tick. */
  onTick(leader: ReplicaId | undefined): void {
    const { applied } = this.learner;
    const lagLasts = this.isLagging && applied === this.appliedLastTick;
    this.appliedLastTick = applied;
    if (lagLasts) this.sendRequest(leader);
  }

  /** Requests the first gap immediately, unless a response to an earlier request may still arrive. */
  sendRequest(leader: ReplicaId | undefined): void {
    const { now, options } = this.context;
    if (!this.isLagging) return;
    if (this.outstanding !== undefined && now - this.outstanding.since < options.retryTicks) return;
    const first = slotAfter(this.learner.applied);
    const source = this.sourceFor(first, leader);
    if (source === undefined) return;
    this.outstanding = { from: source, since: now };
    this.fruitless = source;
    this.context.outbox.send(source, { kind: "fetch", from: first, through: this.endOfGap(first) });
  }

  /**
   * The member to ask for slot `first`: the leader if it has the slot, unless the last request to it returned
   * nothing. Otherwise the next member in round-robin order.
   */
  private sourceFor(first: Slot, leader: ReplicaId | undefined): ReplicaId | undefined {
    const sources = [...this.reportedDecided]
      .filter(([, decided]) => decided >= first)
      .map(([replica]) => replica);
    sources.sort((a, b) => a - b);
    if (leader !== undefined && leader !== this.fruitless && sources.includes(leader)) return leader;
    return sources.find((replica) => replica > (this.fruitless ?? 0)) ?? sources[0];
  }

  /** A response has at most one batch, and the gap may be as long as the history of the group. */
  private endOfGap(first: Slot): Slot {
    const limit = Math.min(this.target, first + this.context.options.batchEntriesMax - 1);
    let through = first;
    while (through < limit && !this.learner.holds(slotAfter(through))) through = slotAfter(through);
    return through;
  }

  /** Records that `from` has responded to the request. */
  onResponse(from: ReplicaId): void {
    if (this.outstanding?.from === from) this.outstanding = undefined;
  }

  /** Records that a complete checkpoint has arrived, so the member that sent it was useful. */
  onCheckpoint(): void {
    this.fruitless = undefined;
  }

  /**
   * The entries of a response, starting at the first slot that is missing here; empty if none is useful.
   * @throws PaxosError `KHONSU_LOG_DIVERGED` if the sender's history differs from the one applied here
   * (PX-13).
   */
  missing(message: MessageOf<"learn">): { readonly first: Slot; readonly entries: readonly Entry[] } {
    const first = slotAfter(this.learner.applied);
    const skipped = first - message.first;
    const entries = skipped < 0 ? [] : message.entries.slice(skipped);
    const intact = message.entries.every((entry, i) => isIntact(entry, slotAfter(message.first, i)));
    const fits = intact && !this.learner.restoring && first > this.context.log.trimmed;
    if (!fits || entries.length === 0) return { first, entries: [] };
    if (message.chain !== 0) this.compareChain(first, entries, message.chain);
    this.fruitless = undefined;
    return { first, entries };
  }

  private compareChain(first: Slot, entries: readonly Entry[], expected: number): void {
    let chain = this.learner.chain;
    entries.forEach((entry, i) => {
      chain = chainAfter(chain, slotAfter(first, i), entry.checksum);
    });
    if (chain === expected) return;
    const last = first + entries.length - 1;
    throw new PaxosError(
      "KHONSU_LOG_DIVERGED",
      `PX-13: the decided log up to slot ${last} has chain checksum ${chain} here and ${expected} at a peer`,
    );
  }

  /** Whether a large response to this request may still be in flight to `to`. */
  isResponding(to: ReplicaId, { from }: MessageOf<"fetch">): boolean {
    return this.responses.isInFlight(to, `${from}`);
  }

  /**
   * Responds to a fetch with as many decided entries as fit into one message. The entries may lie beyond a
   * gap in this replica's log. Returns false if the first requested entry is not here.
   */
  respond(to: ReplicaId, { from: first, through }: MessageOf<"fetch">): boolean {
    const { log, options, outbox } = this.context;
    const { decided } = this.learner;
    if (first <= decided && !log.has(first)) return false;
    const isEvicted = first <= log.evicted;
    const limit = Math.min(through, isEvicted ? log.evicted : decided, first + options.batchEntriesMax - 1);
    let last = slotAfter(first, -1);
    let bytes = 0;
    while (last < limit && log.has(slotAfter(last))) {
      const size = log.sizeAt(slotAfter(last));
      if (bytes > 0 && bytes + size > options.batchBytesMax) break;
      last = slotAfter(last);
      bytes += size;
    }
    this.responses.note(to, `${first}`, bytes);
    if (isEvicted && last >= first) outbox.emit({ kind: "readEntries", to, first, last });
    else this.send(to, first, log.slice(first, last));
    return true;
  }

  /**
   * Completes the response to a fetch of evicted entries. The disk may still have an entry that a pending
   * write replaces, so only those that were applied here are sent (PX-24). Returns false if there is none.
   */
  onEntriesRead(to: ReplicaId, first: Slot, entries: readonly Entry[]): boolean {
    const wrong = entries.findIndex((entry, i) => !this.context.log.wasEvicted(slotAfter(first, i), entry));
    const applied = wrong < 0 ? entries : entries.slice(0, wrong);
    if (applied.length > 0) this.send(to, first, applied);
    else this.responses.note(to, `${first}`, 0);
    return applied.length > 0;
  }

  private send(to: ReplicaId, first: Slot, entries: readonly Entry[]): void {
    const { log, outbox } = this.context;
    const chain = entries.length > 0 ? (log.chainAt(slotAfter(first, entries.length - 1)) ?? 0) : 0;
    outbox.send(to, { kind: "learn", first, entries, decided: this.learner.decided, chain });
  }
}
