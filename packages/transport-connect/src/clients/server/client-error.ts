/**
 * Converts errors to those of Connect and gRPC. Each gets a status, and a `Failure` message with the details.
 * A request that is rejected before its body is read gets a complete HTTP response from here.
 */
import { Code, ConnectError } from "@connectrpc/connect";
import { encodeEnvelope, type UniversalServerResponse } from "@connectrpc/connect/protocol";
import {
  codeToHttpStatus,
  endStreamFlag,
  endStreamToJson,
  errorToJsonBytes,
} from "@connectrpc/connect/protocol-connect";
import { setTrailerStatus } from "@connectrpc/connect/protocol-grpc";
import { codeOf } from "@khonsu/core/errors";
import { FailureSchema } from "../../gen/khonsu/client/v1/failure_pb.ts";
import { toFailure } from "../failure.ts";

const STATUS: Readonly<Record<string, Code>> = {
  KHONSU_WRITE_CONFLICT: Code.Aborted,
  KHONSU_SERIALIZATION_FAILURE: Code.Aborted,
  KHONSU_RETRIES_EXHAUSTED: Code.Aborted,
  KHONSU_SNAPSHOT_TOO_OLD: Code.Aborted,
  KHONSU_UPLOAD_LOST: Code.Aborted,
  KHONSU_VERSION_MISMATCH: Code.FailedPrecondition,
  KHONSU_DATA_TOO_OLD: Code.FailedPrecondition,
  KHONSU_UNAVAILABLE: Code.Unavailable,
  KHONSU_CLOCK_SKEW: Code.Unavailable,
  KHONSU_CLIENT_TOO_SLOW: Code.Unavailable,
  KHONSU_TRANSPORT_CLOSED: Code.Unavailable,
  KHONSU_PEER_UNREACHABLE: Code.Unavailable,
  KHONSU_PEER_TIMEOUT: Code.Unavailable,
  KHONSU_STORE_CLOSED: Code.Unavailable,
  KHONSU_OVERLOADED: Code.ResourceExhausted,
  KHONSU_TIMESTAMP_LIMIT: Code.ResourceExhausted,
  KHONSU_STORAGE_FULL: Code.ResourceExhausted,
  KHONSU_FRAME_TOO_LARGE: Code.ResourceExhausted,
  KHONSU_UNAUTHENTICATED: Code.Unauthenticated,
  KHONSU_PERMISSION_DENIED: Code.PermissionDenied,
  KHONSU_IN_DOUBT: Code.Unknown,
  KHONSU_OUTCOME_EXPIRED: Code.Unknown,
  KHONSU_WATCH_TOO_OLD: Code.OutOfRange,
  KHONSU_ABORTED: Code.Canceled,
  KHONSU_PROTOCOL_VERSION: Code.FailedPrecondition,
  KHONSU_INVARIANT_VIOLATED: Code.Internal,
  KHONSU_INTERNAL: Code.Internal,
  KHONSU_STORAGE_FAILED: Code.Internal,
  // The stored rows of the key cannot be read.
  KHONSU_STORAGE_CORRUPT: Code.DataLoss,
};

/** The status of an error. Codes that are not listed concern the caller's arguments. */
export function toConnectError(error: unknown, onInternal: (error: unknown) => void): ConnectError {
  if (error instanceof ConnectError) return error;
  // The cause says why a stream ended, so that the client can fail over from a stopping node. It must not
  // hide that a commit may have taken effect (CL-10).
  const isInDoubt = codeOf(error) === "KHONSU_IN_DOUBT";
  if (!isInDoubt && error instanceof Error && error.cause instanceof ConnectError) return error.cause;
  // The client has disconnected, for example by leaving the page. This is not a fault.
  if (error instanceof Error && error.name === "AbortError")
    return new ConnectError("The call was aborted", Code.Canceled);
  const failure = toFailure(error, onInternal);
  const status = STATUS[failure.code] ?? Code.InvalidArgument;
  return new ConnectError(failure.message, status, undefined, [{ desc: FailureSchema, value: failure }]);
}

/** The response to a request that is rejected before its body is read, in the protocol of the request. */
export function refusal(error: ConnectError, contentType: string | null): UniversalServerResponse {
  const type = contentType ?? "application/json";
  if (type.startsWith("application/grpc")) {
    return { status: 200, header: setTrailerStatus(new Headers({ "content-type": type }), error) };
  }
  if (type.startsWith("application/connect+")) {
    const json = JSON.stringify(endStreamToJson(new Headers(), error, undefined));
    const body = once(encodeEnvelope(endStreamFlag, new TextEncoder().encode(json)));
    return { status: 200, header: new Headers({ "content-type": type }), body };
  }
  const header = new Headers({ "content-type": "application/json" });
  if (error.code === Code.Unauthenticated) header.set("www-authenticate", "Bearer");
  return { status: codeToHttpStatus(error.code), header, body: once(errorToJsonBytes(error, undefined)) };
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array, void, undefined> {
  yield bytes;
}
