/**
 * The interface between a node and the transport that links it with the other nodes. A transport carries
 * messages, which may be lost, and calls, which have a response. It reads neither. Clients, Flight and the
 * status page use the node's own port, whichever transport it has.
 *
 * Whatever a transport accepts as a node can read and change all data. The node therefore refuses to start if
 * its settings ask for a secret or for TLS, and the transport lacks `renewSecret` or `renewTls`.
 */
import type {
  ClusterSecret,
  PeerNetworkOptions,
  StreamRoutes,
  TlsIdentity,
} from "@khonsu/transport-connect/internal";
import type { NodeConfig } from "../config/schema.ts";
import type { NodeLog } from "../logger.ts";

/** Creates the transport of a node. It neither listens nor dials yet: `listen` and `setPeers` follow. */
export type CreateTransport = (context: TransportContext) => NodeTransport;

/** What a node gives its transport. */
export interface TransportContext {
  readonly config: NodeConfig;
  readonly log: NodeLog;
  /** The cluster secret at the start; undefined if the node has none. */
  readonly secret: ClusterSecret | undefined;
  /** The node's certificate and its CAs at the start; undefined without the setting `tls`. */
  readonly tls: TlsIdentity | undefined;
  /** The size of the largest message, request or response, in bytes. */
  readonly messageBytesMax: number;
  /** The id of the node's cluster, or "" until it knows one. Nodes with two different ids must not link. */
  readonly clusterId: () => string;
  /** Takes a message from another node. The bytes must not change afterwards. */
  readonly onMessage: (from: number, group: number, message: Uint8Array) => void;
  /** Responds to a call from another node. */
  readonly onCall: (from: number, channel: string, body: Uint8Array) => Promise<Uint8Array>;
  /**
   * What the handshake of Connect needs to introduce the cluster to `khonsu start --join`, and to detect a
   * node that runs on a copy of its directory.
   * @internal
   */
  readonly handshake: Required<Pick<PeerNetworkOptions, "identity" | "introduce" | "memory" | "onEvent">>;
}

/** Hints for a message, which a transport may ignore. */
export interface MessageOptions {
  /** The message is large, and should not delay later ones. */
  readonly bulk?: boolean;
  /** The message may be dropped while an earlier one with this key and group is still on its way. */
  readonly key?: string | undefined;
}

/** The link to another node, for the status. A node is ready only while enough links are `up`. */
export interface LinkStatus {
  readonly node: number;
  readonly state: "up" | "connecting" | "waiting" | "down" | "unknown";
  /** The bytes that wait to be sent. */
  readonly queuedBytes: number;
  /** Why the link was last down. */
  readonly lastError?: { readonly message: string } | undefined;
  /** The version of the protocol of an established link. */
  readonly link?: { readonly protocol: number } | undefined;
}

export interface NodeTransport {
  /**
   * Begins to accept other nodes, once the node listens on `host` and `port` itself. It must listen on no
   * other host, since the node asks for no authentication on loopback.
   */
  listen?(host: string, port: number): Promise<void>;
  /** Serves other nodes on the node's own port instead. @internal */
  routes?(router: unknown, streams: StreamRoutes): void;
  /**
   * Sets the nodes with which to keep links, each with the addresses of its own port as "host:port", the
   * likeliest first. The map may include this node. A node that is not in it may still dial, to join.
   */
  setPeers(addresses: ReadonlyMap<number, readonly string[]>): void;
  /** Sends a message or drops it, without throwing. The caller reuses the bytes once this has returned. */
  send(node: number, group: number, message: Uint8Array, options?: MessageOptions): void;
  /**
   * Calls `onCall` of a node, which may be this one. If that rejects, so does this, with the code
   * `KHONSU_PEER_FAILED`. Any other rejection means that the node may or may not have got the request.
   *
   * @param timeoutMs how long to wait for the response. Default: 10,000.
   */
  call(node: number, channel: string, body: Uint8Array, timeoutMs?: number): Promise<Uint8Array>;
  /** Whether the link to a node is up. */
  isLinked(node: number): boolean;
  status(): readonly LinkStatus[];
  /**
   * Takes a changed secret, and ends the links that it does not admit. Only a transport on whose links both
   * nodes prove the secret may have this method.
   */
  renewSecret?(secret: ClusterSecret | undefined): void;
  /**
   * Takes renewed certificates. Only a transport that encrypts its links, and that verifies both nodes if
   * there is a `peerCa`, may have this method.
   */
  renewTls?(identity: TlsIdentity): void;
  /** Ends all links, and rejects the pending calls. It may be called twice, and before `listen`. */
  close(): void | Promise<void>;
}
