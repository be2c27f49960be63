import { readFileSync } from "node:fs";

/**
 * Whether `pnpm test:long` runs a test file again: in its large size if it imports how-many.ts, and with a
 * process for each command if it imports quick-khonsu.ts.
 */
export function hasTwoSizes(path: string): boolean {
  return /from ".*\/(how-many|quick-khonsu)(\.ts)?"/.test(readFileSync(path, "utf8"));
}
