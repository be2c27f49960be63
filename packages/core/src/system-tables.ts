import { tableOfKey } from "./partition-key.ts";

/** The table with the marks of sequences, which are no part of the transactions that use them. @internal */
export const SEQUENCES = "khonsu.sequences.v1";

/** The name in the reserved keys under which partitions keep their ranges of sequences. @internal */
export const RANGES = "khonsu.ranges.v1";

const SYSTEM_TABLE = /(?:^|\/)khonsu\.[a-z]+\.v\d+$/;

/**
 * Whether the key is a table in which Khonsu keeps its own records, such as the outcomes of calls. A full
 * store accepts writes to these, because no function could run without them, not even to delete data.
 */
export function isSystemTable(key: string): boolean {
  return SYSTEM_TABLE.test(tableOfKey(key));
}

/** Whether the key is a table of an app's jobs, in any format. */
export function isJobTable(key: string): boolean {
  return key.includes("/khonsu.jobs.v");
}
