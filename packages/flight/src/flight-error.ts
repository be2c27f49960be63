/**
 * Errors of the Flight service. Each has a stable `code` to compare, and a gRPC status. `docs/errors.md` says
 * what to do about each.
 */

import { Code } from "@connectrpc/connect";
import { KhonsuError } from "@khonsu/core/errors";

export type FlightErrorCode =
  /** The request is not a Flight message, or is invalid. */
  | "KHONSU_FLIGHT_INVALID"
  /** There is no such flight, ticket, statement or transaction. */
  | "KHONSU_FLIGHT_UNKNOWN"
  /** The server does not support the request. */
  | "KHONSU_FLIGHT_UNSUPPORTED"
  /** A message, or the data that a stream must hold in memory, exceeds the limit. */
  | "KHONSU_FRAME_TOO_LARGE"
  /** Too many calls are in progress. */
  | "KHONSU_OVERLOADED"
  /** The client has not authenticated. */
  | "KHONSU_UNAUTHENTICATED"
  /** The client has read-only access. */
  | "KHONSU_PERMISSION_DENIED"
  /** The call was cancelled, by the client or by the end of the connection. */
  | "KHONSU_ABORTED"
  /** The call exceeded the client's deadline. */
  | "KHONSU_TIMEOUT"
  /** The server is shutting down. */
  | "KHONSU_TRANSPORT_CLOSED";

const STATUS: Readonly<Record<FlightErrorCode, Code>> = {
  KHONSU_FLIGHT_INVALID: Code.InvalidArgument,
  KHONSU_FLIGHT_UNKNOWN: Code.NotFound,
  KHONSU_FLIGHT_UNSUPPORTED: Code.Unimplemented,
  KHONSU_FRAME_TOO_LARGE: Code.ResourceExhausted,
  KHONSU_OVERLOADED: Code.ResourceExhausted,
  KHONSU_UNAUTHENTICATED: Code.Unauthenticated,
  KHONSU_PERMISSION_DENIED: Code.PermissionDenied,
  KHONSU_ABORTED: Code.Canceled,
  KHONSU_TIMEOUT: Code.DeadlineExceeded,
  KHONSU_TRANSPORT_CLOSED: Code.Unavailable,
};

export class FlightError extends KhonsuError<FlightErrorCode> {
  /** @internal */
  static override readonly errorName: string = "FlightError";
  override readonly name = "FlightError";
  readonly status: Code;

  constructor(code: FlightErrorCode, message: string, options: { readonly cause?: unknown } = {}) {
    super(code, message, { cause: options.cause });
    this.status = STATUS[code];
  }
}

export function invalid(why: string, cause?: unknown): FlightError {
  return new FlightError("KHONSU_FLIGHT_INVALID", `Cannot serve the request: ${why}`, { cause });
}

export function unsupported(what: string): FlightError {
  return new FlightError("KHONSU_FLIGHT_UNSUPPORTED", `Cannot serve the request: ${what}`);
}
