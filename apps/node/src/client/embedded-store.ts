/** The embedded store in a directory, with the interface that commands use. */
import { statSync } from "node:fs";
import { Khonsu } from "@khonsu/core";
import { LevelStorage, type SalvageOptions } from "@khonsu/storage-level";
import { CommandError } from "../failure.ts";
import { createProgress } from "../progress.ts";
import { OpeningProgress } from "./opening-progress.ts";
import type { StoreClient } from "./store-client.ts";

/** @throws KhonsuError; CommandError if the directory has no store and `create` is false */
export async function openEmbedded(
  directory: string,
  create: boolean,
  salvage?: SalvageOptions,
  isQuiet = false,
): Promise<StoreClient> {
  if (!create) checkPresent(directory);
  using opening = new OpeningProgress(directory, createProgress(isQuiet));
  const storage = await LevelStorage.open({
    location: directory,
    salvage,
    onProgress: opening.step("Checking"),
  });
  const db = await Khonsu.open({ storage, onLoadProgress: opening.step("Loading") }).catch(
    async (error: unknown) => {
      await storage.close();
      throw error;
    },
  );
  return clientOf(db);
}

/** Disposing of the client closes the store. */
export function clientOf(db: Khonsu): StoreClient {
  return {
    begin: (options) => db.begin(options),
    // The data of an embedded store has no age to report.
    transact: (body, { onAge: _, ...options } = {}) => db.transact(body, options),
    watch: (options) => db.watch(options),
    [Symbol.asyncDispose]: () => db.close(),
  };
}

/** @throws CommandError `KHONSU_STORE_ABSENT`; the error of the file system if it cannot tell */
export function checkPresent(directory: string): void {
  if (statSync(directory, { throwIfNoEntry: false }) === undefined) throw storeAbsent(directory);
}

export function storeAbsent(directory: string): CommandError {
  const message = `There is no store in ${directory}: khonsu put --dir creates one, and so does CREATE TABLE`;
  return new CommandError(message, { code: "KHONSU_STORE_ABSENT" });
}
