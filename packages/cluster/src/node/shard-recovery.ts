/**
 * Finds the transactions that a shard's leader has to finish. One may stay prepared for long while another of
 * its participants builds an index (TB-13), and recovery would abort it.
 */
import { DEFAULT_PACE, Recovery, type Rescue } from "@khonsu/2pc";
import type { Prepared, ShardStateMachine } from "../shard/state-machine.ts";

export class ShardRecovery {
  readonly machine: ShardStateMachine;
  readonly #watch: Recovery;
  /** Those that were waiting for a participant when they were last due. They get one more delay. */
  readonly #postponed = new WeakSet<Prepared>();

  /** @param ticksPerLook the ticks between two calls of `due` */
  constructor(machine: ShardStateMachine, seed: number, ticksPerLook: number) {
    this.machine = machine;
    const recoveryDelayTicks = DEFAULT_PACE.patienceTicks / ticksPerLook;
    this.#watch = new Recovery(machine, { seed, recoveryDelayTicks });
  }

  get isIdle(): boolean {
    return this.#watch.isIdle;
  }

  /** @param isPreparing whether the later entries of a shard are waiting for an expensive one */
  due(isPreparing: (shard: number) => boolean): Rescue[] {
    return this.#watch.tick().filter(({ id, participants }) => {
      const prepared = this.machine.preparedAs(id);
      if (!participants.some(isPreparing)) return prepared === undefined || !this.#postponed.delete(prepared);
      if (prepared !== undefined) this.#postponed.add(prepared);
      return false;
    });
  }
}
