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
  /**
   * The code has been ended after it has kept the thread for so long, and its promises will never settle.
   * @param isCertain false if other code that was running may have been the stuck one
   */
  onStuck(milliseconds: number, isCertain: boolean): void;
}

export interface Supervisor {
  /** Each task has a turn of its own. */
  readonly nextTurn: NextTurn;
  /** Calls `run` at once. All that it starts, also later, counts as `code`. */
  enter<T>(code: AppCode, run: () => T): T;
  /** The code has returned or thrown. */
  leave(code: AppCode): void;
}

const RESOLVED = Promise.resolve();

/** Resolves in a turn of its own. Undefined without a supervisor. */
export function isolate(supervisor: Supervisor | undefined): Promise<void> | undefined {
  return supervisor && new Promise(supervisor.nextTurn);
}

/**
 * @param when "now" is for a caller that has awaited `isolate`. It has to await the result directly, since
 * the   job by which a returned promise is adopted would be dropped too.
 * @param onStuck returns the error to reject with
 */
export function supervised<T>(
  supervisor: Supervisor,
  when: "now" | "nextTurn",
  name: string,
  run: () => T | PromiseLike<T>,
  onStuck: (milliseconds: number, isCertain: boolean) => Error,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const fail = (error: unknown): void => {
      supervisor.leave(code);
      reject(error);
    };
    const succeed = (result: T): void => {
      supervisor.leave(code);
      resolve(result);
    };
    const code: AppCode = { name, onStuck: (...how) => fail(onStuck(...how)) };
    const begin = (): void => {
      try {
        const running = supervisor.enter(code, run);
        if (running instanceof Promise) running.then(succeed, fail);
        else succeed(running as T);
      } catch (error) {
        fail(error);
      }
    };
    // Ending the code also ends all functions on its stack, so it begins in a promise job of its own.
    if (when === "now") void RESOLVED.then(begin);
    else supervisor.nextTurn(() => void RESOLVED.then(begin));
  });
}
