import { readFileSync } from "node:fs";

/** Whether a test file imports how-many.ts, so that `pnpm test:long` runs it again in its large size. */
export function hasTwoSizes(path: string): boolean {
  return /from ".*\/how-many(\.ts)?"/.test(readFileSync(path, "utf8"));
}
