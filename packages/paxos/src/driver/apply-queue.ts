/**
 * Applies decided commands in order. It pauses before one that the application first has to prepare (PX-7),
 * or that is still on the disk (PX-25). The replica keeps voting and sending heartbeats meanwhile. Effects
 * that promise an applied state wait behind the command. Once they fill the queue, the driver takes no more
 * work until the pause ends (PX-20).
 */
import type { EffectOf } from "../effect.ts";
import type { DecidedEntry } from "../log/entry.ts";
import { isOmitted } from "../log/omitted-command.ts";
import { type Slot, slotAfter } from "../log/slot.ts";
import type { StateMachine } from "./interfaces.ts";
import { type EntrySource, StoredCommands } from "./stored-commands.ts";

export type OrderedEffect = EffectOf<
  "decided" | "alreadyDecided" | "readReady" | "takeCheckpoint" | "restore"
>;

/** What an effect or an entry counts in addition to its command. */
const OVERHEAD_BYTES = 256;

export interface ApplyQueueOptions {
  readonly bytesMax: number;
  readonly stateMachine: Pick<StateMachine, "prepare">;
  readonly storage: EntrySource;
  apply(slot: Slot, entry: DecidedEntry): void;
  carryOut(effect: Exclude<OrderedEffect, { kind: "decided" }>): void;
  /** Runs the remaining work after a pause, unless the driver has stopped. */
  resume(work: () => void): void;
  fail(error: unknown): void;
}

export class ApplyQueue {
  private readonly options: ApplyQueueOptions;
  private waiting: OrderedEffect[] = [];
  private waitingBytes = 0;
  /** The slot of the command that is being read or prepared; undefined if there is none. */
  pausedAt: Slot | undefined;
  /** Resolves after the last pause that has waited for the disk. */
  private reading: Promise<void> | undefined = undefined;

  constructor(options: ApplyQueueOptions) {
    this.options = options;
  }

  /** A full queue still takes the effects of work that has begun. */
  get isFull(): boolean {
    return this.waitingBytes >= this.options.bytesMax;
  }

  /** Resolves once all commands so far are applied, the application pauses, or the driver has stopped. */
  async whenRead(): Promise<void> {
    for (let awaited: unknown; this.reading !== awaited; await awaited) awaited = this.reading;
  }

  push(effect: OrderedEffect): void {
    if (this.pausedAt !== undefined) {
      this.waiting.push(effect);
      this.waitingBytes += bytesOf(effect);
    } else if (effect.kind === "decided") this.applyFrom(effect, 0, false);
    else this.options.carryOut(effect);
  }

  /**
   * @param isPrepared whether the application has prepared the entry at `from`
   * @param read the commands of the effect, once one was needed from the disk
   */
  private applyFrom(
    effect: EffectOf<"decided">,
    from: number,
    isPrepared: boolean,
    read?: StoredCommands,
  ): void {
    const { options } = this;
    for (let i = from; i < effect.entries.length; i++) {
      const entry = isOmitted(effect.entries[i]) ? read?.at(i) : effect.entries[i];
      const slot = slotAfter(effect.first, i);
      if (entry === undefined) {
        const stored = read ?? new StoredCommands(options.storage, effect);
        this.reading = this.pause(slot, stored.advance(), () => this.applyFrom(effect, i, false, stored));
        return;
      }
      const isToPrepare = entry.kind === "command" && !(isPrepared && i === from);
      const preparing = isToPrepare ? options.stateMachine.prepare?.(entry.command) : undefined;
      if (preparing !== undefined) {
        void this.pause(slot, preparing, () => this.applyFrom(effect, i, true, read));
        return;
      }
      options.apply(slot, entry);
    }
  }

  private pause(at: Slot, until: Promise<void>, applyRest: () => void): Promise<void> {
    const { options } = this;
    this.pausedAt = at;
    return until.then(() => options.resume(() => this.continueWith(applyRest)), options.fail);
  }

  private continueWith(applyRest: () => void): void {
    const { waiting } = this;
    this.waiting = [];
    this.waitingBytes = 0;
    this.pausedAt = undefined;
    applyRest();
    for (const each of waiting) this.push(each);
  }
}

function bytesOf(effect: OrderedEffect): number {
  if (effect.kind !== "decided") return OVERHEAD_BYTES;
  let bytes = effect.entries.length * OVERHEAD_BYTES;
  for (const entry of effect.entries) if (entry.kind === "command") bytes += entry.command.length;
  return bytes;
}
