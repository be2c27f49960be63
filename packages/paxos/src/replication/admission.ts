/**
 * This replica's membership state (PX-12): the identity record on its disk, whether it may vote yet, and
 * whether it was removed.
 *
 * A replica that began with an empty disk does not vote until it is admitted. It is admitted once it has
 * caught up with the leader and finds itself a learner in the configuration. A removed replica can never
 * rejoin.
 */

import type { Context } from "../context.ts";
import type { Slot } from "../log/slot.ts";
import type { Configuration } from "../membership/configuration.ts";
import { isLearner } from "../membership/membership.ts";
import type { Learner } from "./learner.ts";

/** The parts of an identity record other than the replica and its admission. */
export interface Origin {
  readonly genesis: Configuration | undefined;
  readonly run: number;
}

export class Admission {
  private readonly context: Context;
  private readonly learner: Learner;
  private readonly origin: Origin;
  private isAdmitted: boolean;
  private isRetired = false;
  /**
   * The decided index reported by the first leader that this replica hears from. A joining replica must apply
   * up to there before it is admitted.
   */
  private admissionAt: Slot | undefined;

  constructor(context: Context, learner: Learner, origin: Origin, admitted: boolean) {
    this.context = context;
    this.learner = learner;
    this.origin = origin;
    this.isAdmitted = admitted;
  }

  /** Whether this replica may vote. */
  get admitted(): boolean {
    return this.isAdmitted;
  }

  /** Whether a decided configuration has removed this replica. */
  get retired(): boolean {
    return this.isRetired;
  }

  record(): void {
    const { genesis, run } = this.origin;
    const { isAdmitted: admitted } = this;
    this.context.outbox.record({ kind: "identity", replica: this.context.self, genesis, run, admitted });
  }

  /** Records the decided index that a leader reports. */
  noteLeader(decided: Slot): void {
    this.admissionAt ??= decided;
  }

  /**
   * Admits this replica if it has caught up and is a learner. A replica that lost its disk and returns under
   * its old identity finds itself a voter; it is not admitted and abstains.
   */
  seek(): void {
    const { applied, configuration } = this.learner;
    if (this.isAdmitted || this.admissionAt === undefined || applied < this.admissionAt) return;
    if (!isLearner(configuration, this.context.self)) return;
    this.isAdmitted = true;
    this.record();
  }

  retire(): void {
    if (this.isRetired) return;
    this.isRetired = true;
    this.context.outbox.emit({ kind: "retired" });
  }
}
