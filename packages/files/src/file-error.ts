/** The errors for files, schemas and scripts. Each has a stable code and, if possible, the line. */
import { isError, KhonsuError } from "@khonsu/core/errors";
import { printable } from "./printable.ts";

export type FileErrorCode =
  /** The file cannot be opened, read or written. */
  | "KHONSU_FILE_FAILED"
  /** The content does not match the file's format or schema. */
  | "KHONSU_FILE_INVALID"
  /** The text of a schema cannot be parsed. */
  | "KHONSU_SCHEMA_INVALID"
  /** A script of operations cannot be parsed. */
  | "KHONSU_SCRIPT_INVALID";

export class FileError extends KhonsuError<FileErrorCode> {
  /** @internal */
  static override readonly errorName: string = "FileError";
  override readonly name = "FileError";

  constructor(code: FileErrorCode, message: string, cause?: unknown) {
    // Messages quote cells and names from files.
    super(code, printable(message), { cause });
  }
}

/** Converts the error of a system call. Any other error is not about the file, and is returned as it is. */
export function fileFailure(what: string, error: unknown): unknown {
  if (!(isError(error) && "syscall" in error)) return error;
  return new FileError("KHONSU_FILE_FAILED", `${what}: ${error.message}`, error);
}
