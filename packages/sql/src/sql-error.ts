/** The errors of this package. Errors of the store pass through as they are. */
import { KhonsuError } from "@khonsu/core/errors";

export type SqlErrorCode =
  /** The statement has a syntax error, names an unknown column or function, or fails while it runs. */
  | "KHONSU_SQL_INVALID"
  /** The statement is valid SQL that Khonsu does not support. */
  | "KHONSU_SQL_UNSUPPORTED"
  /** The statement needs more memory than the engine may use, or is nested too deeply. */
  | "KHONSU_SQL_TOO_LARGE"
  /** There is no such table in the snapshot of the statement. */
  | "KHONSU_TABLE_ABSENT"
  /** The table to be created already exists. */
  | "KHONSU_TABLE_PRESENT"
  /** The optional package with the engine is not installed. */
  | "KHONSU_SQL_ENGINE_ABSENT"
  /** The engine's process exited during the statement. */
  | "KHONSU_SQL_ENGINE_FAILED"
  /** The caller has cancelled the statement. */
  | "KHONSU_ABORTED";

export class SqlError extends KhonsuError<SqlErrorCode> {
  /** @internal */
  static override readonly errorName: string = "SqlError";
  override readonly name = "SqlError";
  /** The offset of the error in the statement, in UTF-16 code units. */
  readonly position: number | undefined;

  constructor(
    code: SqlErrorCode,
    message: string,
    options: {
      readonly cause?: unknown;
      readonly retryable?: boolean;
      readonly position?: number | undefined;
    } = {},
  ) {
    super(code, message, options);
    this.position = options.position;
  }
}
