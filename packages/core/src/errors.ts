/**
 * The base class of operating errors. Each error has a stable code, and reports whether a retry can succeed.
 * `docs/errors.md` lists the codes. This module must not load Arrow, so that `@khonsu/core/errors` is quick
 * to import.
 */
import { tableOfKey, withTableNames } from "./partition-key.ts";
import { isError } from "./value-kinds.ts";

/** @internal It is not in `@khonsu/core/internal`, because that loads Arrow. */
export { isError };

/** The code of an error from any Khonsu package. */
export type AnyErrorCode = `KHONSU_${string}`;

/** The codes of the embedded store. They are stable for a whole major version. */
export type ErrorCode =
  // conflicts with another transaction
  | "KHONSU_WRITE_CONFLICT"
  | "KHONSU_SERIALIZATION_FAILURE"
  | "KHONSU_VERSION_MISMATCH"
  | "KHONSU_RETRIES_EXHAUSTED"
  // input
  | "KHONSU_INVALID_KEY"
  | "KHONSU_INVALID_BATCH"
  | "KHONSU_INVALID_OPTION"
  | "KHONSU_INVALID_RANGE"
  | "KHONSU_SCHEMA_MISMATCH"
  | "KHONSU_KEY_COLUMN_MISSING"
  | "KHONSU_KEY_COLUMN_DUPLICATE"
  | "KHONSU_CONSTRAINT_VIOLATED"
  | "KHONSU_UNSUPPORTED_TYPE"
  // life cycle
  | "KHONSU_TRANSACTION_CLOSED"
  | "KHONSU_TRANSACTION_BUSY"
  | "KHONSU_READ_ONLY"
  | "KHONSU_STORE_CLOSED"
  | "KHONSU_TIMEOUT"
  | "KHONSU_ABORTED"
  | "KHONSU_SAVEPOINT_UNKNOWN"
  | "KHONSU_RETRY_OUTSIDE_TRANSACT"
  | "KHONSU_RETRY_WITHOUT_READS"
  | "KHONSU_RESOLVER_FAILED"
  | "KHONSU_HOOK_FAILED"
  // watch
  | "KHONSU_WATCH_OVERFLOW"
  | "KHONSU_WATCH_TOO_OLD"
  // storage
  | "KHONSU_STORAGE_FAILED"
  | "KHONSU_STORAGE_FULL"
  | "KHONSU_STORAGE_CORRUPT"
  | "KHONSU_STORAGE_FORMAT"
  | "KHONSU_STORAGE_LOCKED";

/** The kind of conflict on a key. */
export type ConflictKind =
  /** another transaction committed a version of the key that this one writes */
  | "write-write"
  /** a key that was read is part of a dangerous structure (see serializable snapshot isolation) */
  | "read-write"
  /** a range that was scanned, or an absent key that was read, is part of a dangerous structure */
  | "phantom"
  /** `ifVersion` or `ifAbsent` did not hold */
  | "version";

/** One cause of a conflict. `key` is undefined if the cause is a whole range. */
export interface ConflictDetail {
  readonly kind: ConflictKind;
  readonly key: string | undefined;
  /** The row of the table, if the conflict is about a single row: its value in the key column, as text. */
  readonly row?: string | undefined;
}

export interface KhonsuErrorOptions {
  /** Whether retrying the whole transaction can succeed. Default: false. */
  readonly retryable?: boolean;
  readonly cause?: unknown;
  /** The keys that conflicted. Default: none. */
  readonly conflicts?: readonly ConflictDetail[];
}

/** An operating error. Other packages extend this class with their own codes. */
export class KhonsuError<Code extends AnyErrorCode = ErrorCode> extends Error {
  /**
   * The `name` of a subclass's errors, if it accepts those of other copies. A bundler may rename the class.
   *
   * @internal
   */
  static readonly errorName: string | undefined = undefined;

  /** Also holds for an error of another copy of the package, such as one that a node throws into an app. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: it may be a subclass
    return isInstance(value, this);
  }

  override readonly name: string = "KhonsuError";
  readonly code: Code;
  /** Whether retrying the whole transaction can succeed. */
  readonly retryable: boolean;
  /** Which keys conflicted and how; empty for an error that is not a conflict. */
  readonly conflicts: readonly ConflictDetail[];

  constructor(code: Code, message: string, options: KhonsuErrorOptions = {}) {
    super(withTableNames(message), options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.retryable = options.retryable ?? false;
    this.conflicts = options.conflicts?.map(ofTable) ?? [];
  }
}

function ofTable(conflict: ConflictDetail): ConflictDetail {
  const key = conflict.key && tableOfKey(conflict.key);
  return key === conflict.key ? conflict : { ...conflict, key };
}

function isInstance(value: unknown, kind: typeof KhonsuError): boolean {
  if (Function.prototype[Symbol.hasInstance].call(kind, value)) return true;
  if (codeOf(value) === undefined || !("conflicts" in (value as Error))) return false;
  return (
    kind === KhonsuError || (Object.hasOwn(kind, "errorName") && (value as Error).name === kind.errorName)
  );
}

/** Whether `error` is a Khonsu error, from any package or copy of one, and has `code` if one is given. */
export function isKhonsuError(error: unknown, code?: ErrorCode): error is KhonsuError;
export function isKhonsuError<Code extends AnyErrorCode>(
  error: unknown,
  code: Code,
): error is KhonsuError<Code>;
export function isKhonsuError(error: unknown, code?: AnyErrorCode): boolean {
  const actual = codeOf(error);
  return actual !== undefined && (code === undefined || actual === code);
}

/** The code of a Khonsu error, or undefined for any other thrown value. */
export function codeOf(error: unknown): AnyErrorCode | undefined {
  if (!isError(error) || !("code" in error) || typeof error.code !== "string") return undefined;
  return error.code.startsWith("KHONSU_") ? (error.code as AnyErrorCode) : undefined;
}

/** The message of an error, or the string form of any other thrown value. */
export function messageOf(error: unknown): string {
  return isError(error) ? error.message : String(error);
}
