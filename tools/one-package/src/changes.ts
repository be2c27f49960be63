/** Detects whether files have changed since something was built from them. */
import { statSync } from "node:fs";
import { join } from "node:path";

/** The last modification time of each file, in milliseconds of the system clock; 0 if it is unreliable. */
export type Changes = Readonly<Record<string, number>>;

/**
 * @param since when the first of the files was read. A file that has changed after that may have been read
 *   before, so it counts as changed. One with a time in the future has not changed since.
 */
export function changesOf(root: string, files: readonly string[], since: number): Changes {
  const now = Date.now();
  const times = files.map((file) => {
    const time = timeOf(join(root, file));
    return [file, time >= since && time <= now ? 0 : time];
  });
  return Object.fromEntries(times);
}

export function areUnchanged(root: string, changes: Changes): boolean {
  return Object.entries(changes).every(([file, time]) => time !== 0 && timeOf(join(root, file)) === time);
}

function timeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
