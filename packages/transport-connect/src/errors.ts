/**
 * The errors of this package. Each has a stable `code` to compare, and indicates whether the call is
 * retryable. `docs/errors.md` says what to do about each.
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
   * There is no link to the node, or it broke before the response. The node may have executed the request.
   * Retryable.
   */
  | "KHONSU_PEER_UNREACHABLE"
  /** The node did not respond in time. It may have executed the request. Retryable. */
  | "KHONSU_PEER_TIMEOUT"
  /** The node could not execute the request. The message comes from that node. */
  | "KHONSU_PEER_FAILED"
  /**
   * Too many requests are in progress, on this node or the other. The request had no effect. Retryable after
   * a delay.
   */
  | "KHONSU_OVERLOADED"
  /** A node has no certificate signed by the peer CA, or does not know the cluster secret. */
  | "KHONSU_PEER_UNAUTHENTICATED"
  /** The two nodes have no protocol version in common. Upgrade the older one. */
  | "KHONSU_PROTOCOL_VERSION"
  /** The node belongs to another cluster, or is not the node that was dialled. */
  | "KHONSU_PEER_MISMATCH"
  /** The node has been seen with a higher incarnation. This one has an old disk, or was removed. */
  | "KHONSU_PEER_STALE"
  /** The bytes are not a valid frame or message. The request had no effect. */
  | "KHONSU_FRAME_MALFORMED"
  /** The message is larger than the limit. The text names both sizes. */
  | "KHONSU_FRAME_TOO_LARGE"
  /** The client gave no token, or an unknown or expired one. The request had no effect. */
  | "KHONSU_UNAUTHENTICATED"
  /** The token is read-only, or the request's host or origin is not allowed. The request had no effect. */
  | "KHONSU_PERMISSION_DENIED"
  /** The token file cannot be used. The message says where and why. */
  | "KHONSU_TOKENS_INVALID"
  /** The address belongs to another cluster than the one the client is connected to. */
  | "KHONSU_CLUSTER_MISMATCH"
  /** The client was silent for too long, or read its replies too slowly. Retryable on a new connection. */
  | "KHONSU_CLIENT_TOO_SLOW"
  /** The node encountered an error without a code. Its log has the details. */
  | "KHONSU_INTERNAL";

const RETRYABLE: ReadonlySet<TransportErrorCode> = new Set([
  "KHONSU_PEER_UNREACHABLE",
  "KHONSU_PEER_TIMEOUT",
  "KHONSU_OVERLOADED",
  "KHONSU_CLIENT_TOO_SLOW",
]);

export class TransportError extends KhonsuError<TransportErrorCode> {
  /** @internal */
  static override readonly errorName: string = "TransportError";
  override readonly name = "TransportError";

  constructor(code: TransportErrorCode, message: string, options: { readonly cause?: unknown } = {}) {
    super(code, message, { cause: options.cause, retryable: RETRYABLE.has(code) });
  }
}
