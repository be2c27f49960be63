/**
 * The in-memory reference implementation of `DecisionLog`. Its records survive `close`, like those of a file:
 * a new log on the same medium reads them. To simulate a crash, a test drops the log without closing it.
 */
import type { DecisionLog } from "../decision-log.ts";

/** Stands in for the disk and outlives the log. */
export interface MemoryMedium {
  /** One line of JSON for each durable record. */
  lines: readonly string[];
}

export class MemoryDecisionLog<Record> implements DecisionLog<Record> {
  readonly #medium: MemoryMedium;
  #closed = false;

  constructor(medium: MemoryMedium = { lines: [] }) {
    this.#medium = medium;
  }

  async append(records: readonly Record[]): Promise<void> {
    this.#assertOpen();
    this.#medium.lines = [...this.#medium.lines, ...records.map((record) => JSON.stringify(record))];
  }

  async read(): Promise<readonly Record[]> {
    this.#assertOpen();
    return this.#medium.lines.map((line) => JSON.parse(line) as Record);
  }

  async replace(records: readonly Record[]): Promise<void> {
    this.#assertOpen();
    this.#medium.lines = records.map((record) => JSON.stringify(record));
  }

  async close(): Promise<void> {
    this.#closed = true;
  }

  #assertOpen(): void {
    if (this.#closed) throw new Error("The log is closed");
  }
}
