/**
 * Adds timing to a coordinator: turns ticks into retries and timeouts. The delays between retries double and
 * have jitter, so that several coordinators of one transaction do not act at the same time. Timing affects
 * only liveness, because the rules in `coordinator.ts` are safe under any timing.
 */
import { beginRecovery, beginTransaction, stepCoordinator } from "./coordinator.ts";
import type {
  CoordinatorEffect,
  CoordinatorInput,
  CoordinatorState,
  CoordinatorStep,
  Task,
} from "./coordinator-state.ts";
import { Jitter } from "./jitter.ts";
import { type PaceOptions, paceOptions } from "./options.ts";
import { checkParticipants } from "./request-check.ts";
import type { Status } from "./status.ts";
import { checkTransactionId, formatTransactionId, type ParticipantId } from "./transaction-id.ts";

/** Whether a coordinator begins a transaction, or the recovery of one that was found in doubt. */
export type Beginning = "transaction" | "recovery";

export interface PacedCoordinatorOptions extends Partial<PaceOptions> {
  /** The seed of the random delays: any number, a different one for each coordinator. */
  readonly seed: number;
  /**
   * The result of `paceOptions`, used instead of all other options. It avoids validating them for every
   * coordinator.
   */
  readonly pace?: PaceOptions;
}

export class PacedCoordinator<P, V, R> {
  readonly task: Task<P, V>;
  readonly #pace: PaceOptions;
  readonly #jitter: Jitter;
  #state: CoordinatorState<V, R> = { phase: "done" };
  #ticksInPhase = 0;
  #pause = 0;
  #retryAt = 0;

  /** @throws RangeError if the task or an option is out of range */
  constructor(task: Task<P, V>, options: PacedCoordinatorOptions) {
    checkTransactionId(task.id);
    checkParticipants(task.id, task.participants);
    const { seed, pace, ...single } = options;
    this.task = task;
    this.#pace = pace ?? paceOptions(single);
    this.#jitter = new Jitter(seed);
  }

  /** The current state, for metrics and tests. */
  get state(): CoordinatorState<V, R> {
    return this.#state;
  }

  /**
   * Starts the coordinator. Call it once. The caller executes the effects of this call and of all later ones.
   *
   * @throws RangeError if a transaction begins without a request for each participant
   */
  begin(how: Beginning): readonly CoordinatorEffect<P, V, R>[] {
    if (how === "recovery") return this.#enter(beginRecovery<P, V, R>(this.task));
    for (const participant of this.task.participants) {
      if (!this.task.requests.has(participant)) {
        const id = formatTransactionId(this.task.id);
        throw new RangeError(`Transaction ${id} has no request for participant ${participant}`);
      }
    }
    return this.#enter(beginTransaction<P, V, R>(this.task));
  }

  /**
   * Delivers a participant's response. Responses to other coordinators of the same transaction are also
   * accepted.
   */
  receive(from: ParticipantId, status: Status<V, R>): readonly CoordinatorEffect<P, V, R>[] {
    return this.#step({ kind: "answered", from, status });
  }

  /** Called when the client cancels. */
  cancel(): readonly CoordinatorEffect<P, V, R>[] {
    return this.#step({ kind: "cancelled" });
  }

  tick(): readonly CoordinatorEffect<P, V, R>[] {
    this.#ticksInPhase += 1;
    if (this.#ticksInPhase === this.#timeoutTicks()) return this.#step({ kind: "timedOut" });
    if (this.#ticksInPhase < this.#retryAt) return [];
    this.#schedule(Math.min(this.#pause * 2, this.#pace.retryTicksMax));
    return this.#step({ kind: "retry" });
  }

  #step(input: CoordinatorInput<V, R>): readonly CoordinatorEffect<P, V, R>[] {
    return this.#enter(stepCoordinator<P, V, R>(this.task, this.#state, input));
  }

  #enter({ state, effects }: CoordinatorStep<P, V, R>): readonly CoordinatorEffect<P, V, R>[] {
    const samePhase = state.phase === this.#state.phase;
    this.#state = state;
    if (!samePhase) {
      this.#ticksInPhase = 0;
      this.#schedule(this.#pace.retryTicks);
    }
    return effects;
  }

  #schedule(pause: number): void {
    this.#pause = pause;
    this.#retryAt = this.#ticksInPhase + this.#jitter.around(pause);
  }

  /**
   * The timeout of the phase. Every phase has one, so a coordinator terminates even if no participant
   * responds.
   */
  #timeoutTicks(): number {
    const { prepareTimeoutTicks, inquireTimeoutTicks, decideTimeoutTicks, completeTimeoutTicks } = this.#pace;
    switch (this.#state.phase) {
      case "preparing":
        return prepareTimeoutTicks;
      case "inquiring":
        return inquireTimeoutTicks;
      case "deciding":
        return this.#state.doubted ? decideTimeoutTicks + completeTimeoutTicks : decideTimeoutTicks;
      case "completing":
        return completeTimeoutTicks;
      case "done":
        return Number.POSITIVE_INFINITY;
    }
  }
}
