/**
 * AP-29: the calls whose code had to be ended. Their clients send them again, also because the node was
 * silent meanwhile. A further attempt gets the same error without running, so it cannot stall the node again.
 */
import type { Runtime } from "@khonsu/core";
import type { User } from "../definition.ts";
import { CallError } from "../errors.ts";

export interface CallIdentity {
  readonly name: string;
  readonly user: User | undefined;
  /** Equal for all attempts: the call's id, or the arguments of a subscription. */
  readonly id: string | undefined;
  /** Defined if it runs the code of a job. */
  readonly job?: { readonly id: string; readonly attempt: number } | undefined;
}

/** The data that a subscription was stuck on may be repaired, so it may run again after a growing pause. */
const PAUSE_MIN_MS = 60_000;
const PAUSE_MAX_MS = 3_600_000;

interface Pause {
  readonly milliseconds: number;
  readonly endsAt: number;
}

export class StuckError extends CallError {
  constructor(name: string) {
    super("KHONSU_TIMEOUT", `${name} did not finish in time, and was ended`);
  }
}

export class StuckCalls {
  /** How long they have kept the thread in all. That does not count against the calls that wait. */
  lostMs = 0;
  /** Gets the function of each job that was certainly stuck (AP-53). */
  onJob: ((name: string) => void) | undefined = undefined;
  readonly #runtime: Runtime;
  readonly #calls = new WeakSet<CallIdentity>();
  readonly #pauses = new Map<string, Pause>();
  #isUsed = false;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** @param isCertain false if the time may have passed in other code, so that other attempts may run */
  add(call: CallIdentity, milliseconds: number, isCertain = true): StuckError {
    this.#isUsed = true;
    this.lostMs += milliseconds;
    this.#calls.add(call);
    if (isCertain && call.id !== undefined) this.#pause(keyOf(call));
    if (isCertain && call.job !== undefined) this.onJob?.(call.name);
    return new StuckError(call.name);
  }

  has(call: CallIdentity): boolean {
    if (!this.#isUsed) return false;
    if (this.#calls.has(call)) return true;
    if (this.#pauses.size === 0) return false;
    const now = this.#runtime.now();
    for (const [key, { endsAt, milliseconds }] of this.#pauses)
      if (now > endsAt + milliseconds) this.#pauses.delete(key);
    return now < (this.#pauses.get(keyOf(call))?.endsAt ?? now);
  }

  #pause(key: string): void {
    const last = this.#pauses.get(key)?.milliseconds;
    const milliseconds = last === undefined ? PAUSE_MIN_MS : Math.min(2 * last, PAUSE_MAX_MS);
    this.#pauses.set(key, { milliseconds, endsAt: this.#runtime.now() + milliseconds });
  }
}

function keyOf({ id, name, user }: CallIdentity): string {
  return JSON.stringify([name, user?.id, id]);
}
