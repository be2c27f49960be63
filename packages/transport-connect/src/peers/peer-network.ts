/**
 * The links of a node to all others. They carry messages for groups, which may be lost, and requests with
 * responses. The network does not read their content. `docs/internals/spec/wire.md` numbers the invariants.
 */

import { untilBeat } from "@khonsu/cluster/internal";
import { type Runtime, systemRuntime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { TransportError } from "../errors.ts";
import type { Hello } from "../gen/khonsu/peer/v1/peer_pb.ts";
import { resolveLimits } from "../server/limits.ts";
import type { StreamRoutes } from "../server/stream-routes.ts";
import { assertUsable, type TlsIdentity } from "../server/tls.ts";
import { type ClusterSecret, checkSecret } from "./cluster-secret.ts";
import { checkHello } from "./handshake.ts";
import type { Link } from "./link.ts";
import {
  DEFAULT_PEER_LIMITS,
  type PeerLimits,
  type PeerNetworkOptions,
  type SendOptions,
} from "./options.ts";
import { Peer, type PeerContext } from "./peer.ts";
import { type PeerServiceOptions, servePeers } from "./peer-service.ts";
import type { PeerStatus } from "./status.ts";

/** The most links to nodes that are not configured. It limits what a faulty caller can create. */
const UNCONFIGURED_PEERS_MAX = 64;

/**
 * A certificate or the secret proves that a peer belongs to the cluster, not that it has a particular node
 * number. The owner of a network has to:
 *
 * 1. register `routes` with the server, give both the same TLS identity, and call `setPeers`;
 * 2. close the network before the server;
 * 3. leave bytes unchanged once they are sent or received, and copy the received ones that it keeps, since
 *    they are views of a larger batch;
 * 4. give a node that has lost its disk a higher incarnation.
 */
export class PeerNetwork {
  /** For the server of the node: `startServer({ routes: network.routes })`. */
  readonly routes: (router: unknown, streams: StreamRoutes) => void;
  readonly #options: PeerNetworkOptions;
  /** The number of this node. The rest of its identity changes, and costs more to find. */
  readonly #self: number;
  readonly #limits: PeerLimits;
  readonly #runtime: Runtime;
  readonly #context: PeerContext & { tls: TlsIdentity | undefined; secret: ClusterSecret | undefined };
  readonly #peers = new Map<number, Peer>();
  #addresses: ReadonlyMap<number, string | readonly string[]> = new Map();
  #cancelBeat: () => void = () => {};
  #isClosed = false;

  /** @throws TransportError `KHONSU_INVALID_OPTION`, `KHONSU_TLS_INVALID` */
  constructor(options: PeerNetworkOptions) {
    const { identity, onCall, onEvent = () => {}, onMessage, runtime = systemRuntime, secret, tls } = options;
    if (tls !== undefined) assertUsable(tls);
    checkSecret(secret);
    this.#options = options;
    this.#self = identity().node;
    this.#runtime = runtime;
    this.#limits = resolveLimits(DEFAULT_PEER_LIMITS, options.limits);
    const limits = this.#limits;
    const { memory } = options;
    const context = {
      ...{ limits, runtime, tls, secret, memory, identity, onMessage, onEvent },
      onCall: responding(onCall),
    };
    this.#context = context;
    const service: PeerServiceOptions = {
      limits,
      runtime,
      needsCertificate: tls?.peerCa !== undefined,
      get secret() {
        return context.secret;
      },
      introduce: options.introduce,
      identity,
      accept: (hello, proved) => this.#accept(hello, proved),
      linkOf: (id) => this.#linkOf(id),
      onRefused: (remote, { code, message }) => onEvent({ kind: "refused", remote, code, message }),
    };
    this.routes = (_router, streams) => servePeers(streams, service);
    this.#scheduleBeat();
  }

  /**
   * Sets the other nodes and their addresses, as `host:port`. A node with several addresses is dialled at
   * each of them in turn. This node is skipped. Links to removed nodes stay open until they end.
   */
  setPeers(addresses: ReadonlyMap<number, string | readonly string[]>): void {
    if (this.#isClosed) return;
    this.#addresses = new Map([...addresses].filter(([node]) => node !== this.#self));
    for (const [node, peer] of this.#peers) if (!this.#addresses.has(node)) peer.setAddresses([]);
    for (const [node, address] of this.#addresses) this.#peer(node).setAddresses([address].flat());
  }

  /**
   * Uses renewed certificates for links that are dialled from now on. Established links stay up.
   *
   * @throws TransportError `KHONSU_TLS_INVALID`, in which case the previous certificates stay in use
   */
  renewTls(identity: TlsIdentity): void {
    assertUsable(identity);
    this.#context.tls = identity;
  }

  /**
   * Switches to a different cluster secret. Links to nodes that have proved none of its values are closed,
   * and are re-established immediately with nodes that know it.
   *
   * @throws TransportError `KHONSU_INVALID_OPTION`, in which case the previous secret stays in use
   */
  renewSecret(secret: ClusterSecret | undefined): void {
    checkSecret(secret);
    this.#context.secret = secret;
    for (const peer of this.#peers.values()) peer.endUnproven();
  }

  /**
   * Sends a message. It is dropped if there is no link or its queue is full. A message to this node itself is
   * also delivered asynchronously. The bytes are copied before the call returns.
   *
   * @param group a safe integer of 0 or more
   * @throws RangeError if `group` is out of range
   */
  send(node: number, group: number, message: Uint8Array, options: SendOptions = {}): void {
    if (!Number.isSafeInteger(group) || group < 0) throw new RangeError(`There is no group ${group}`);
    if (this.#isClosed) return;
    if (node === this.#self) {
      const copy = new Uint8Array(message);
      setImmediate(() => !this.#isClosed && this.#options.onMessage(node, group, copy));
    } else this.#peers.get(node)?.send(group, message, options);
  }

  /**
   * Sends a request to a node. A request to this node itself bypasses the network.
   *
   * @param timeoutMs Default: `callTimeoutMs` of the limits
   * @throws TransportError `KHONSU_PEER_UNREACHABLE`, `KHONSU_PEER_TIMEOUT`: the node may have executed the
   * request
   * @throws TransportError `KHONSU_PEER_FAILED`, `KHONSU_OVERLOADED`, `KHONSU_FRAME_TOO_LARGE`,
   *   `KHONSU_TRANSPORT_CLOSED`
   */
  call(
    node: number,
    channel: string,
    body: Uint8Array,
    timeoutMs = this.#limits.callTimeoutMs,
  ): Promise<Uint8Array> {
    if (this.#isClosed) return Promise.reject(closed());
    if (node === this.#self) return this.#context.onCall(node, channel, body).catch(failed);
    const peer = this.#peers.get(node);
    if (peer !== undefined) return peer.call(channel, body, timeoutMs);
    const message = `There is no link to node ${node}: the node is unknown`;
    return Promise.reject(new TransportError("KHONSU_PEER_UNREACHABLE", message));
  }

  /** Whether a link to the node is up. @internal */
  isLinked(node: number): boolean {
    return this.#peers.get(node)?.isLinked === true;
  }

  /** The links to all known nodes, by number. */
  status(): PeerStatus[] {
    return [...this.#peers.values()].sort((a, b) => a.node - b.node).map((peer) => peer.status());
  }

  /** Ends all links and rejects pending requests. The caller stops the server afterwards. */
  close(): void {
    this.#isClosed = true;
    this.#cancelBeat();
    for (const peer of this.#peers.values()) peer.close();
  }

  #accept(hello: Hello, secret: string | undefined): Link {
    if (this.#isClosed) throw closed();
    const remote = { ...checkHello(hello, this.#options.identity()), secret };
    if (!this.#peers.has(remote.node) && this.#peers.size - this.#addresses.size >= UNCONFIGURED_PEERS_MAX) {
      throw new TransportError(
        "KHONSU_OVERLOADED",
        `${UNCONFIGURED_PEERS_MAX} nodes that are not configured are linked already`,
      );
    }
    return this.#peer(remote.node).accept(remote, Buffer.from(hello.link).toString("hex"));
  }

  #peer(node: number): Peer {
    return this.#peers.getOrInsertComputed(node, () => new Peer(node, this.#context));
  }

  #linkOf(id: string): Link | undefined {
    for (const peer of this.#peers.values()) {
      const link = peer.linkOf(id);
      if (link !== undefined) return link;
    }
    return undefined;
  }

  #scheduleBeat(): void {
    this.#cancelBeat = this.#runtime.schedule(untilBeat(this.#runtime, this.#limits.heartbeatMs), () => {
      for (const [node, peer] of this.#peers) {
        peer.beat();
        if (peer.isForgotten) this.#peers.delete(node);
      }
      if (!this.#isClosed) this.#scheduleBeat();
    });
  }
}

/** Turns an error that a handler throws into a rejection. */
function responding(onCall: PeerNetworkOptions["onCall"]): PeerNetworkOptions["onCall"] {
  return async (from, channel, body) => onCall(from, channel, body);
}

function closed(): TransportError {
  return new TransportError("KHONSU_TRANSPORT_CLOSED", "The network between the nodes is closed");
}

/** Rejects a request to this node itself in the same way as one to another node. */
function failed(cause: unknown): never {
  throw new TransportError("KHONSU_PEER_FAILED", `This node failed: ${messageOf(cause)}`, { cause });
}
