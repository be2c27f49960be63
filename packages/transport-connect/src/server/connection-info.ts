/**
 * The properties of a connection that are known before a request is read. Handlers use them for
 * authentication.
 */
import type { IncomingMessage } from "node:http";
import type { Http2ServerRequest } from "node:http2";
import type { TLSSocket } from "node:tls";
import { type ContextKey, createContextKey } from "@connectrpc/connect";
import { certifiedAs } from "./certificate.ts";

export type NodeRequest = IncomingMessage | Http2ServerRequest;

export interface ConnectionInfo {
  /** `address:port` of the other side. */
  readonly remote: string;
  readonly isEncrypted: boolean;
  /** Whether the other side has a certificate signed by the peer CA. */
  readonly isPeer: boolean;
  /** Whether the other side has a certificate signed by the client CA. */
  readonly isClient: boolean;
}

const UNKNOWN: ConnectionInfo = { remote: "unknown", isEncrypted: false, isPeer: false, isClient: false };

/** To be read in a handler with `context.values.get(connectionKey)`. */
export const connectionKey: ContextKey<ConnectionInfo> = createContextKey(UNKNOWN, {
  description: "the connection of the request",
});

export function connectionOf(request: NodeRequest): ConnectionInfo {
  const socket = request.socket as Partial<TLSSocket> | undefined;
  if (socket === undefined) return UNKNOWN;
  const { remoteAddress, remotePort } = socket;
  return {
    remote: remoteAddress === undefined ? "unknown" : `${remoteAddress}:${remotePort}`,
    isEncrypted: socket.encrypted === true,
    ...certifiedAs(socket),
  };
}

/** The network address of the other side, without the port. */
export function addressOf({ socket }: NodeRequest): string {
  return socket?.remoteAddress ?? "unknown";
}
