/**
 * The errors of this package. Each has a stable `code` to compare, and tells whether the same call can
 * succeed later. `docs/errors.md` says what to do about each.
 */
import { KhonsuError } from "@khonsu/core/errors";

export type TransportErrorCode =
  /** An option is out of range. The message names it. */
  | "KHONSU_INVALID_OPTION"
  /** A certificate, a key or its file cannot be used. */
  | "KHONSU_TLS_INVALID"
  /** The server cannot listen on the address. */
  | "KHONSU_LISTEN_FAILED"
  /** The network or the server was closed before or during the call. */
  | "KHONSU_TRANSPORT_CLOSED"
  /**
   * There is no link to the node, or it broke before the answer. The node may have carried out the request.
   * Retryable.
   */
  | "KHONSU_PEER_UNREACHABLE"
  /** The node did not answer in time. It may have carried out the request. Retryable. */
  | "KHONSU_PEER_TIMEOUT"
  /** The node could not do what was asked. The message is the node's. */
  | "KHONSU_PEER_FAILED"
  /**
   * Too many requests are in progress, on this node or the other. Nothing was done. Retryable after a pause.
   */
  | "KHONSU_OVERLOADED"
  /** A node has no certificate of the peers' authority, or not the secret of the cluster. */
  | "KHONSU_PEER_UNAUTHENTICATED"
  /** The two nodes have no common version of the protocol. Upgrade the older one. */
  | "KHONSU_PROTOCOL_VERSION"
  /** The node belongs to another cluster, or is not the node that was dialled. */
  | "KHONSU_PEER_MISMATCH"
  /** The node has been seen with a higher incarnation. This one has an old disk, or was removed. */
  | "KHONSU_PEER_STALE"
  /** The bytes are no frame or message of the protocol. Nothing was done. */
  | "KHONSU_FRAME_MALFORMED"
  /** The message is larger than the limit. The text names both sizes. */
  | "KHONSU_FRAME_TOO_LARGE"
  /** The client gave no token, or an unknown or expired one. Nothing was done. */
  | "KHONSU_UNAUTHENTICATED"
  /** The token is read-only, or the request's host or origin is not allowed. Nothing was done. */
  | "KHONSU_PERMISSION_DENIED"
  /** The file of tokens cannot be used. The message says where and why. */
  | "KHONSU_TOKENS_INVALID"
  /** The address belongs to another cluster than the one the client is connected to. */
  | "KHONSU_CLUSTER_MISMATCH"
  /** The client was silent for too long, or read its replies too slowly. Retryable on a new connection. */
  | "KHONSU_CLIENT_TOO_SLOW"
  /** The node met an error without a code. Its log has the details. */
  | "KHONSU_INTERNAL";

const RETRYABLE: ReadonlySet<TransportErrorCode> = new Set([
  "KHONSU_PEER_UNREACHABLE",
  "KHONSU_PEER_TIMEOUT",
  "KHONSU_OVERLOADED",
  "KHONSU_CLIENT_TOO_SLOW",
]);

export class TransportError extends KhonsuError<TransportErrorCode> {
  override readonly name = "TransportError";

  constructor(code: TransportErrorCode, message: string, options: { readonly cause?: unknown } = {}) {
    super(code, message, { cause: options.cause, retryable: RETRYABLE.has(code) });
  }
}
