/**
 * Collects the effects of one step and numbers the writes. A message about durable state is part of the write
 * that makes it true, or of a barrier that follows the outstanding writes (PX-3).
 */

import type { Effect, WriteId } from "./effect.ts";
import { invariant } from "./errors.ts";
import type { DurableRecord } from "./log/durable-record.ts";
import { sizeOf } from "./log/entry.ts";
import type { Envelope, Message } from "./message.ts";
import type { ReplicaId } from "./replica-id.ts";

const NO_EFFECTS: readonly Effect[] = Object.freeze([]);

/** A write that is not yet durable. */
interface Outstanding {
  readonly write: WriteId;
  /** The tick when it was issued. */
  readonly issuedAt: number;
  readonly bytes: number;
}

export class Outbox {
  private readonly self: ReplicaId;
  private records: DurableRecord[] = [];
  private release: Envelope[] = [];
  private effects: Effect[] = [];
  private issued = 0 as WriteId;
  private durableThrough = 0 as WriteId;
  /** The last write with records that no later write has declared settled; 0 if there is none. */
  private unsettled = 0 as WriteId;
  private settling = false;
  /** When each outstanding write was issued, oldest first. */
  private readonly outstanding: Outstanding[] = [];

  constructor(self: ReplicaId) {
    this.self = self;
  }

  /** Adds a record to this step's write. */
  record(record: DurableRecord): void {
    this.records.push(record);
  }

  get hasRecords(): boolean {
    return this.records.length > 0;
  }

  /**
   * The write that contains the records of this step. Once it is durable, everything recorded so far is
   * durable.
   */
  get barrier(): WriteId {
    return (this.records.length > 0 ? this.issued + 1 : this.issued) as WriteId;
  }

  get durable(): WriteId {
    return this.durableThrough;
  }

  get writesOutstanding(): number {
    return this.outstanding.length;
  }

  /** The write that the disk is processing; undefined if none is outstanding. */
  get oldestWrite(): Outstanding | undefined {
    return this.outstanding[0];
  }

  /** Sends a message once everything recorded so far is durable. */
  sendDurably(to: ReplicaId, message: Message): void {
    this.release.push({ from: this.self, to, message });
  }

  /** Sends a message that depends on no write. */
  send(to: ReplicaId, message: Message): void {
    this.effects.push({ kind: "send", envelope: { from: this.self, to, message } });
  }

  emit(effect: Exclude<Effect, { kind: "persist" | "send" }>): void {
    this.effects.push(effect);
  }

  onPersisted(write: WriteId): void {
    invariant(
      write <= this.issued,
      "PX-3",
      `write ${write} was reported durable, only ${this.issued} were issued`,
    );
    if (write > this.durableThrough) this.durableThrough = write;
    while (this.outstanding.length > 0 && this.outstanding[0]!.write <= write) this.outstanding.shift();
  }

  /**
   * Forces a write in this step if the disk is idle and has no record that its last write was acknowledged.
   */
  settle(): void {
    this.settling = this.unsettled > 0 && this.outstanding.length === 0;
  }

  get isSettling(): boolean {
    return this.settling;
  }

  /** Returns the effects of this step, with the write first if there is one. */
  take(now: number): readonly Effect[] {
    const { effects, release, records } = this;
    const waits = release.length > 0 && (records.length > 0 || this.durableThrough < this.issued);
    if (records.length > 0 || waits || this.settling) {
      effects.unshift(this.write(now));
    } else if (release.length > 0) {
      effects.unshift(...release.map((envelope): Effect => ({ kind: "send", envelope })));
      this.release = [];
    }
    if (effects.length === 0) return NO_EFFECTS;
    this.effects = [];
    return effects;
  }

  /** Drops the effects of a failed step. */
  discard(): void {
    this.records = [];
    this.release = [];
    this.effects = [];
    this.settling = false;
  }

  private write(now: number): Effect {
    const { records, release } = this;
    this.issued = (this.issued + 1) as WriteId;
    const bytes = records.reduce((sum, record) => sum + bytesOf(record), 0);
    this.outstanding.push({ write: this.issued, issuedAt: now, bytes });
    if (records.length > 0) this.unsettled = this.issued;
    else if (this.durableThrough >= this.unsettled) this.unsettled = 0 as WriteId;
    this.records = [];
    this.release = [];
    this.settling = false;
    return { kind: "persist", write: this.issued, settled: this.durableThrough, records, release };
  }
}

/** The bytes of commands and checkpoint data in a record, which make up nearly all of a large record. */
function bytesOf(record: DurableRecord): number {
  if (record.kind === "chunk") return record.bytes.length;
  if (record.kind !== "accepted" && record.kind !== "learned") return 0;
  return record.entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
}
