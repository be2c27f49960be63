/** The errors of this storage. */

import { KhonsuError } from "@khonsu/core";
import { isError, messageOf } from "@khonsu/core/errors";

/** The database is damaged. */
export function corrupt(what: string, cause?: unknown): KhonsuError {
  return new KhonsuError("KHONSU_STORAGE_CORRUPT", `Cannot read the database: ${what}`, { cause });
}

/** The database has a format that this version does not read. */
export function unknownFormat(what: string): KhonsuError {
  return new KhonsuError("KHONSU_STORAGE_FORMAT", `Cannot open the database: ${what}`);
}

/** The database could not be opened, read or written. */
export function failed(what: string, cause: unknown): KhonsuError {
  const reason = messageOf(cause);
  return new KhonsuError("KHONSU_STORAGE_FAILED", `${what}: ${reason}`, { cause });
}

/** Formats a key for messages: quoted, and truncated if it is very long. */
export function quoted(key: string): string {
  return key.length <= 100
    ? JSON.stringify(key)
    : `${JSON.stringify(key.slice(0, 100))}... (${key.length} characters)`;
}

/** Converts a read error into a Khonsu error. */
export function readFailure(error: unknown): KhonsuError {
  if (error instanceof KhonsuError) return error;
  const cause = causeOf(error);
  if (levelCodeOf(cause) === "LEVEL_CORRUPTION")
    return corrupt(`LevelDB finds it damaged: ${String(cause)}`, cause);
  return failed("Cannot read the database", cause);
}

/** The Level library wraps the errors of LevelDB, whose codes tell what happened. */
export function causeOf(error: unknown): unknown {
  return isError(error) && error.cause !== undefined ? error.cause : error;
}

/** The code of an error of LevelDB or of the file system. */
export function levelCodeOf(error: unknown): unknown {
  return isError(error) && "code" in error ? error.code : undefined;
}

/** Whether a full disk or quota has caused the error. LevelDB reports that only in its message. */
export function isLackOfSpace(error: unknown): boolean {
  if (!isError(error)) return false;
  const isNamed = /ENOSPC|EDQUOT|no space left|quota exceeded|not enough space/i.test(error.message);
  return isNamed || isLackOfSpace(error.cause);
}

/** Whether the process or the system has too many open files. */
export function lacksDescriptors(error: unknown): boolean {
  return levelCodeOf(error) === "EMFILE" || levelCodeOf(error) === "ENFILE";
}

/** The caller's signal has ended the wait for the lock of a database. */
export function waitAborted(location: string, cause: unknown): KhonsuError {
  return new KhonsuError("KHONSU_ABORTED", `The wait for ${location} was aborted by its signal`, { cause });
}

export function mebibytes(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`;
}
