/**
 * Applies decided commands in order, and pauses before one that the application first has to prepare (PX-7).
 * The replica keeps voting and sending heartbeats meanwhile. Effects that promise an applied state wait
 * behind the command. Once they fill the queue, the driver takes no more work until the pause ends (PX-20).
 */
import type { EffectOf } from "../effect.ts";
import type { DecidedEntry } from "../log/entry.ts";
import { type Slot, slotAfter } from "../log/slot.ts";
import type { StateMachine } from "./interfaces.ts";

export type OrderedEffect = EffectOf<
  "decided" | "alreadyDecided" | "readReady" | "takeCheckpoint" | "restore"
>;

/** What an effect or an entry counts in addition to its command. */
const OVERHEAD_BYTES = 256;

export interface ApplyQueueOptions {
  readonly bytesMax: number;
  readonly stateMachine: Pick<StateMachine, "prepare">;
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
  /** The slot of the command that the application is preparing; undefined if there is none. */
  pausedAt: Slot | undefined;

  constructor(options: ApplyQueueOptions) {
    this.options = options;
  }

  /** A full queue still takes the effects of work that has begun. */
  get isFull(): boolean {
    return this.waitingBytes >= this.options.bytesMax;
  }

  push(effect: OrderedEffect): void {
    if (this.pausedAt !== undefined) {
      this.waiting.push(effect);
      this.waitingBytes += bytesOf(effect);
    } else if (effect.kind === "decided") this.applyFrom(effect, 0, false);
    else this.options.carryOut(effect);
  }

  /** @param isPrepared whether the entry at `from` has had its pause */
  private applyFrom(effect: EffectOf<"decided">, from: number, isPrepared: boolean): void {
    const { options } = this;
    for (let i = from; i < effect.entries.length; i++) {
      const entry = effect.entries[i]!;
      const slot = slotAfter(effect.first, i);
      const isToPrepare = entry.kind === "command" && !(isPrepared && i === from);
      const preparing = isToPrepare ? options.stateMachine.prepare?.(entry.command) : undefined;
      if (preparing !== undefined) {
        this.pausedAt = slot;
        preparing.then(() => options.resume(() => this.continueAt(effect, i)), options.fail);
        return;
      }
      options.apply(slot, entry);
    }
  }

  private continueAt(effect: EffectOf<"decided">, from: number): void {
    const { waiting } = this;
    this.waiting = [];
    this.waitingBytes = 0;
    this.pausedAt = undefined;
    this.applyFrom(effect, from, true);
    for (const each of waiting) this.push(each);
  }
}

function bytesOf(effect: OrderedEffect): number {
  if (effect.kind !== "decided") return OVERHEAD_BYTES;
  let bytes = effect.entries.length * OVERHEAD_BYTES;
  for (const entry of effect.entries) if (entry.kind === "command") bytes += entry.command.length;
  return bytes;
}
