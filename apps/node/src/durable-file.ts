/** Replaces a file atomically. After a power failure there is either the old file or the new one. */
import { open, rename } from "node:fs/promises";
import { dirname } from "node:path";
import { syncDirectory } from "@khonsu/storage-level/internal";

/** Renames `file` to `path`. Resolves once the new name is durable. Both must be in the same directory. */
export async function renameDurably(file: string, path: string): Promise<void> {
  // The file may be read-only. Only Windows needs write access to flush it.
  const contents = await open(file, process.platform === "win32" ? "r+" : "r");
  try {
    await contents.sync();
  } finally {
    await contents.close();
  }
  await rename(file, path);
  await syncDirectory(dirname(path));
}
