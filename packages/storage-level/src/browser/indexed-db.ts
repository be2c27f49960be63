/** The IndexedDB database of `level` as a `LevelDatabase`. */
import { KhonsuError } from "@khonsu/core";
import { Level } from "level";
import type { LevelDatabase } from "../database.ts";
import { failed } from "../failures.ts";
import type { BatchOperation } from "../write-batch.ts";
import type { IndexedDatabase } from "./platform.ts";
import type { WebLock } from "./web-lock.ts";

/** The prefix of the database's name in IndexedDB. */
const PREFIX = "khonsu/";

/** @param lock is released when the database is closed, or cannot be opened */
export async function openIndexedDb(location: string, lock: WebLock): Promise<LevelDatabase> {
  let level: Level<Uint8Array, Uint8Array>;
  try {
    level = new Level(location, { prefix: PREFIX, keyEncoding: "view", valueEncoding: "view" });
    await level.open();
  } catch (error) {
    await lock.release();
    throw failed(`Cannot open ${location}`, (error as Error).cause ?? error);
  }
  const { db } = level as unknown as { readonly db: IndexedDatabase };
  let isSuperseded = false;
  // An open connection blocks the deletion of the database, and every later attempt to open it.
  db.onversionchange = () => {
    isSuperseded = true;
    db.close();
    void lock.release();
  };
  return {
    batch: async (operations, { sync }) => {
      if (isSuperseded)
        throw new Error("the database was deleted or upgraded: close the store and reopen it");
      if (!lock.isHeld) throw new Error("another tab has taken the lock of the database");
      await write(db, location, operations, sync).catch((error: unknown) => {
        throw (error as Error | null)?.name === "QuotaExceededError" ? quotaExceeded(location, error) : error;
      });
    },
    getMany: (keys) => level.getMany(keys),
    iterator: (options) => level.iterator(options),
    close: () => level.close().finally(lock.release),
  };
}

/**
 * Replaces `level.batch`, which cannot request strict durability. With the browsers' default, a transaction
 * completes before it is on disk.
 */
function write(
  db: IndexedDatabase,
  name: string,
  operations: readonly BatchOperation[],
  sync: boolean,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const transaction = db.transaction(name, "readwrite", { durability: sync ? "strict" : "relaxed" });
    transaction.oncomplete = () => resolve();
    transaction.onabort = () => reject(transaction.error ?? new Error("the transaction was aborted"));
    const store = transaction.objectStore(name);
    try {
      for (const operation of operations) {
        if (operation.type === "put") store.put(operation.value, operation.key);
        else store.delete(operation.key);
      }
    } catch (error) {
      // Otherwise the browser would commit the operations before the failed one.
      transaction.abort();
      throw error;
    }
    transaction.commit();
  });
}

function quotaExceeded(location: string, cause: unknown): KhonsuError {
  const message = `Cannot write to ${location}: the browser's storage quota for this site is used up. The commit was refused, and all acknowledged commits are kept`;
  return new KhonsuError("KHONSU_STORAGE_FULL", message, { cause });
}
