/**
 * Copies the store in a directory that another process may have open. The copy has the state that a crash at
 * this moment would leave, and a store can always be opened from that. LevelDB's tables, the packs of a
 * store and the value files of an acceptor log never change, so they are linked and not copied.
 */
import { copyFile, link, mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

/**
 * File timestamps may be coarse. A write this many milliseconds after another is sure to change the
 * timestamp.
 */
const QUIET_MS = 20;
const NOT_COPIED = new Set(["LOCK", "LOG", "LOG.old"]);

/** A string that changes with each write to the store. */
export async function stampOf(directory: string): Promise<string> {
  const names = (await readdir(directory)).filter((name) => !NOT_COPIED.has(name)).sort();
  const stats = await Promise.all(
    names.map(async (name) => {
      const { size, mtimeMs } = await stat(join(directory, name));
      return { name, size, mtimeMs };
    }),
  );
  return JSON.stringify(stats);
}

/**
 * Copies the store.
 * @returns the directory of the copy, which the caller removes; undefined if another process wrote at the
 *   same time
 */
export async function copyStore(directory: string): Promise<string | undefined> {
  const copy = await mkdtemp(join(tmpdir(), "khonsu-copy-"));
  try {
    const before = await stampOf(directory);
    await pause(QUIET_MS);
    for (const { name } of JSON.parse(before) as { name: string }[]) {
      const [from, to] = [join(directory, name), join(copy, name)];
      // Links fail if the temporary directory is on another disk.
      if (/\.(ldb|sst|value|pack)$/.test(name)) await link(from, to).catch(() => copyFile(from, to));
      else await copyFile(from, to);
    }
    if ((await stampOf(directory)) === before) return copy;
  } catch (error) {
    // LevelDB has removed a file during the copy.
    if (!(error instanceof Error && "code" in error && error.code === "ENOENT")) throw error;
  }
  await rm(copy, { recursive: true });
  return undefined;
}
