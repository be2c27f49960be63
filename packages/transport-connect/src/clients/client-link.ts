/**
 * The interface of a client's connection to one node. `session-link.ts` implements it for Node, and
 * `exchange-link.ts` for browsers.
 */
import type { TransportError } from "../errors.ts";
import type { DescribeResponse } from "../gen/khonsu/client/v1/client_pb.ts";

/** A question, which may go over several links in turn. */
export interface ClientRequest {
  /** Undefined if the node's coordinator answers it. */
  readonly shard: number | undefined;
  /** A `ShardRequest` or a `CoordinatorRequest`. */
  readonly body: Uint8Array;
  /** How long one replica may take, in milliseconds. 0: the node decides. */
  readonly patienceMs: number;
  /** Whether the question waits for a change, so that the answer may take long. */
  readonly isWait: boolean;
  /** Set once the question is sent. The node may have carried it out from then on. */
  isSent: boolean;
}

export interface ClientLink {
  readonly address: string;
  readonly description: DescribeResponse;
  /**
   * Sends the question. Rejects with `KHONSU_PEER_UNREACHABLE` if the link breaks before the answer, and with
   * `KHONSU_PEER_TIMEOUT` if there is none within `limitMs` milliseconds.
   */
  ask(asked: ClientRequest, limitMs: number): Promise<Uint8Array>;
  /** Ends the link once all open questions are answered. */
  retire(reason: TransportError): void;
  /** Ends the link and its open questions. */
  close(reason: TransportError): void;
  /** Resolves when the link can no longer be used. */
  readonly broken: Promise<TransportError>;
}

/** Opens a link. Rejects if the address cannot be reached or the node cannot be used. */
export type OpenLink = (address: string, signal: AbortSignal) => Promise<ClientLink>;
