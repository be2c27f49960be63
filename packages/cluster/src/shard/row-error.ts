/** Tells errors in the rows that clients send, which refuse a transaction, from those that stop a replica. */
import { isKhonsuError, type KhonsuError } from "@khonsu/core";
import type { Steps } from "@khonsu/core/tables";

/** An error in the rows themselves, which is the same on every replica. */
export class RowError extends Error {
  override readonly name = "RowError";
  override readonly cause: KhonsuError;

  constructor(cause: KhonsuError) {
    super(cause.message);
    this.cause = cause;
  }
}

/** Runs an action on rows that came from a client. @throws RowError if they are invalid */
export function wrapRowErrors<T>(action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw isKhonsuError(error) ? new RowError(error) : error;
  }
}

/** Like `wrapRowErrors`, in steps. */
export function* wrapRowErrorsInSteps<T>(steps: Steps<T>): Steps<T> {
  try {
    return yield* steps;
  } catch (error) {
    throw isKhonsuError(error) ? new RowError(error) : error;
  }
}
