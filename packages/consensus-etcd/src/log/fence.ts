/** Tracks whether a replica is still active. The replica stops permanently at the first fault. */
import { messageOf } from "@khonsu/core/errors";
import { EtcdError } from "../errors.ts";

export class Fence {
  readonly #onStopped: (reason: EtcdError) => void;
  #reason: EtcdError | undefined = undefined;

  /** @param onStopped called once */
  constructor(onStopped: (reason: EtcdError) => void) {
    this.#onStopped = onStopped;
  }

  /** Why the replica has stopped; undefined while it is active. */
  get reason(): EtcdError | undefined {
    return this.#reason;
  }

  /** @throws EtcdError the reason, if the replica has stopped */
  check(): void {
    if (this.#reason !== undefined) throw this.#reason;
  }

  stop(reason: EtcdError): void {
    if (this.#reason !== undefined) return;
    this.#reason = reason;
    this.#onStopped(reason);
  }

  /** Runs a synchronous section. An error in it stops the replica, so that it does not diverge. */
  guard<T>(run: () => T, otherwise: T): T {
    try {
      return run();
    } catch (error) {
      this.stop(asError(error));
      return otherwise;
    }
  }
}

export function asError(error: unknown): EtcdError {
  if (error instanceof EtcdError) return error;
  const why = messageOf(error);
  return new EtcdError("KHONSU_INVARIANT_VIOLATED", `The application cannot apply the log: ${why}`, error);
}
