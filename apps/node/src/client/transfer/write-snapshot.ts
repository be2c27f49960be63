/**
 * Writes a file with the content of a store at one snapshot. One read-only transaction writes a temporary
 * file, which gets its final name once the transaction has ended without an error. A transaction that is
 * retried starts a new file.
 */

import { existsSync, rmSync } from "node:fs";
import type { TransactionContext } from "@khonsu/core";
import { createReplacement, fileFailure } from "@khonsu/files/internal";
import { atEnd } from "../../ending.ts";
import type { StoreClient } from "../store-client.ts";

export interface Exported {
  readonly rows: number;
  readonly keys: number;
  /** For each table of which only some partitions were found, a text that names the others. */
  readonly incomplete: readonly string[];
}

/** The counts so far, updated while the file is written. */
export type Counts = { -readonly [Name in keyof Exported]: Exported[Name] };

export interface SnapshotFile {
  /** The final path, for messages. */
  readonly path: string;
  /** The path of the temporary file. It is removed at the end if it still exists. */
  readonly temporary: string;
  write(tx: TransactionContext, counts: Counts): Promise<void>;
  /** Moves the temporary file to its final path. */
  finish(): Promise<void>;
}

/** @throws FileError; the errors of a transaction */
export async function writeSnapshot(
  store: StoreClient,
  { path, temporary, write, finish }: SnapshotFile,
): Promise<Exported> {
  const counts: Counts = { rows: 0, keys: 0, incomplete: [] };
  // `force` does not cover a path that cannot be reached.
  const remove = atEnd(() => existsSync(temporary) && rmSync(temporary));
  try {
    // `write` keeps the permissions of this file, and so the final file keeps its own.
    await (await createReplacement(temporary, path)).close();
    await store.settled?.();
    await store.transact(
      async (tx) => {
        Object.assign(counts, { rows: 0, keys: 0, incomplete: [] });
        await write(tx, counts);
      },
      { readOnly: true, consistency: "snapshot" },
    );
    await finish();
  } catch (error) {
    throw fileFailure(`Cannot write ${path}`, error);
  } finally {
    remove();
  }
  return counts;
}
