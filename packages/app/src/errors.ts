/** The errors that the caller of a function can get. */
import { KhonsuError } from "@khonsu/core/errors";

/** Two copies of this package have two classes, but the same symbol. */
const APP_ERROR = Symbol.for("khonsu.AppError");

/**
 * An error that a function throws for its caller, who gets its code, message and data. The call is rolled
 * back. Of any other error, the caller gets only an id.
 *
 * @example
 * ```ts
 * throw new AppError("SOLD_OUT", "No seats are left", { show: "gala" });
 * ```
 */
export class AppError<Data = unknown> extends Error {
  /** Also holds for an error of another copy of this package. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: a subclass has to stay distinct
    return this === AppError ? isAppError(value) : Function.prototype[Symbol.hasInstance].call(this, value);
  }

  override readonly name = "AppError";
  readonly code: string;
  readonly data: Data | undefined;

  /** @throws TypeError if the code is empty, or begins with `KHONSU_` */
  constructor(code: string, message: string = code, data?: Data) {
    if (typeof code !== "string" || code === "" || code.startsWith("KHONSU_"))
      throw new TypeError(`The code of an AppError is a string that does not begin with KHONSU_: ${code}`);
    super(message);
    this.code = code;
    this.data = data;
    Object.defineProperty(this, APP_ERROR, { value: true });
  }
}

/** Whether `error` is an `AppError` from any copy of this package, and has `code` if one is given. */
export function isAppError(error: unknown, code?: string): error is AppError {
  if (typeof error !== "object" || error === null || !(APP_ERROR in error)) return false;
  return code === undefined || (error as unknown as AppError).code === code;
}

export type CallErrorCode =
  /** The app has no function of this name. */
  | "KHONSU_FUNCTION_UNKNOWN"
  /** The arguments cannot be decoded, or the validator has rejected them. `data` lists its issues. */
  | "KHONSU_INVALID_ARGUMENTS"
  /**
   * The function has thrown an error that is not an `AppError`. `data.id` identifies it in the log. If a row
   * has broken a rule, `data.violation` is the code of that error, and `data.rule` names the rule or index.
   */
  | "KHONSU_FUNCTION_FAILED"
  /** The request, the call id or an option is malformed. */
  | "KHONSU_INVALID_OPTION"
  | "KHONSU_FRAME_TOO_LARGE"
  /** The client is of a release that the node no longer serves. */
  | "KHONSU_PROTOCOL_VERSION"
  | "KHONSU_UNAUTHENTICATED"
  | "KHONSU_PERMISSION_DENIED"
  | "KHONSU_OVERLOADED"
  | "KHONSU_UNAVAILABLE"
  /** The store lacks the disk space or the memory for the call, which was rolled back. */
  | "KHONSU_STORAGE_FULL"
  | "KHONSU_TIMEOUT"
  /** The call may have been applied. Sending it again with its id returns the outcome. */
  | "KHONSU_IN_DOUBT"
  /** The id is too old or in the future, so the outcome of an earlier attempt is unknown. */
  | "KHONSU_OUTCOME_EXPIRED";

/** A call has failed for another reason than an `AppError`. */
export class CallError extends KhonsuError<CallErrorCode> {
  /** @internal */
  static override readonly errorName: string = "CallError";
  override readonly name = "CallError";
  readonly data: unknown;

  constructor(code: CallErrorCode, message: string, data?: unknown, cause?: unknown) {
    super(code, message, { cause, retryable: code === "KHONSU_OVERLOADED" || code === "KHONSU_UNAVAILABLE" });
    this.data = data;
  }
}
