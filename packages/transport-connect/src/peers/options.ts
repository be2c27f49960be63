/** The identity of a node as presented to its peers, and the limits of its links, with units and defaults. */
import type { SeenStart, Starts } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import type { TlsIdentity } from "../server/tls.ts";
import type { ClusterSecret } from "./cluster-secret.ts";
import type { PeerEvent } from "./status.ts";

export interface PeerIdentity {
  /** Empty while the node belongs to no cluster. It may then link with any cluster. */
  readonly clusterId: string;
  /** From 1 to 2 097 151. */
  readonly node: number;
  /** Counts the lost disks of the node. 0 while the node does not know it, as on an empty disk. */
  readonly incarnation: number;
  /**
   * The node's starts on its disk. Other nodes use them to recognize old copies of the disk. Default: copies
   * are not detected.
   */
  readonly starts?: Starts | undefined;
  /**
   * The protocol versions that the node supports. Default: all versions of this code. Upgrade tests override
   * it.
   */
  readonly speaks?: ProtocolRange | undefined;
}

/** The lowest and the highest version. */
export interface ProtocolRange {
  readonly min: number;
  readonly max: number;
}

export interface PeerLimits {
  /** The maximum size of a message, request or response, in bytes. Default 16 MiB. */
  readonly messageBytesMax: number;
  /** The size after which a batch accepts no further message, in bytes. Default 240 KiB. */
  readonly batchBytesMax: number;
  /**
   * The size of the queue for each of a node's two streams, in bytes. Further messages are dropped. Default
   * 32 MiB.
   */
  readonly queueBytesMax: number;
  /**
   * The maximum number of concurrent requests that this node serves for one peer. Further ones are rejected.
   * Default 4096.
   */
  readonly servedMax: number;
  /** The maximum number of pending requests to one node. Further ones are rejected. Default 16,384. */
  readonly callsMax: number;
  /** The response timeout if `ask` specifies none, in milliseconds. Default 10,000. */
  readonly callTimeoutMs: number;
  /** The time from dialling to the end of the handshake, in milliseconds. Default 2,000. */
  readonly dialTimeoutMs: number;
  /**
   * The maximum delay before redialling a node after the first failure, and the overall maximum, in
   * milliseconds. Defaults 50 and 2,000.
   */
  readonly backoffMinMs: number;
  readonly backoffMaxMs: number;
  /**
   * How long the node with the higher number waits to be dialled before it dials itself, in milliseconds.
   * Default 300.
   */
  readonly dialDelayMs: number;
  /** The heartbeat interval of a link, in milliseconds. Default 1,000. */
  readonly heartbeatMs: number;
  /** The link ends after this many heartbeats without a message from the other side. Default 4. */
  readonly silentHeartbeatsMax: number;
  /** The flow control windows of one stream and of the connection. Defaults 1 MiB and 8 MiB. */
  readonly streamWindowBytes: number;
  readonly connectionWindowBytes: number;
}

const KIB = 1024;
const MIB = 1024 * KIB;

export const DEFAULT_PEER_LIMITS: PeerLimits = Object.freeze({
  messageBytesMax: 16 * MIB,
  // A little less than a power of two, because the buffers below grow by doubling.
  batchBytesMax: 240 * KIB,
  queueBytesMax: 32 * MIB,
  servedMax: 4096,
  callsMax: 16_384,
  callTimeoutMs: 10_000,
  dialTimeoutMs: 2000,
  backoffMinMs: 50,
  backoffMaxMs: 2000,
  dialDelayMs: 300,
  heartbeatMs: 1000,
  silentHeartbeatsMax: 4,
  streamWindowBytes: MIB,
  connectionWindowBytes: 8 * MIB,
});

export interface SendOptions {
  /** Marks a large message, which may arrive after later ones. Default: false. */
  readonly bulk?: boolean;
  /**
   * The message is dropped while an earlier one with this key and group is still on its way. On a slow link,
   * the retries of a large message would otherwise queue up faster than they are sent.
   */
  readonly key?: string | undefined;
}

/** The information that a new node needs to join a cluster. */
export interface ClusterIntroduction {
  /** The human-readable name of the cluster. */
  readonly cluster: string;
  /** The active members, each with its address as `host:port`. */
  readonly members: readonly { readonly node: number; readonly address: string }[];
  /** A number that no node of the cluster has ever used. */
  readonly freeNumber: number;
  /**
   * Whether the node requires clients to authenticate with a token or a certificate. The new node should do
   * the same.
   */
  readonly asksClients: boolean;
  /** The node's token file, with a digest in place of each token. Releases before 0.6.0 do not send it. */
  readonly tokens?: string;
}

/** A node's persistent record of other nodes' starts. */
export interface StartMemory {
  get(node: number): SeenStart | undefined;
  set(node: number, start: SeenStart): void;
}

export interface PeerNetworkOptions {
  /** Called at each handshake, because a node may learn its cluster later. */
  readonly identity: () => PeerIdentity;
  /**
   * Receives a message for a group from an authenticated node. The bytes belong to the receiver, which must
   * not change them.
   */
  readonly onMessage: (from: number, group: number, message: Uint8Array) => void;
  /** Handles a request. If it rejects, the other node gets the `code` of the error. */
  readonly onCall: (from: number, channel: string, body: Uint8Array) => Promise<Uint8Array>;
  /**
   * The certificate of this node when it dials. With `peerCa`, nodes that dial this one need a
   * certificate signed by that CA, and the server must be configured with the same CA. Default: no TLS.
   */
  readonly tls?: TlsIdentity | undefined;
  /**
   * The cluster secret. Both nodes of a link prove that they know it. Default: none, so every program that
   * reaches the port is trusted as a node, unless `tls` has a peer CA.
   */
  readonly secret?: ClusterSecret | undefined;
  /**
   * The introduction that this node gives to a joining node that has no number yet. Default: none, so such
   * callers are rejected.
   *
   * @throws any error, whose message the caller gets
   */
  readonly introduce?: (() => ClusterIntroduction) | undefined;
  readonly limits?: Partial<PeerLimits>;
  /** Clock, timers and randomness. Default: those of the system. */
  readonly runtime?: Runtime;
  /** Persists the starts of other nodes across restarts of this one. Default: they are forgotten. */
  readonly memory?: StartMemory | undefined;
  /** Receives events for logging. Must not throw. */
  readonly onEvent?: (event: PeerEvent) => void;
}

/** The largest gRPC message between nodes: a batch that ends with a message of the maximum size. */
export function frameBytesMax({ batchBytesMax, messageBytesMax }: PeerLimits): number {
  return messageBytesMax + batchBytesMax + 1024;
}
