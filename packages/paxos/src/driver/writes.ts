/**
 * Passes the writes of one replica to its storage. Small writes from one event loop turn are combined.
 * Several may be in progress, and the storage completes them in order. Messages are sent once the write that
 * they depend on is durable (PX-3).
 */

import type { PersistEffect } from "../effect.ts";
import type { AcceptorStorage } from "../log/acceptor-storage.ts";

/**
 * A write with this many accepted entries starts immediately. The disk then works while the leader sends the
 * entries, or while a follower applies earlier ones.
 */
const HURRIED_ENTRIES = 8;

export interface WriteEvents {
  /** The writes of `effects` and all earlier ones are durable. */
  durable(effects: readonly PersistEffect[]): void;
  /** The storage cannot tell whether the writes are durable. */
  failed(error: unknown): void;
}

export class Writes {
  private readonly storage: AcceptorStorage;
  private readonly events: WriteEvents;
  /** The effects of the current turn. */
  private gathered: PersistEffect[] = [];
  /** The number of accepted entries that are not durable yet. */
  private votes = 0;
  /** Settles with the last write submitted, and so after all of them. */
  private last: Promise<void> = Promise.resolve();
  private stopped = false;

  constructor(storage: AcceptorStorage, events: WriteEvents) {
    this.storage = storage;
    this.events = events;
  }

  /** Whether accepted entries are being written. */
  get hasUnflushedVotes(): boolean {
    return this.votes > 0;
  }

  add(effect: PersistEffect): void {
    const votes = votesIn(effect);
    this.votes += votes;
    this.gathered.push(effect);
    if (votes >= HURRIED_ENTRIES) {
      this.handOver();
      this.storage.hurry?.();
    } else if (this.gathered.length === 1) void Promise.resolve().then(() => this.handOver());
  }

  /** Resolves once all writes so far are durable. Rejects if the last one failed. */
  flush(): Promise<void> {
    this.handOver();
    return this.last;
  }

  /** Stops submitting writes. Resolves once the current ones are durable or have failed. */
  async stop(): Promise<void> {
    this.stopped = true;
    await this.last.catch(() => {});
  }

  private handOver(): void {
    const effects = this.gathered;
    this.gathered = [];
    if (this.stopped || effects.length === 0) return;
    const { settled, write } = effects[effects.length - 1]!;
    const records = effects.length === 1 ? effects[0]!.records : effects.flatMap((effect) => effect.records);
    this.last = this.storage.write({ write, settled, records });
    this.last.then(
      () => this.onDurable(effects),
      (error: unknown) => this.events.failed(error),
    );
  }

  private onDurable(effects: readonly PersistEffect[]): void {
    for (const effect of effects) this.votes -= votesIn(effect);
    this.events.durable(effects);
  }
}

function votesIn({ records }: PersistEffect): number {
  let votes = 0;
  for (const record of records) if (record.kind === "accepted") votes += record.entries.length;
  return votes;
}
