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
}

/** A call is forgotten this many milliseconds after its last attempt. */
const REMEMBERED_MS = 60_000;

export class StuckError extends CallError {
  constructor(name: string) {
    super("KHONSU_TIMEOUT", `${name} did not finish in time, and was ended`);
  }
}

export class StuckCalls {
  /** How long they have kept the thread in all. That does not count against the calls that wait. */
  lostMs = 0;
  readonly #runtime: Runtime;
  readonly #calls = new WeakSet<CallIdentity>();
  /** The time of the last attempt, oldest first. */
  readonly #attempts = new Map<string, number>();
  #isUsed = false;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** @param isCertain false if the time may have passed in other code, so that other attempts may run */
  add(call: CallIdentity, milliseconds: number, isCertain = true): StuckError {
    this.#isUsed = true;
    this.lostMs += milliseconds;
    this.#calls.add(call);
    if (isCertain && call.id !== undefined) this.#attempts.set(keyOf(call), this.#runtime.now());
    return new StuckError(call.name);
  }

  has(call: CallIdentity): boolean {
    if (!this.#isUsed) return false;
    for (const [key, at] of this.#attempts) {
      if (this.#runtime.now() - at < REMEMBERED_MS) break;
      this.#attempts.delete(key);
    }
    if (this.#attempts.size > 0 && this.#attempts.delete(keyOf(call))) this.add(call, 0);
    return this.#calls.has(call);
  }
}

function keyOf({ id, name, user }: CallIdentity): string {
  return JSON.stringify([name, user?.id, id]);
}
