/** The default transport between nodes: gRPC streams on the port that also serves clients. */
import { PeerNetwork } from "@khonsu/transport-connect/internal";
import type { NodeTransport, TransportContext } from "./node-transport.ts";

export function connectTransport(context: TransportContext): NodeTransport {
  const { config, handshake, messageBytesMax, onCall, onMessage, secret, tls } = context;
  const limits = { messageBytesMax, queueBytesMax: config.limits.peerQueueBytes };
  return new PeerNetwork({ ...handshake, limits, onCall, onMessage, secret, tls });
}
