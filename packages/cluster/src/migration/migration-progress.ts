/** Detects a key migration that makes no progress, at the leader of its source shard (SH-21). */

import type { Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import type { KeyMigration } from "../placement/key-layout.ts";

type MigrationStage = "first pass" | "later pass" | "last pass" | "taken";

/** A step that the target has confirmed. */
export interface MigrationStep {
  readonly stage: MigrationStage;
  /** The pass has the versions after this timestamp. */
  readonly after: number;
  /** Counts the pieces of the pass. */
  readonly piece: number;
}

export interface StalledMigration {
  readonly number: number;
  readonly source: number;
  readonly target: number;
  /** The time since the last progress, in milliseconds. */
  readonly stalledMs: number;
  /** The message of the last failure since then; undefined if no step has failed. */
  readonly cause: string | undefined;
}

/** Longer than a pass waits for prepared transactions, and longer than an election. */
export const STALLED_MS = 20_000;

export class MigrationProgress {
  readonly migration: KeyMigration;
  readonly #runtime: Pick<Runtime, "now">;
  #since: number;
  #cause: string | undefined;
  /** The furthest piece of each stage. A repeated pass does not count as progress until it gets further. */
  readonly #reached = new Map<MigrationStage, MigrationStep>();

  constructor(migration: KeyMigration, runtime: Pick<Runtime, "now">) {
    this.migration = migration;
    this.#runtime = runtime;
    this.#since = runtime.now();
  }

  reach(step: MigrationStep): void {
    const known = this.#reached.get(step.stage);
    if (known !== undefined && (step.after - known.after || step.piece - known.piece) <= 0) return;
    this.#reached.set(step.stage, step);
    this.#since = this.#runtime.now();
    this.#cause = undefined;
  }

  fail(error: unknown): void {
    this.#cause = messageOf(error);
  }

  get stalled(): StalledMigration | undefined {
    const stalledMs = Math.round(this.#runtime.now() - this.#since);
    if (stalledMs < STALLED_MS) return undefined;
    const { source, number, target } = this.migration;
    return { number, source, target, stalledMs, cause: this.#cause };
  }
}
