import { tableOfKey } from "./partition-key.ts";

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
