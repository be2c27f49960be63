/**
 * Compares chain checksums, to detect diverging histories (PX-13). The chain checksum covers all decided
 * entries up to a slot. This replica compares its own with that of each peer, and after a restart with the
 * one that its disk recorded.
 */
import type { Context } from "../context.ts";
import { PaxosError } from "../errors.ts";
import { formatReplica, type ReplicaId } from "../replica-id.ts";
import type { Learner } from "../replication/learner.ts";
import { NO_SLOT, type Slot } from "./slot.ts";

export class ChainCheck {
  private readonly context: Context;
  private readonly learner: Learner;
  /** The chain checksum that the disk recorded for a slot, until that slot is applied again. */
  private expected: { readonly slot: Slot; readonly chain: number } | undefined;

  /** @param chain the chain checksum at `decided`; 0 if the disk does not know it. */
  constructor(context: Context, learner: Learner, decided: Slot, chain: number) {
    this.context = context;
    this.learner = learner;
    this.expected = chain === 0 ? undefined : { slot: decided, chain };
  }

  /**
   * Checks that a peer has the same chain checksum at slot `decided`, if both know it.
   * @throws PaxosError `KHONSU_LOG_DIVERGED`
   */
  compare(from: ReplicaId, decided: Slot, chain: number): void {
    const isKnown = chain !== 0 && decided !== NO_SLOT && decided <= this.learner.applied;
    const here = isKnown ? this.context.log.chainAt(decided) : undefined;
    if (here === undefined || here === chain) return;
    throw new PaxosError(
      "KHONSU_LOG_DIVERGED",
      `PX-13: the decided log up to slot ${decided} has chain checksum ${here} here and ${chain} at ${formatReplica(from)}`,
    );
  }

  /**
   * Checks that the log applied again after a restart has the chain checksum that the disk recorded.
   * @throws PaxosError `KHONSU_STORAGE_CORRUPT`
   */
  checkReplayed(): void {
    const { expected } = this;
    if (expected === undefined || this.learner.applied < expected.slot) return;
    this.expected = undefined;
    const here = this.context.log.chainAt(expected.slot);
    if (here === undefined || here === expected.chain) return;
    throw new PaxosError(
      "KHONSU_STORAGE_CORRUPT",
      `PX-13: the log up to slot ${expected.slot} differs from what was decided`,
    );
  }
}
