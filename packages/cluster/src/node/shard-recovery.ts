/**
 * Finds the transactions that a shard's leader has to finish. One may stay prepared for long while another of
 * its participants builds an index (TB-13, UP-11), and recovery would abort it.
 */

import { Recovery, type Rescue } from "@khonsu/2pc";
import { DEFAULT_RECOVERY_DELAY_TICKS } from "@khonsu/2pc/internal";
import type { ShardLog } from "../replica/shard-log.ts";
import type { Prepared, ShardStateMachine } from "../shard/state-machine.ts";
import { graceMs } from "../shard/uploads/payloads.ts";

/** A steady stream of expensive entries must not keep a transaction in doubt (TP-11). */
const AWAITED_PREPARATIONS_MAX = 8;

export class ShardRecovery {
  readonly machine: ShardStateMachine;
  readonly #watch: Recovery;
  /** Those that were waiting for a participant when they were last due. They get one more delay. */
  readonly #postponed = new WeakSet<Prepared>();
  /** The sum of the `preparations` of its participants when a transaction was first postponed. */
  readonly #preparationsBefore = new WeakMap<Prepared, number>();
  /** When each was due for the first time. */
  readonly #firstDueAt = new WeakMap<Prepared, number>();

  /** @param ticksPerLook the ticks between two calls of `due` */
  constructor(machine: ShardStateMachine, seed: number, ticksPerLook: number) {
    this.machine = machine;
    const recoveryDelayTicks = DEFAULT_RECOVERY_DELAY_TICKS / ticksPerLook;
    this.#watch = new Recovery(machine, { seed, recoveryDelayTicks });
  }

  get isIdle(): boolean {
    return this.#watch.isIdle;
  }

  /** @param logOf undefined for a shard that has no replica on this node */
  due(logOf: (shard: number) => ShardLog | undefined, now: number): Rescue[] {
    return this.#watch.tick().filter(({ id, participants }) => {
      const logs = participants.flatMap((shard) => logOf(shard) ?? []);
      const isWaiting = logs.some(({ isPreparing }) => isPreparing);
      const prepared = this.machine.preparedAs(id);
      if (prepared === undefined) return !isWaiting;
      const dueAt = this.#firstDueAt.getOrInsert(prepared, now);
      if (now - dueAt < graceMs(prepared)) return false;
      if (!isWaiting) return !this.#postponed.delete(prepared);
      const preparations = logs.reduce((sum, log) => sum + log.preparations, 0);
      const before = this.#preparationsBefore.getOrInsert(prepared, preparations);
      this.#postponed.add(prepared);
      return preparations - before > AWAITED_PREPARATIONS_MAX;
    });
  }
}
