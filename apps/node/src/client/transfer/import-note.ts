/**
 * Records the progress of an import under a separate key. Each part writes this progress note in its own
 * transaction. A part is therefore in the store if and only if the note says so, even if the import was
 * killed or the acknowledgement of a commit was lost.
 */

import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import type { TransactionContext } from "@khonsu/core";
import { batchOfRows, parseSchema, rowsOf } from "@khonsu/files/values";
import { CommandError } from "../../failure.ts";

export interface ImportNote {
  /** Identifies the file and how it is split. */
  readonly source: string;
  /** The number of leading parts that are committed. */
  readonly parts: number;
  /**
   * How many rows of the next part are committed, as `lengthOf` counts them. Older notes lack this column.
   */
  readonly rows: number;
}

const SCHEMA = parseSchema("source: utf8, parts: int64, rows: int64");

/** The note's key does not begin with the prefix, so that a scan of the imported keys does not return it. */
export function noteKey(prefix: string): string {
  return `khonsu.import/${prefix}`;
}

export async function readNote(tx: TransactionContext, prefix: string): Promise<ImportNote | undefined> {
  const batch = await tx.read(noteKey(prefix));
  const [row] = batch === undefined ? [] : rowsOf(batch);
  return row === undefined
    ? undefined
    : { source: String(row.source), parts: Number(row.parts), rows: Number(row.rows ?? 0) };
}

export function writeNote(tx: TransactionContext, prefix: string, { source, parts, rows }: ImportNote): void {
  tx.write(noteKey(prefix), batchOfRows([{ source, parts, rows }], SCHEMA));
}

/** A short string that identifies the content of the files and how they are split. */
export async function sourceOf(paths: readonly string[], how: readonly unknown[]): Promise<string> {
  const source = createHash("sha256");
  for (const path of paths) {
    const hash = createHash("sha256");
    await pipeline(createReadStream(path, { highWaterMark: 2 ** 20 }), hash);
    source.update(hash.digest());
  }
  return source.update(JSON.stringify(how)).digest("base64url");
}

export function otherImport(prefix: string): CommandError {
  return new CommandError(
    `Another import to ${JSON.stringify(prefix)}, of another file or split differently, was interrupted or is running: run that one again, or start again with --restart`,
    { code: "KHONSU_IMPORT_MISMATCH" },
  );
}
