/**
 * Linearizable reads without a log entry (the read index of Ongaro 2014, §6.4).
 *
 * The leader records its decided index. Then an accept quorum confirms that it has promised no higher ballot.
 * The reads can be served once that index is applied. A later leader would have needed a prepare quorum,
 * which intersects the confirming quorum, so nothing was acknowledged above the index before the reads began
 * (PX-17).
 *
 * Reads that arrive during a confirmation share the next one. Followers ask the leader for an index.
 */
import type { Context } from "../context.ts";
import type { Refusal } from "../errors.ts";
import type { Slot } from "../log/slot.ts";
import type { ReplicaId } from "../replica-id.ts";

/** A pending read of this replica, or a batch of reads from another replica. */
export type Reader =
  | { readonly kind: "own"; readonly id: number; readonly since: number }
  | { readonly kind: "remote"; readonly replica: ReplicaId; readonly sequence: number };

interface Confirmation {
  readonly sequence: number;
  readonly index: Slot;
  readonly readers: readonly Reader[];
  readonly confirmedBy: Set<ReplicaId>;
  readonly begunAt: number;
  sentAt: number;
}

interface Request {
  readonly sequence: number;
  readonly readers: readonly Reader[];
  sentAt: number;
}

export class Reads {
  private readonly context: Context;
  private waiting: Reader[] = [];
  /** On the leader: the current confirmation. */
  private confirmation: Confirmation | undefined;
  /** On a follower: the current request to the leader. */
  private request: Request | undefined;
  private indexed: { readonly id: number; readonly index: Slot }[] = [];
  private confirmSequence = 0;
  private requestSequence: number;

  /** @param run distinguishes request numbers from those of earlier runs, whose late responses are stale. */
  constructor(context: Context, run: number) {
    this.context = context;
    this.requestSequence = run * 2 ** 30;
  }

  get length(): number {
    const shared = (this.confirmation?.readers.length ?? 0) + (this.request?.readers.length ?? 0);
    return this.waiting.length + shared + this.indexed.length;
  }

  get isFull(): boolean {
    return this.length >= this.context.options.readsMax;
  }

  add(reader: Reader): void {
    this.waiting.push(reader);
  }

  /** Releases the pending reads with `index` immediately, because the leader holds a lease. */
  respondToWaiting(index: Slot): void {
    const readers = this.waiting;
    this.waiting = [];
    this.respond(readers, index);
  }

  /**
   * Begins a confirmation at `index` if none is in progress and a read is pending, or if `force` is set.
   * Returns its sequence.
   */
  beginConfirmation(index: Slot, force: boolean): number | undefined {
    if (this.confirmation !== undefined || (this.waiting.length === 0 && !force)) return undefined;
    const { elapsed, now } = this.context;
    const sequence = ++this.confirmSequence;
    const confirmedBy = new Set([this.context.self]);
    this.confirmation = {
      sequence,
      index,
      readers: this.waiting,
      confirmedBy,
      begunAt: elapsed,
      sentAt: now,
    };
    this.waiting = [];
    return sequence;
  }

  /** The sequence of the current confirmation if the leader must resend its request. */
  retryConfirmation(): number | undefined {
    const { confirmation } = this;
    const { now, options } = this.context;
    if (confirmation === undefined || now - confirmation.sentAt < options.retryTicks) return undefined;
    confirmation.sentAt = now;
    return confirmation.sequence;
  }

  /**
   * Handles a confirmation from `from`. Returns the current state, or undefined if the response belongs to an
   * earlier confirmation.
   */
  onConfirmed(from: ReplicaId, sequence: number): Pick<Confirmation, "confirmedBy" | "begunAt"> | undefined {
    if (this.confirmation?.sequence !== sequence) return undefined;
    this.confirmation.confirmedBy.add(from);
    return this.confirmation;
  }

  get confirmedBy(): ReadonlySet<ReplicaId> | undefined {
    return this.confirmation?.confirmedBy;
  }

  /** Releases the reads of the current confirmation, because an accept quorum has agreed. */
  completeConfirmation(): void {
    const { confirmation } = this;
    this.confirmation = undefined;
    if (confirmation !== undefined) this.respond(confirmation.readers, confirmation.index);
  }

  private respond(readers: readonly Reader[], index: Slot): void {
    for (const reader of readers) {
      if (reader.kind === "own") this.indexed.push({ id: reader.id, index });
      else
        this.context.outbox.send(reader.replica, { kind: "readResponse", sequence: reader.sequence, index });
    }
  }

  /**
   * Ends the confirmation, because leadership is lost. This replica's own reads wait for the next leader.
   * Reads of other replicas are answered with index 0, so that those replicas ask the next leader.
   */
  abandonConfirmation(): void {
    const readers = [...(this.confirmation?.readers ?? []), ...this.waiting];
    this.confirmation = undefined;
    this.waiting = readers.filter((reader) => reader.kind === "own");
    this.respond(
      readers.filter((reader) => reader.kind === "remote"),
      0 as Slot,
    );
  }

  /** Requests an index from `leader`, or resends an overdue request. */
  sendRequest(leader: ReplicaId): void {
    const { now, options, outbox } = this.context;
    if (this.request === undefined) {
      if (this.waiting.length === 0) return;
      this.request = { sequence: ++this.requestSequence, readers: this.waiting, sentAt: now };
      this.waiting = [];
    } else if (now - this.request.sentAt < options.retryTicks) return;
    this.request.sentAt = now;
    outbox.sendDurably(leader, { kind: "readRequest", sequence: this.request.sequence });
  }

  /** Requeues the reads of the current request, because the leader has changed. */
  abandonRequest(): void {
    if (this.request === undefined) return;
    this.waiting = [...this.request.readers, ...this.waiting];
    this.request = undefined;
  }

  onResponse(sequence: number, index: Slot): void {
    const { request } = this;
    if (request?.sequence !== sequence) return;
    if (index === 0) {
      this.abandonRequest();
      return;
    }
    this.request = undefined;
    this.respond(request.readers, index);
  }

  /** Reports the reads whose index is applied as ready. */
  release(applied: Slot): void {
    if (this.indexed.length === 0) return;
    const later = this.indexed.filter(({ index }) => index > applied);
    for (const { id, index } of this.indexed) {
      if (index <= applied) this.context.outbox.emit({ kind: "readReady", id, index });
    }
    this.indexed = later;
  }

  /** Rejects this replica's own reads that have waited for an index for `ticks` or longer. */
  expire(ticks: number, refusal: () => Refusal): void {
    if (this.request === undefined && this.waiting.length === 0) return;
    const isLate = (reader: Reader): boolean =>
      reader.kind === "own" && this.context.elapsed - reader.since >= ticks;
    const late = this.waiting.filter(isLate);
    this.waiting = this.waiting.filter((reader) => !isLate(reader));
    if (this.request?.readers.every(isLate)) {
      late.push(...this.request.readers);
      this.request = undefined;
    }
    for (const reader of late) {
      if (reader.kind === "own")
        this.context.outbox.emit({ kind: "readRefused", id: reader.id, refusal: refusal() });
    }
  }
}
