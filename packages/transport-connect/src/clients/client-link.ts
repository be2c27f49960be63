/**
 * The interface of a client's connection to one node. `session-link.ts` implements it for Node, and
 * `exchange-link.ts` for browsers.
 */
import type { TransportError } from "../errors.ts";
import type { DescribeResponse } from "../gen/khonsu/client/v1/client_pb.ts";

/** A request, which may be tried on several links in turn. */
export interface ClientRequest {
  /** Undefined if the node's coordinator handles it. */
  readonly shard: number | undefined;
  /** A `ShardRequest` or a `CoordinatorRequest`. */
  readonly body: Uint8Array;
  /** The timeout for one replica, in milliseconds. 0 lets the node decide. */
  readonly timeoutMs: number;
  /** Whether this is a long poll: it waits for a change, so the response may take long. */
  readonly isWait: boolean;
  /** Set once the request is sent. From then on the node may have executed it. */
  isSent: boolean;
}

export interface ClientLink {
  readonly address: string;
  readonly description: DescribeResponse;
  /**
   * Sends the request. Rejects with `KHONSU_PEER_UNREACHABLE` if the link breaks before the response, and
   * with `KHONSU_PEER_TIMEOUT` if there is none within `limitMs` milliseconds.
   */
  call(request: ClientRequest, limitMs: number): Promise<Uint8Array>;
  /** Closes the link once all pending requests have their responses. */
  retire(reason: TransportError): void;
  /** Closes the link and rejects its pending requests. */
  close(reason: TransportError): void;
  /** Resolves when the link can no longer be used. */
  readonly broken: Promise<TransportError>;
}

/** Opens a link. Rejects if the address cannot be reached or the node cannot be used. */
export type OpenLink = (address: string, signal: AbortSignal) => Promise<ClientLink>;
