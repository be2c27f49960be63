/** The errors that only a shared store raises. */
import { KhonsuError } from "@khonsu/core";

export type ThreadsErrorCode =
  | "KHONSU_LOG_FULL"
  | "KHONSU_COMMIT_TOO_LARGE"
  | "KHONSU_REPLICA_BEHIND"
  | "KHONSU_REPLICA_FAILED"
  | "KHONSU_TOO_MANY_THREADS";

export class ThreadsError extends KhonsuError<ThreadsErrorCode> {
  /** @internal */
  static override readonly errorName: string = "ThreadsError";
  override readonly name: string = "ThreadsError";
}

export function replicaLagging(): ThreadsError {
  const message =
    "This thread fell more than maxLagBytes behind the other threads, and is reloading the store";
  return new ThreadsError("KHONSU_REPLICA_BEHIND", message, { retryable: true });
}

export function storeClosed(why: string): KhonsuError {
  return new KhonsuError("KHONSU_STORE_CLOSED", why);
}
