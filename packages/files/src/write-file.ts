/** Replaces a file atomically, and keeps its permissions. A new file is private. */

import type { Stats } from "node:fs";
import { type FileHandle, open, realpath, rename, rm, stat } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { fileFailure } from "./file-error.ts";

/**
 * Writes a file, which gets its name only once it is complete. A pipe or a device is written directly.
 * @throws FileError `KHONSU_FILE_FAILED`; the errors of `pieces`
 */
export async function writeFile(
  path: string,
  pieces: AsyncIterable<string | Uint8Array> | readonly string[],
): Promise<void> {
  let partial: string | undefined;
  try {
    const existing = await statOf(path);
    if (existing !== undefined && !existing.isFile())
      return await pipeline(pieces, (await open(path, "w")).createWriteStream());
    const target = existing === undefined ? path : await realpath(path);
    partial = `${target}.partial`;
    // Opened first: a stream that fails early could create the file after its removal.
    const file = await createReplacement(partial, target);
    await pipeline(pieces, file.createWriteStream());
    await rename(partial, target);
  } catch (error) {
    if (partial !== undefined) await rm(partial, { force: true }).catch(() => {});
    throw fileFailure(`Cannot write ${path}`, error);
  }
}

/**
 * Creates the empty file `path` with the mode and, as far as allowed, the owner of `replaced`. At no time can
 * it be read by users that cannot read `replaced`. If there is no such file, only its owner can read it.
 *
 * @internal
 */
export async function createReplacement(path: string, replaced: string): Promise<FileHandle> {
  const model = await statOf(replaced);
  await rm(path, { force: true });
  const file = await open(path, "wx", 0o600);
  if (model === undefined || !model.isFile()) return file;
  const succeeds = (change: Promise<void>): Promise<boolean> =>
    change.then(
      () => true,
      () => false,
    );
  // Only root may change the owner. If the group cannot be kept, its permissions must not pass to another
  // group.
  const hasGroup =
    (await succeeds(file.chown(model.uid, model.gid))) || (await succeeds(file.chown(-1, model.gid)));
  // Some file systems have no modes.
  await succeeds(file.chmod(model.mode & (hasGroup ? 0o777 : 0o707)));
  return file;
}

function statOf(path: string): Promise<Stats | undefined> {
  return stat(path).catch(() => undefined);
}
