/**
 * AP-28: how a node keeps track of the app's code, so that it can end code that keeps the thread. Ending it
 * also drops all pending promise jobs. The code therefore begins in a turn of the event loop of its own, in
 * which no job of the node is pending.
 */
import type { NextTurn } from "../next-turn.ts";

/** One run of a body, a validator or a commit hook. */
export interface AppCode {
  /** Of the function. */
  readonly name: string;
  /** The id of the user who has called it. */
  readonly user?: string | undefined;
  /** Defined if it runs as a job. */
  readonly job?: { readonly id: string; readonly attempt: number } | undefined;
  /**
   * The code has been ended after it has kept the thread for so long, and its promises will never settle.
   * @param isCertain false if other code that was running may have been the stuck one
   */
  onStuck(milliseconds: number, isCertain: boolean): void;
}

export interface Supervisor {
  /** Each task has a turn of its own. */
  readonly nextTurn: NextTurn;
  /** Calls `run` at once. It, all that it starts, and the rest of the present promise job count as `code`. */
  enter<T>(code: AppCode, run: () => T): T;
  /** The code has returned or thrown. */
  leave(code: AppCode): void;
}

const RESOLVED = Promise.resolve();

/** Resolves in a turn of its own. */
export function isolate(supervisor: Supervisor): Promise<void> {
  return new Promise(supervisor.nextTurn);
}

/** Code can be ended only within a promise job, and all functions on its stack end with it. */
export function inOwnJob(run: () => void): void {
  void RESOLVED.then(run);
}
