// The error for a history that cannot be read or checked. It names the file, the line and the problem.

/** Thrown for input that is not a history. Code `KHONSU_HISTORY_INVALID`; never retryable. */
export class HistoryError extends Error {
  readonly code = "KHONSU_HISTORY_INVALID";
  readonly retryable = false;
  /** The file name, or the caller's name for the input. */
  readonly source: string | undefined;
  /** The line of the input, from 1. */
  readonly line: number | undefined;

  constructor(problem: string, location: { source?: string | undefined; line?: number | undefined } = {}) {
    const at = [location.source, location.line].filter((part) => part !== undefined).join(":");
    super(at === "" ? problem : `${at}: ${problem}`);
    this.name = "HistoryError";
    this.source = location.source;
    this.line = location.line;
  }
}
