/**
 * Lets a busy follower vote before it applies (PX-22). An accept brings new entries and the decision of the
 * previous ones. The leader waits only for the vote, which could not be sent while those are being applied.
 */
import type { Input } from "../input.ts";
import type { OrderedEffect } from "./apply-queue.ts";
import type { DriverClock } from "./interfaces.ts";

/** Fewer entries are applied before the disk has written the vote. */
const ENTRIES_MIN = 4;

export interface DeferredEntriesOptions {
  readonly clock: DriverClock;
  /** Whether a vote is being written, and no caller waits for an entry. */
  mayDefer(): boolean;
  deliver(effect: OrderedEffect): void;
  /** Runs work outside of an input, unless the driver has stopped. */
  resume(work: () => void): void;
}

export class DeferredEntries {
  private readonly options: DeferredEntriesOptions;
  private held: OrderedEffect[] = [];
  private cancel: (() => void) | undefined;

  constructor(options: DeferredEntriesOptions) {
    this.options = options;
  }

  /** Delivers an effect, now or soon. Effects stay in order. */
  push(effect: OrderedEffect): void {
    const isWorthwhile =
      effect.kind === "decided" && (effect.entries.length >= ENTRIES_MIN || this.held.length > 0);
    this.held.push(effect);
    if (!isWorthwhile || !this.options.mayDefer()) this.release();
  }

  /** Only replication overtakes the entries. An election must know whether they pause the application. */
  beforeInput(input: Input): void {
    const isReplication =
      input.kind === "persisted" || (input.kind === "received" && input.message.kind === "accept");
    if (!isReplication) this.release();
  }

  /** A transport may keep the vote until the end of this turn of the event loop. */
  onVoteSent(): void {
    const { clock, resume } = this.options;
    if (this.held.length > 0) this.cancel ??= clock.after(0, () => resume(() => this.release()));
  }

  /** Drops the entries. No timer remains afterwards. */
  clear(): void {
    this.cancel?.();
    this.cancel = undefined;
    this.held = [];
  }

  release(): void {
    const { held } = this;
    if (held.length === 0) return;
    this.clear();
    for (const effect of held) this.options.deliver(effect);
  }
}
