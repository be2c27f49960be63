/** `LevelStorage` in Node: a LevelDB in a directory, with a journal, and with files for large tables. */
import { setTimeout } from "node:timers/promises";
import { isKhonsuError } from "@khonsu/core";
import type { LevelDatabase } from "../database.ts";
import { DatabaseStorage } from "../database-storage.ts";
import { waitAborted } from "../failures.ts";
import { type LevelStorageOptions, type OpenedStorageOptions, settingsOf } from "../options.ts";
import { FreeSpace } from "./free-space.ts";
import { openDatabase } from "./open-database.ts";
import { PackDirectory } from "./pack-files.ts";

/** LevelDB cannot wait for its lock, so `open` retries after this time, in milliseconds. */
const LOCK_POLL_MS = 100;

export class LevelStorage extends DatabaseStorage {
  /**
   * Opens the database and verifies all its records. It is LevelDB in Node, and IndexedDB in a browser.
   *
   * @throws KhonsuError `KHONSU_STORAGE_LOCKED` if it is already open, here or in another process or tab.
   * @throws KhonsuError `KHONSU_STORAGE_FORMAT` if it is not a Khonsu store, or has a version that this
   * package does not read.
   * @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if it is damaged. The message names the key or record.
   * @throws KhonsuError `KHONSU_STORAGE_FAILED` if reading or writing the disk fails.
   * @example
   * const db = await Khonsu.open({ storage: await LevelStorage.open("./data") });
   */
  static async open(options: string | LevelStorageOptions): Promise<LevelStorage> {
    const settings = settingsOf(options);
    const space = new FreeSpace(settings.location, { reserveBytes: settings.reserveBytes });
    const files = new PackDirectory(settings.location);
    return LevelStorage.over(await openWhenFree(settings), { ...settings, space, files });
  }

  /**
   * Creates a storage over an open database, for other implementations of `abstract-level`. Its default
   * encodings do not matter. The storage closes the database.
   */
  static over(level: LevelDatabase, options: OpenedStorageOptions = {}): Promise<LevelStorage> {
    return LevelStorage.create(level, options);
  }
}

async function openWhenFree(options: LevelStorageOptions): Promise<LevelDatabase> {
  const { location, ifLocked, signal, sync: journaled = true } = options;
  for (;;) {
    if (signal?.aborted) throw waitAborted(location, signal.reason);
    try {
      return await openDatabase(location, { journaled });
    } catch (error) {
      if (ifLocked !== "wait" || !isKhonsuError(error, "KHONSU_STORAGE_LOCKED")) throw error;
    }
    await setTimeout(LOCK_POLL_MS);
  }
}
