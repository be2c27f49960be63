/**
 * AP-28: runs the validators of the calls that have arrived together in one turn of the event loop. A turn
 * for each would cost a tenth of a small call. Their results are passed on afterwards, so no job of another
 * call is pending if one has to be ended.
 */
import type { MaybePromise } from "@khonsu/core";
import { type CallIdentity, type StuckCalls, StuckError } from "./stuck-calls.ts";
import { inOwnJob, type Supervisor } from "./supervisor.ts";

interface Validation {
  readonly call: CallIdentity;
  readonly validate: () => MaybePromise<unknown>;
  readonly onStuck: (error: StuckError) => unknown;
  readonly resolve: (args: unknown) => void;
  readonly reject: (error: unknown) => void;
  /** The arguments, or the error. */
  outcome: unknown;
  hasFailed: boolean;
}

export class Validations {
  readonly #supervisor: Supervisor;
  readonly #stuck: StuckCalls;
  #waiting: Validation[] = [];

  constructor(supervisor: Supervisor, stuck: StuckCalls) {
    this.#supervisor = supervisor;
    this.#stuck = stuck;
  }

  /**
   * Rejects with the error of `validate`.
   * @param onStuck gives the result if the validator has to be ended, or was in an earlier attempt. By
   *   default the result is a rejection.
   */
  run<T>(
    call: CallIdentity,
    validate: () => MaybePromise<T>,
    onStuck: (error: StuckError) => T = rethrow,
  ): Promise<T> {
    return new Promise<unknown>((resolve, reject) =>
      this.#add({ call, validate, onStuck, resolve, reject, outcome: undefined, hasFailed: false }),
    ) as Promise<T>;
  }

  #add(validation: Validation): void {
    if (this.#waiting.push(validation) > 1) return;
    this.#supervisor.nextTurn(() => inOwnJob(() => this.#runAll()));
  }

  #runAll(): void {
    const all = this.#waiting;
    let index = 0;
    const code = {
      name: "",
      onStuck: (milliseconds: number): void => {
        // An asynchronous validator that is ended later fails by its timeout.
        if (index === all.length) return;
        const [stuck, ...rest] = all.splice(index);
        this.#supervisor.leave(code);
        all.forEach(settle);
        const error = this.#stuck.add(stuck!.call, milliseconds);
        stuck!.resolve(Promise.resolve(error).then(stuck!.onStuck));
        for (const validation of rest) this.#add(validation);
      },
    };
    this.#waiting = [];
    this.#supervisor.enter(code, () => {
      for (; index < all.length; index++) {
        code.name = all[index]!.call.name;
        this.#validate(all[index]!);
      }
    });
    this.#supervisor.leave(code);
    all.forEach(settle);
  }

  #validate(validation: Validation): void {
    try {
      const { call, onStuck, validate } = validation;
      validation.outcome = this.#stuck.has(call) ? onStuck(new StuckError(call.name)) : validate();
    } catch (error) {
      validation.outcome = error;
      validation.hasFailed = true;
    }
  }
}

function rethrow(error: unknown): never {
  throw error;
}

function settle({ hasFailed, outcome, reject, resolve }: Validation): void {
  if (hasFailed) reject(outcome);
  else resolve(outcome);
}
