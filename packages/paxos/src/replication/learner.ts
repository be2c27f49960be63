/**
 * Delivers decided entries to the state machine, in slot order and each slot once per run (PX-7). It also
 * keeps the state that depends only on the decided log: the chain checksum (PX-13), the sessions (PX-15) and
 * the configuration (PX-11).
 */

import type { Checkpoint } from "../checkpoint/checkpoint.ts";
import { CheckpointPace } from "../checkpoint/checkpoint-pace.ts";
import type { Context } from "../context.ts";
import { invariant } from "../errors.ts";
import { chainAfter } from "../log/checksum.ts";
import { type DecidedEntry, type Entry, sizeOf } from "../log/entry.ts";
import { NO_SLOT, type Slot, slotAfter } from "../log/slot.ts";
import type { Configuration } from "../membership/configuration.ts";
import { Sessions } from "./sessions.ts";

/** A checkpoint that the state machine is writing. */
interface PartialCheckpoint {
  readonly slot: Slot;
  readonly chain: number;
  readonly configuration: Configuration;
  readonly prefaceSize: number;
}

/** Callbacks for delivered entries and new configurations. */
export interface LearnerEvents {
  delivered(entries: readonly DecidedEntry[]): void;
  configured(at: Slot, configuration: Configuration): void;
}

export class Learner {
  private readonly context: Context;
  private readonly events: LearnerEvents;
  readonly sessions: Sessions;
  private decidedThrough: Slot = NO_SLOT;
  private appliedThrough: Slot = NO_SLOT;
  private chainNow = 0;
  private current: Configuration | undefined;
  private configuredAtSlot: Slot = NO_SLOT;
  /**
   * The checkpoints that the driver has not reported yet, by slot. A driver may ignore a request, or still be
   * writing a checkpoint when the next one is requested.
   */
  private readonly requested = new Map<Slot, PartialCheckpoint>();
  private restoringTo: Checkpoint | undefined;
  private readonly pace: CheckpointPace;

  constructor(context: Context, genesis: Configuration | undefined, events: LearnerEvents) {
    this.context = context;
    this.events = events;
    this.sessions = new Sessions(context.options.sessionWindow, context.options.sessionsMax);
    this.pace = new CheckpointPace(context.options);
    this.current = genesis;
  }

  /** Every slot up to here is known to be decided. */
  get decided(): Slot {
    return this.decidedThrough;
  }

  /** Every slot up to here was delivered to the state machine. */
  get applied(): Slot {
    return this.appliedThrough;
  }

  /** The chain checksum at the applied index. */
  get chain(): number {
    return this.chainNow;
  }

  /** The configuration that governs the slots after the applied index. */
  get configuration(): Configuration | undefined {
    return this.current;
  }

  /** The slot of the current configuration; 0 if it is the group's initial one or comes from a checkpoint. */
  get configuredAt(): Slot {
    return this.configuredAtSlot;
  }

  get restoring(): boolean {
    return this.restoringTo !== undefined;
  }

  /** Raises the decided index. It never decreases. */
  decide(through: Slot): void {
    if (through > this.decidedThrough) this.decidedThrough = through;
  }

  /** Whether slot `at` was delivered, or can be as soon as the slots before it are. */
  holds(at: Slot): boolean {
    return (
      at <= this.appliedThrough || (at <= this.decidedThrough && this.context.log.entryAt(at) !== undefined)
    );
  }

  /** Delivers the decided entries up to the first missing one. */
  deliver(): void {
    if (this.restoringTo !== undefined) return;
    const first = slotAfter(this.appliedThrough);
    const batch: DecidedEntry[] = [];
    while (this.appliedThrough < this.decidedThrough) {
      const at = slotAfter(this.appliedThrough);
      const entry = this.context.log.entryAt(at);
      if (entry === undefined) break;
      batch.push(this.apply(at, entry));
      if (entry.kind !== "membership") continue;
      this.emit(first, batch);
      this.configure(at, entry.configuration);
      this.deliver();
      return;
    }
    this.emit(first, batch);
    if (this.pace.isDue(this.requested.size > 0)) this.requestCheckpoint();
  }

  private apply(at: Slot, entry: Entry): DecidedEntry {
    this.appliedThrough = at;
    this.chainNow = chainAfter(this.chainNow, at, entry.checksum);
    this.context.log.setChain(at, this.chainNow);
    this.pace.onApplied(sizeOf(entry));
    if (entry.kind !== "command") return entry;
    const verdict = this.sessions.apply(entry.client, entry.sequence, at);
    if (verdict === "new") return entry;
    const appliedAt = verdict === "expired" ? NO_SLOT : verdict;
    return { kind: "duplicate", client: entry.client, sequence: entry.sequence, appliedAt };
  }

  private emit(first: Slot, entries: readonly DecidedEntry[]): void {
    if (entries.length === 0) return;
    this.context.outbox.emit({ kind: "decided", first, entries });
    this.events.delivered(entries);
  }

  private configure(at: Slot, configuration: Configuration): void {
    this.current = configuration;
    this.configuredAtSlot = at;
    this.context.outbox.emit({ kind: "configured", slot: at, configuration });
    this.events.configured(at, configuration);
  }

  /** Does nothing if the state is that of the last checkpoint, or is being replaced by a peer's. */
  onCheckpointRequested(): void {
    const hasChanged = this.requested.size > 0 || this.pace.hasEntries;
    if (hasChanged && this.restoringTo === undefined) this.requestCheckpoint();
  }

  private requestCheckpoint(): void {
    if (this.current === undefined) return;
    const preface = this.sessions.encode();
    const slot = this.appliedThrough;
    const { chainNow: chain, current: configuration } = this;
    this.requested.set(slot, { slot, chain, configuration, prefaceSize: preface.length });
    this.pace.restart();
    this.context.outbox.emit({ kind: "takeCheckpoint", slot, preface });
  }

  /** The checkpoint for data that the driver reports; undefined if it was not requested or is outdated. */
  checkpointOf(slot: Slot, size: number, checksum: number): Checkpoint | undefined {
    const requested = this.requested.get(slot);
    if (requested === undefined) return undefined;
    for (const older of this.requested.keys()) if (older <= slot) this.requested.delete(older);
    this.pace.onCheckpoint(size);
    return { ...requested, size, checksum };
  }

  /** Pauses delivery until a checkpoint above the applied index has replaced the state machine. */
  beginRestore(checkpoint: Checkpoint): void {
    invariant(
      checkpoint.slot > this.appliedThrough,
      "PX-7",
      "a checkpoint at or below the applied index is not installed",
    );
    this.restoringTo = checkpoint;
    this.requested.clear();
    this.decide(checkpoint.slot);
  }

  /** The checkpoint has replaced the state machine. Returns whether it is the expected one. */
  endRestore(slot: Slot, preface: Uint8Array): boolean {
    const checkpoint = this.restoringTo;
    if (checkpoint?.slot !== slot) return false;
    this.restoringTo = undefined;
    this.startFrom(checkpoint, preface);
    return true;
  }

  /** Adopts the state that belongs to a checkpoint, at startup or after a restore. */
  startFrom(checkpoint: Checkpoint, preface: Uint8Array): void {
    invariant(checkpoint.slot >= this.appliedThrough, "PX-7", "the applied index never decreases");
    this.sessions.decode(preface);
    this.appliedThrough = checkpoint.slot;
    this.chainNow = checkpoint.chain;
    this.current = checkpoint.configuration;
    this.configuredAtSlot = NO_SLOT;
    this.pace.restart();
    this.pace.onCheckpoint(checkpoint.size);
    this.context.log.setChain(checkpoint.slot, checkpoint.chain);
    this.decide(checkpoint.slot);
  }
}
