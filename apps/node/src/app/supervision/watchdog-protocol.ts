/** What the main thread and the watchdog's thread share. */

export interface WatchdogData {
  /** The main thread increments the first number, and sets the second while a debugger may be attached. */
  readonly shared: Int32Array;
  readonly intervalMs: number;
  readonly limitMs: number;
}

export const HEARTBEAT = 0;
export const IS_DEBUGGED = 1;

/** The key, for `Symbol.for`, of the global through which the watchdog calls the paused main thread. */
export const WATCHDOG_KEY = "khonsu.watchdog";
