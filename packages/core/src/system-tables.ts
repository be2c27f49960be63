import type { Schema } from "apache-arrow";
import { tableOfKey } from "./partition-key.ts";

/** The table with the marks of sequences, which are no part of the transactions that use them. @internal */
export const SEQUENCES = "khonsu.sequences.v1";

/** The name in the reserved keys under which partitions keep their ranges of sequences. @internal */
export const RANGES = "khonsu.ranges.v1";

const SYSTEM_TABLE = /(?:^|\/)khonsu\.[a-z]+\.v\d+$/;

/**
 * Whether the key is a table in which Khonsu keeps its own records, such as the outcomes of calls. A full
 * store accepts writes to these, because no function could run without them, not even to delete data.
 * The exception is a new job.
 */
export function isSystemTable(key: string): boolean {
  return SYSTEM_TABLE.test(tableOfKey(key));
}

/** Whether the key is a table of an app's jobs, in any format. */
export function isJobTable(key: string): boolean {
  return key.includes("/khonsu.jobs.v");
}

/**
 * Whether one of these written rows of a job table is a new job, which a full store refuses like other data.
 * The rows of stored jobs must stay writable, so that they can be run, cancelled and paused. A write of such
 * a row leaves out `state`, or sets another one than "pending", or sets `scheduledAt` or `runner`.
 *
 * @param rows their cells, which are undefined where a write leaves out a column
 * @internal
 */
export function hasNewJob({ names }: Schema, rows: readonly (readonly unknown[])[]): boolean {
  const [state, ...ofSteps] = ["state", "scheduledAt", "runner"].map((name) => names.indexOf(name));
  return rows.some(
    (cells) => cells[state!] === "pending" && ofSteps.every((at) => (cells[at] ?? null) === null),
  );
}
