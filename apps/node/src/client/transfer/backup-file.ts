/**
 * Reads a backup file (docs/spec/backup-format.md) for commands. It checks the whole file before it returns
 * any entry.
 */

import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { type BackupManifest, backupFrames, readBackup as readFrames, verifyBackup } from "@khonsu/cluster";
import { concatBatches } from "@khonsu/core";
import { decodeBatches } from "@khonsu/core/values";
import { FileError } from "@khonsu/files";
import type { RecordBatch } from "apache-arrow";
import { reasonOf } from "../../failure.ts";

export async function* backupBytes(
  entries: AsyncIterable<readonly [string, RecordBatch]>,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield* backupFrames(entries, { madeAtMs: Date.now() });
}

/**
 * The entries of a backup. The first one is returned after the whole file was checked.
 *
 * @throws FileError `KHONSU_FILE_FAILED`; `KHONSU_FILE_INVALID` if the file is not a backup, is damaged or
 *   incomplete, or has a later version of the format
 */
export async function* readBackup(
  path: string,
): AsyncGenerator<readonly [string, RecordBatch], void, undefined> {
  const expected = await manifestOf(path);
  const reading = readFrames(opened(path));
  for (;;) {
    const { done, value } = await reading.next().catch((error: unknown) => {
      throw asFileError(path, error);
    });
    if (done === true) {
      if (value.digest !== expected.digest) throw invalid(path, "it changes while it is read");
      return;
    }
    for (const { key, value: bytes } of value) yield [key, decode(path, bytes)];
  }
}

/**
 * A text that identifies this backup.
 * @throws as `readBackup`
 */
export async function digestOf(path: string): Promise<string> {
  const { digest, bytes, snapshot } = await manifestOf(path);
  return `${digest.toString(36)}-${bytes.toString(36)}-${snapshot.toString(36)}`;
}

async function manifestOf(path: string): Promise<BackupManifest> {
  try {
    return await verifyBackup(opened(path));
  } catch (error) {
    throw asFileError(path, error);
  }
}

function decode(path: string, value: Uint8Array): RecordBatch {
  try {
    // Arrow reads the bytes in place and needs them to be aligned.
    return concatBatches(decodeBatches(Uint8Array.from(value)));
  } catch (error) {
    throw new FileError("KHONSU_FILE_INVALID", `Cannot use ${path}: ${reasonOf(error)}`, error);
  }
}

async function* opened(path: string): AsyncGenerator<Uint8Array> {
  try {
    // The file is read once for its checksum and again for its entries.
    if ((await stat(path)).isFIFO()) throw new Error("it is a pipe: save the backup as a file first");
    yield* createReadStream(path) as AsyncIterable<Uint8Array>;
  } catch (error) {
    throw new FileError("KHONSU_FILE_FAILED", `Cannot read ${path}: ${reasonOf(error)}`, error);
  }
}

function asFileError(path: string, error: unknown): FileError {
  return error instanceof FileError ? error : invalid(path, reasonOf(error), error);
}

function invalid(path: string, why: string, cause?: unknown): FileError {
  return new FileError("KHONSU_FILE_INVALID", `Cannot use ${path}: ${why}`, cause);
}
