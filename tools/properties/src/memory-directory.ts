/**
 * Gives `pnpm test` and `pnpm test:slow` a temporary directory in memory, where `fsync` returns at once.
 * Tests kill processes and not the machine, so they see no other difference. `pnpm test:long` uses the disk.
 */
import { existsSync, mkdtempSync, rmSync, statfsSync } from "node:fs";
import { join } from "node:path";

const MEMORY = "/dev/shm";
/** A container has only 64 MiB there by default. */
const FREE_BYTES_MIN = 2 ** 32;

/** @returns the function that removes the directory after the run */
export function setup(): (() => void) | undefined {
  if (!existsSync(MEMORY)) return undefined;
  const { bavail, bsize } = statfsSync(MEMORY);
  if (bavail * bsize < FREE_BYTES_MIN) return undefined;
  const directory = mkdtempSync(join(MEMORY, "khonsu-"));
  process.env.TMPDIR = directory;
  return () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}
