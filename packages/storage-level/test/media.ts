/** The media for the test suites' databases: a temporary directory, or memory. */
import { cp, mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { StorageMedium } from "@khonsu/testkit/storage-suite";
import { MemoryLevel } from "memory-level";
import type { LevelDatabase } from "../src/index.ts";
import { LevelStorage } from "../src/index.ts";

/**
 * A new temporary directory. A crash is a copy of the files as they are at that moment, as a kill of the
 * process leaves them.
 */
export async function directoryMedium(): Promise<StorageMedium> {
  const root = await mkdtemp(join(tmpdir(), "khonsu-level-"));
  const opened: LevelStorage[] = [];
  let generation = 0;
  const location = () => join(root, String(generation));
  return {
    open: async () => {
      const storage = await LevelStorage.open(location());
      opened.push(storage);
      return storage;
    },
    crash: async () => {
      const crashed = location();
      generation++;
      await copyDatabase(crashed, location());
    },
    dispose: async () => {
      for (const storage of opened) await storage.close();
      await rm(root, { recursive: true, force: true });
    },
  };
}

/** A database in memory, which `close` leaves open, so that it can be opened again. */
export function memoryMedium(): StorageMedium {
  const database = memoryDatabase();
  return { open: () => LevelStorage.over(database), crash: () => {} };
}

/** A database as a user would create it, whose default encoding is UTF-8. It survives `close`. */
export function unconfiguredMedium(): StorageMedium {
  const level = Object.assign(new MemoryLevel<Uint8Array, Uint8Array>(), { close: async () => {} });
  return { open: () => LevelStorage.over(level), crash: () => {} };
}

/** A `MemoryLevel` that survives `close`. */
export function memoryDatabase(): LevelDatabase {
  const level = new MemoryLevel<Uint8Array, Uint8Array>({ keyEncoding: "view", valueEncoding: "view" });
  return {
    batch: (operations) => level.batch(operations),
    getMany: (keys) => level.getMany(keys),
    iterator: (options) => level.iterator(options),
    close: async () => {},
  };
}

/** Copies a database that may be open. It starts again if LevelDB has flushed or compacted meanwhile. */
export async function copyDatabase(from: string, to: string): Promise<void> {
  for (;;) {
    const before = await listingOf(from);
    const [copy] = await Promise.allSettled([copyFiles(from, to)]);
    if ((await listingOf(from)) !== before) await rm(to, { recursive: true, force: true });
    else if (copy.status === "rejected") throw copy.reason;
    else return;
  }
}

/** The manifest grows when a new table is complete. */
async function listingOf(location: string): Promise<string> {
  const files = await readdir(location);
  const manifests = files.filter((file) => file.startsWith("MANIFEST"));
  const sizes = await Promise.all(manifests.map(async (file) => (await stat(join(location, file))).size));
  return [...files, ...sizes].join();
}

/** The journal comes last, since it has everything that LevelDB has. */
async function copyFiles(from: string, to: string): Promise<void> {
  const isJournal = (file: string) => basename(file).startsWith("JOURNAL");
  const isLock = (file: string) => basename(file) === "LOCK";
  await cp(from, to, { recursive: true, filter: (file) => !isLock(file) && !isJournal(file) });
  for (const file of (await readdir(from)).filter(isJournal)) await cp(join(from, file), join(to, file));
}
