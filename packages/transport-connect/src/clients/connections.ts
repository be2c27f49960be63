/**
 * The links of a client. The main link carries every request that has no better route. It goes to the first
 * node that responds, and fails over when that node is lost. Additional links go to the leaders of the shards
 * in use. The client opens them in the background, at most one per node, and no request waits for them. The
 * client discovers the addresses of all members from the nodes, so one correct address is enough.
 */

import { ClusterError } from "@khonsu/cluster";
import type { ConnectionState } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { TransportError } from "../errors.ts";
import { isAddress } from "./addresses.ts";
import type { ClientLink, OpenLink } from "./client-link.ts";
import { isCoded } from "./failure.ts";
import { LeaderMap } from "./leader-map.ts";
import { ReconnectBackoff } from "./reconnect-backoff.ts";
import type { LeaderHints } from "./session-codec.ts";

export interface ConnectionsOptions {
  /** host:port, at least one. */
  readonly addresses: readonly string[];
  readonly open: OpenLink;
  readonly runtime: Runtime;
  /** The timeout of one attempt, in milliseconds. */
  readonly connectMs: number;
}

/** Errors that another address would also return. */
const FATAL: ReadonlySet<string> = new Set([
  "KHONSU_UNAUTHENTICATED",
  "KHONSU_PERMISSION_DENIED",
  "KHONSU_PROTOCOL_VERSION",
  "KHONSU_TLS_INVALID",
]);

/** How long pending requests on an abandoned link may still get a response, in milliseconds. */
const RETIRED_MS = 30_000;
/** How long a node may take to respond before it counts as missing, in milliseconds. */
const MISSING_MS = 1000;
/** How long the client avoids a node that failed, in milliseconds. It grows with each failure. */
const AVOID_MIN_MS = 1000;
const AVOID_MAX_MS = 60_000;

interface Avoided {
  readonly until: number;
  readonly failures: number;
}

export class Connections implements ConnectionState {
  /** False from the time when all addresses have failed until a node responds. */
  isConnected = true;
  readonly #listeners = new Set<() => void>();
  readonly #options: ConnectionsOptions;
  readonly #addresses: string[];
  #next = 0;
  /** The main link, which is also in `#byNode`. */
  #current: ClientLink | undefined;
  #connecting: Promise<ClientLink> | undefined;
  /** Why no address could be reached the last time that all were tried. */
  #problems = "";
  #lastError: unknown;
  readonly #backoff: ReconnectBackoff;
  readonly #byNode = new Map<number, ClientLink>();
  readonly #leaders = new LeaderMap();
  readonly #dialling = new Set<number>();
  readonly #avoided = new Map<number, Avoided>();
  /** The cluster of the first node that responded. */
  #clusterId: string | undefined;
  #closed: TransportError | undefined;
  readonly #abort = new AbortController();
  /** All links, including abandoned ones with pending requests. */
  readonly #links = new Set<ClientLink>();

  constructor(options: ConnectionsOptions) {
    this.#options = options;
    this.#addresses = [...new Set(options.addresses)];
    this.#backoff = new ReconnectBackoff(options.runtime);
  }

  /** The address of the main link. */
  get address(): string | undefined {
    return this.#current?.address;
  }

  /** All addresses that the client knows. */
  get addresses(): readonly string[] {
    return this.#addresses;
  }

  /** The nodes that the client has a link to. */
  get nodes(): readonly number[] {
    return [...this.#byNode.keys()];
  }

  watch(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #setConnected(isConnected: boolean): void {
    if (isConnected === this.isConnected || this.#closed !== undefined) return;
    this.isConnected = isConnected;
    for (const listener of this.#listeners) listener();
  }

  /** Processes a node's report of the shard leaders. */
  onLeaders(hints: LeaderHints): void {
    this.#leaders.take(hints);
    this.#learn(hints.members.map(({ address }) => address));
  }

  /**
   * The link to the leader of a shard if it is known, otherwise any other. A better link is opened in the
   * background.
   *
   * @returns undefined if there is no link at all
   */
  linkTo(shard: number): ClientLink | undefined {
    const node = this.#leaders.leaderOf(shard);
    if (node === undefined) return this.#current;
    const link = this.#byNode.get(node);
    if (link === undefined && this.#current !== undefined) this.#dial(node);
    return link ?? this.#current;
  }

  /**
   * The main link, which is opened if necessary, trying until `deadline` by the runtime's clock.
   *
   * @throws ClusterError `KHONSU_UNAVAILABLE` if no node can be reached in time, `KHONSU_STORE_CLOSED`
   * @throws the error of a node if another attempt cannot help
   */
  async link(deadline: number): Promise<ClientLink> {
    for (;;) {
      if (this.#closed !== undefined) throw closedError(this.#closed);
      if (this.#current !== undefined) return this.#current;
      if (this.#backoff.isDue) {
        this.#connecting ??= this.#connect().finally(() => {
          this.#connecting = undefined;
        });
        try {
          return await this.#connecting;
        } catch (error) {
          if (isFatal(error)) throw error;
        }
      }
      if (this.#options.runtime.now() >= deadline) {
        const message = `No node can be reached: ${this.#problems}`;
        throw new ClusterError("KHONSU_UNAVAILABLE", message, { retryable: true, cause: this.#lastError });
      }
      await this.#backoff.wait(deadline);
    }
  }

  /** The addresses at which no node currently responds. Takes no longer than `MISSING_MS`. */
  async missing(): Promise<readonly string[]> {
    const linked = new Set([...this.#byNode.values()].map(({ address }) => address));
    const others = this.#addresses.filter((address) => !linked.has(address));
    const tried = others.map(async (address) => this.#adopt(await this.#attempt(address, MISSING_MS)));
    const results = await Promise.allSettled(tried);
    return others.filter((_, index) => results[index]!.status === "rejected");
  }

  /** Stops using a link. Its pending requests may still get a response. */
  leave(link: ClientLink): void {
    const { node } = link.description;
    if (this.#byNode.get(node) !== link) return;
    this.#drop(link);
    this.#avoid(node, 0);
    const reason = new TransportError(
      "KHONSU_PEER_UNREACHABLE",
      `The client has switched from ${link.address} to another node`,
    );
    link.retire(reason);
    const cancel = this.#options.runtime.schedule(RETIRED_MS, () => link.close(reason));
    void link.broken.then(cancel);
  }

  close(reason: TransportError): void {
    if (this.#closed !== undefined) return;
    this.#closed = reason;
    this.#abort.abort(reason);
    this.#backoff.reset();
    for (const link of this.#links) link.close(reason);
  }

  /** Opens a link to a node, unless an attempt is in progress or has failed recently. */
  #dial(node: number): void {
    const address = this.#leaders.addressOf(node);
    const isAvoided = (this.#avoided.get(node)?.until ?? 0) > this.#options.runtime.now();
    if (address === undefined || isAvoided || this.#dialling.has(node)) return;
    this.#dialling.add(node);
    const failed = () => this.#avoid(node, (this.#avoided.get(node)?.failures ?? 0) + 1);
    this.#attempt(address)
      .then((link) => this.#adopt(link))
      // Several nodes may share the address, so it may have led to a different node.
      .then((link) => (link.description.node === node ? this.#avoided.delete(node) : failed()), failed)
      .finally(() => this.#dialling.delete(node));
  }

  #avoid(node: number, failures: number): void {
    const forMs = Math.min(AVOID_MAX_MS, AVOID_MIN_MS * 2 ** Math.max(0, failures - 1));
    this.#avoided.set(node, { until: this.#options.runtime.now() + forMs, failures });
  }

  /** Tries each address once, beginning after the last one used. */
  async #connect(): Promise<ClientLink> {
    const startedAt = this.#options.runtime.now();
    let last: unknown;
    const problems = new Set<string>();
    for (let tries = this.#addresses.length; tries > 0; tries--) {
      const address = this.#addresses[this.#next++ % this.#addresses.length]!;
      try {
        return this.#adopt(await this.#attempt(address));
      } catch (error) {
        last = error;
        problems.add(messageOf(error));
        if (this.#closed !== undefined) break;
      }
    }
    this.#problems = [...problems].join("; ");
    this.#lastError = last;
    const isOutage = this.#current === undefined && this.#closed === undefined && !isFatal(last);
    if (isOutage) this.#backoff.onFailure(startedAt);
    this.#setConnected(this.#current !== undefined);
    throw last;
  }

  async #attempt(address: string, connectMs = this.#options.connectMs): Promise<ClientLink> {
    const { open, runtime } = this.#options;
    const attempt = new AbortController();
    const late = new TransportError(
      "KHONSU_PEER_TIMEOUT",
      `${address} did not answer within ${connectMs} ms`,
    );
    const cancel = runtime.schedule(connectMs, () => attempt.abort(late));
    try {
      return await open(address, AbortSignal.any([attempt.signal, this.#abort.signal]));
    } catch (error) {
      throw attempt.signal.aborted ? late : error;
    } finally {
      cancel();
    }
  }

  /** Adds a new link. If one to the same node already exists, that one is used. */
  #adopt(link: ClientLink): ClientLink {
    const { clusterId, addresses, node } = link.description;
    const wrong = this.#clusterId !== undefined && clusterId !== this.#clusterId;
    if (wrong || this.#closed !== undefined) {
      const message = `${link.address} belongs to cluster ${clusterId}, not to ${this.#clusterId}`;
      const error = this.#closed ?? new TransportError("KHONSU_CLUSTER_MISMATCH", message);
      link.close(error);
      throw error;
    }
    const same = this.#byNode.get(node);
    if (same !== undefined) {
      link.close(new TransportError("KHONSU_TRANSPORT_CLOSED", `There is a link to node ${node}`));
      return same;
    }
    this.#clusterId = clusterId;
    this.#learn(addresses);
    this.#byNode.set(node, link);
    this.#current ??= link;
    this.#links.add(link);
    this.#backoff.reset();
    this.#setConnected(true);
    void link.broken.then(() => {
      this.#links.delete(link);
      this.#drop(link);
    });
    return link;
  }

  /** Removes a link. Another one becomes the main link if necessary. */
  #drop(link: ClientLink): void {
    const { node } = link.description;
    if (this.#byNode.get(node) === link) this.#byNode.delete(node);
    if (this.#current === link) [this.#current] = this.#byNode.values();
  }

  #learn(addresses: readonly string[]): void {
    for (const address of addresses) {
      if (isAddress(address) && !this.#addresses.includes(address)) this.#addresses.push(address);
    }
  }
}

function isFatal(error: unknown): boolean {
  return isCoded(error) && FATAL.has(error.code);
}

function closedError(cause: TransportError): ClusterError {
  return new ClusterError("KHONSU_STORE_CLOSED", "The client was closed", { cause });
}
