/** `LevelStorage` in browsers: the same records as in Node, stored in IndexedDB and without a journal. */
import type { LevelDatabase } from "../database.ts";
import { DatabaseStorage } from "../database-storage.ts";
import { type LevelStorageOptions, type OpenedStorageOptions, settingsOf } from "../options.ts";
import { openIndexedDb } from "./indexed-db.ts";
import { browserNavigator } from "./platform.ts";
import { Quota } from "./quota.ts";
import { acquireLock } from "./web-lock.ts";

export class LevelStorage extends DatabaseStorage {
  /**
   * Opens the database with this name, and verifies all its records.
   *
   * @throws KhonsuError `KHONSU_STORAGE_LOCKED` if it is already open, in this tab or another one;
   * `KHONSU_STORAGE_FORMAT`, `KHONSU_STORAGE_CORRUPT`, `KHONSU_STORAGE_FAILED`, `KHONSU_ABORTED`.
   * @example
   * const db = await Khonsu.open({ storage: await LevelStorage.open("app") });
   */
  static async open(options: string | LevelStorageOptions): Promise<LevelStorage> {
    const settings = settingsOf(options);
    const { location, reserveBytes } = settings;
    const database = await openIndexedDb(location, await acquireLock(settings));
    // A browser that is short of space may otherwise delete the database. Its user may take long to agree.
    if (settings.sync ?? true)
      void browserNavigator()
        .storage?.persist?.()
        .catch(() => false);
    const space = new Quota(location, reserveBytes);
    await space.measure();
    return LevelStorage.over(database, { ...settings, space });
  }

  /**
   * Creates a storage over an open database, for other implementations of `abstract-level`. Its default
   * encodings do not matter. The storage closes the database.
   */
  static over(level: LevelDatabase, options: OpenedStorageOptions = {}): Promise<LevelStorage> {
    return LevelStorage.create(level, options);
  }
}
