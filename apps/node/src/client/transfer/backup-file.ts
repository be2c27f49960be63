/**
 * Reads a backup file (docs/internals/spec/backup-format.md) for commands. It checks the whole file before it
 * returns any entry.
 */

import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import type { BackupManifest } from "@khonsu/cluster";
import { type BackupSurvey, type BackupValue, readValues, surveyBackup } from "@khonsu/cluster/internal";
import { messageOf } from "@khonsu/core/errors";
import { FileError } from "@khonsu/files";

/**
 * The values of a backup that `checkBackup` has accepted.
 *
 * @throws FileError `KHONSU_FILE_FAILED`; `KHONSU_FILE_INVALID` if the file has changed since
 */
export async function* readBackup(
  path: string,
  expected: BackupManifest,
  onEntry: (bytes: number) => void,
): AsyncGenerator<BackupValue, void, undefined> {
  const onManifest = ({ digest }: BackupManifest): void => {
    if (digest !== expected.digest) throw invalid(path, "it changed while it was being read");
  };
  try {
    yield* readValues(opened(path), { onEntry, onManifest });
  } catch (error) {
    throw asFileError(path, error);
  }
}

/**
 * Reads the whole file.
 *
 * @throws FileError `KHONSU_FILE_FAILED`; `KHONSU_FILE_INVALID` if the file is not a backup, is damaged or
 * incomplete, or has a newer format version
 */
export async function checkBackup(path: string): Promise<BackupSurvey> {
  try {
    return await surveyBackup(opened(path));
  } catch (error) {
    throw asFileError(path, error);
  }
}

async function* opened(path: string): AsyncGenerator<Uint8Array> {
  try {
    // The file is read once for its checksum and again for its entries.
    if ((await stat(path)).isFIFO()) throw new Error("it is a pipe: save the backup as a file first");
    yield* createReadStream(path) as AsyncIterable<Uint8Array>;
  } catch (error) {
    throw new FileError("KHONSU_FILE_FAILED", `Cannot read ${path}: ${messageOf(error)}`, error);
  }
}

function asFileError(path: string, error: unknown): FileError {
  return error instanceof FileError ? error : invalid(path, messageOf(error), error);
}

function invalid(path: string, why: string, cause?: unknown): FileError {
  return new FileError("KHONSU_FILE_INVALID", `Cannot use ${path}: ${why}`, cause);
}
