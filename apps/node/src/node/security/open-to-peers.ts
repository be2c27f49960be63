/**
 * Recognizes a node that accepts every program that reaches its port as a peer. Such a program can read and
 * write all data, even if clients need a token.
 */
import type { ClusterSecret } from "@khonsu/transport-connect/internal";
import type { NodeConfig } from "../config/schema.ts";
import { isLoopback } from "../own-address.ts";

export const OPEN_TO_PEERS =
  "ANYBODY WHO REACHES THIS PORT CAN JOIN AS A NODE and read everything: set `secretFile` or `tls.peerCa` on all nodes, or let only the nodes reach the port";

/** @param host the IP address that the node listens on */
export function isOpenToPeers(config: NodeConfig, secret: ClusterSecret | undefined, host: string): boolean {
  return !authenticatesPeers(config, secret) && !isLoopback(host);
}

export function authenticatesPeers({ tls }: NodeConfig, secret: ClusterSecret | undefined): boolean {
  return (secret !== undefined && secret.isOptional !== true) || tls?.peerCa !== undefined;
}
