/**
 * The safe timestamp of a replica: the timestamp up to which it can be read without other replicas (TX-34,
 * TX-35). Nothing below it changes any more, so the replica can serve reads at that timestamp from its
 * applied state, even without a quorum.
 *
 * The replica also reports the age of its data: the time since it last had everything that was decided. It
 * measures this with a read barrier, and waits only briefly for one after a barrier has failed.
 */
import type { Runtime } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { Consensus } from "../ports/consensus.ts";
import { REPLAYING, type ShardRequest, type ShardResponse } from "../ports/messages.ts";
import type { HybridClock } from "../time/hybrid-clock.ts";
import { rescueFacts } from "./rescue-facts.ts";
import type { ShardLog } from "./shard-log.ts";

export interface StaleReadsOptions {
  readonly log: ShardLog;
  readonly consensus: Consensus;
  readonly runtime: Runtime;
  readonly clock: HybridClock;
  /** Raises the clock of the shard, which needs a quorum. */
  readonly advance: (timestamp: CommitTimestamp) => Promise<void>;
}

/** How long the replica waits for the others, in milliseconds. */
const WAIT_MS = 250;
/** The same if they did not respond the last time. */
const WAIT_ALONE_MS = 20;
/** A replica that was up to date this recently runs no new barrier, in milliseconds. */
const RECENT_MS = 100;

export class StaleReads {
  readonly #options: StaleReadsOptions;
  /** When the last successful barrier began, by the runtime's clock and by the date. */
  #completeAt: { readonly now: number; readonly date: number } | undefined = undefined;
  #confirming: Promise<void> | undefined = undefined;
  /** Whether the last barrier failed, or is late. */
  #isAlone = false;

  constructor(options: StaleReadsOptions) {
    this.#options = options;
  }

  async reach({
    since,
    cut,
    epoch = 0,
    rescue,
  }: Extract<ShardRequest, { kind: "reach" }>): Promise<ShardResponse> {
    const { consensus, log, clock } = this.#options;
    const isReplaying = () => consensus.status().isReplaying === true;
    // A transaction's later requests only reconcile the timestamps with each other.
    if (cut.length === 0 && !isReplaying()) await this.#meetOthers(since, epoch);
    // TX-46: the state may be far older than the data that this replica holds.
    if (isReplaying()) return { kind: "unavailable", message: REPLAYING };
    const { machine, shared, takenUpTo } = log;
    const refusal = machine.migration.refuse(epoch);
    if (refusal?.kind === "moved") return refusal;
    if (machine.migration.epoch < (rescue?.epochMin ?? epoch))
      return { kind: "unavailable", message: "this replica has not applied a key migration yet" };
    // SH-23: the target of a split has no clock before it takes over its keys.
    const { incoming } = machine.migration.state;
    const age = this.#age() ?? (refusal && incoming && clock.ageOf(incoming.upTo));
    if (age === undefined) return { kind: "unavailable", message: "this replica has received nothing yet" };
    let upTo = machine.watermark;
    for (const [shard, readAt] of cut.entries()) {
      upTo = shard === log.shard ? minimum(upTo, readAt) : shared.latestWith(shard, readAt, upTo);
    }
    // Commits above the safe timestamp are hidden, although they are here. A prepared one may be committed.
    const hiddenAbove = upTo < machine.versions.lastInstalled ? upTo : machine.watermark;
    const ageMs = hiddenAbove < machine.clock ? Math.max(age, clock.since(hiddenAbove)) : age;
    const hasMajority = this.#completeAt !== undefined && !this.#isAlone;
    const facts = rescue && rescueFacts(log, rescue, cut, hasMajority);
    return { kind: "reach", upTo, ageMs: Math.ceil(ageMs), takenUpTo, rescue: facts };
  }

  /** Lets the replica catch up, and advance to `since`, if that takes no longer than `WAIT_MS`. */
  async #meetOthers(since: CommitTimestamp, epoch: number): Promise<void> {
    const { runtime } = this.#options;
    const isRecent = this.#completeAt !== undefined && this.#age()! <= RECENT_MS;
    if (isRecent && this.#hasReached(since, epoch)) return;
    this.#confirming ??= this.#confirm();
    const confirming = this.#confirming;
    let cancel = () => {};
    const late = new Promise<void>((resolve) => {
      cancel = runtime.schedule(this.#isAlone ? WAIT_ALONE_MS : WAIT_MS, () => {
        if (this.#confirming === confirming) this.#isAlone = true;
        resolve();
      });
    });
    await Promise.race([confirming.then(() => this.#advanceTo(since, epoch)), late]);
    cancel();
  }

  /** Checks whether the replica has everything that was decided. Never rejects. */
  async #confirm(): Promise<void> {
    const { clock, consensus, runtime } = this.#options;
    const began = { now: runtime.now(), date: clock.date() };
    try {
      await consensus.readBarrier();
      this.#completeAt = began;
      this.#isAlone = false;
    } catch {
      this.#isAlone = true;
    } finally {
      this.#confirming = undefined;
    }
  }

  /** An idle shard has an old clock, which only an entry of its log raises. Never rejects. */
  async #advanceTo(since: CommitTimestamp, epoch: number): Promise<void> {
    const { advance, clock, log, runtime } = this.#options;
    const { machine } = log;
    if (this.#isAlone || !clock.admits(since, machine.clock)) return;
    if (machine.clock < since) await advance(since).catch(() => {});
    await log.until(() => this.#hasReached(since, epoch), runtime, WAIT_MS);
  }

  #hasReached(since: CommitTimestamp, epoch: number): boolean {
    const { migration, watermark } = this.#options.log.machine;
    return watermark >= since && migration.epoch >= epoch;
  }

  /**
   * After a restart without a quorum, the last log entry shows how old the state is. Undefined if there is
   * none.
   */
  #age(): number | undefined {
    const { clock, log, runtime } = this.#options;
    const began = this.#completeAt;
    // The runtime's clock may stand still while the machine sleeps.
    if (began !== undefined) return Math.max(runtime.now() - began.now, clock.date() - began.date);
    return log.machine.clock === 0 ? undefined : clock.ageOf(log.machine.clock);
  }
}

function minimum(a: CommitTimestamp, b: CommitTimestamp): CommitTimestamp {
  return a < b ? a : b;
}
