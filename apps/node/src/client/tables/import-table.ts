/** `khonsu import --table`: loads files and patterns as one table. */
import { codeOf } from "@khonsu/core/errors";
import { internalsOf } from "@khonsu/core/tables";
import { listFiles } from "@khonsu/files/internal";
import { CommandError } from "../../failure.ts";
import type { Progress } from "../../progress.ts";
import type { StoreClient } from "../store-client.ts";
import { expandPatterns } from "../transfer/input-files.ts";
import { type Loaded, type LoadHow, loadTable } from "./load-table.ts";

/** @throws CommandError `KHONSU_KEY_EXISTS`; FileError; the errors of a transaction. */
export async function runTableImport(
  open: () => Promise<StoreClient>,
  key: string,
  patterns: readonly string[],
  { exists, ...how }: LoadHow & { readonly exists: "fail" | "replace" | "append" },
  progress: Progress,
): Promise<Loaded> {
  const paths = await expandPatterns(patterns);
  const isReadOnce = (await listFiles(paths)).some(({ size }) => size === undefined);
  const ifAbsent = exists === "fail";
  // The commit checks this too, but only after all rows were sent.
  const openChecked = async (): Promise<StoreClient> => {
    const store = await open();
    try {
      const found = ifAbsent
        ? await store.transact((tx) => internalsOf(tx).listTables({ key }), { readOnly: true })
        : [];
      if (found.length > 0) throw tableExists(key);
      return store;
    } catch (error) {
      await store[Symbol.asyncDispose]();
      throw error;
    }
  };
  try {
    return await loadTable(
      openChecked,
      key,
      paths,
      { ...how, isReadOnce, ifAbsent, append: exists === "append" },
      progress,
    );
  } catch (error) {
    throw codeOf(error) === "KHONSU_VERSION_MISMATCH" ? tableExists(key) : error;
  }
}

function tableExists(key: string): CommandError {
  const message = `The table ${JSON.stringify(key)} exists: give --exists replace, --exists append, or another --table`;
  return new CommandError(message, { code: "KHONSU_KEY_EXISTS" });
}
