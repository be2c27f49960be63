/**
 * AP-28: runs the validators of the calls that have arrived together in one turn of the event loop. A turn
 * for each would cost a tenth of a small call. Their results are passed on afterwards, so no job of another
 * call is pending if one has to be ended.
 */
import type { MaybePromise } from "@khonsu/core";
import { type CallIdentity, type StuckCalls, StuckError } from "./stuck-calls.ts";
import type { Supervisor } from "./supervisor.ts";

interface Validation {
  readonly call: CallIdentity;
  readonly validate: () => MaybePromise<unknown>;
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

  /** Rejects with a `StuckError`, or the error of `validate`. */
  run(call: CallIdentity, validate: () => MaybePromise<unknown>): Promise<unknown> {
    return new Promise((resolve, reject) =>
      this.#add({ call, validate, resolve, reject, outcome: undefined, hasFailed: false }),
    );
  }

  #add(validation: Validation): void {
    if (this.#waiting.push(validation) > 1) return;
    // Code can be ended only within a promise job.
    this.#supervisor.nextTurn(() => void Promise.resolve().then(() => this.#runAll()));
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
        stuck!.reject(this.#stuck.add(stuck!.call, milliseconds));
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
      if (this.#stuck.has(validation.call)) throw new StuckError(validation.call.name);
      validation.outcome = validation.validate();
    } catch (error) {
      validation.outcome = error;
      validation.hasFailed = true;
    }
  }
}

function settle({ hasFailed, outcome, reject, resolve }: Validation): void {
  if (hasFailed) reject(outcome);
  else resolve(outcome);
}
