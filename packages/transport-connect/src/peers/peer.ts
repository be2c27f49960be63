/**
 * Another node and the link to it. At most one link is in use, and either node may dial it. The node with the
 * lower number dials immediately. The other one waits for a moment and then dials too, because it may be the
 * only one that knows an address. If both have dialled, the link dialled by the lower-numbered node is kept
 * (WIRE-6).
 */
import { backoff, relationOf, type SeenStart } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import { TransportError } from "../errors.ts";
import type { TlsIdentity } from "../server/tls.ts";
import { type ClusterSecret, isAccepted } from "./cluster-secret.ts";
import { dial } from "./dial.ts";
import type { Agreed } from "./handshake.ts";
import { KnownAddresses } from "./known-addresses.ts";
import { Link } from "./link.ts";
import type { PeerIdentity, PeerLimits, SendOptions, StartMemory } from "./options.ts";
import { PeerOutbox } from "./outbox.ts";
import { type Dropped, type LinkState, type PeerEvent, type PeerStatus, TrafficCounter } from "./status.ts";

/** The services that a peer needs from its network. */
export interface PeerContext {
  readonly limits: PeerLimits;
  readonly runtime: Runtime;
  readonly tls: TlsIdentity | undefined;
  readonly secret: ClusterSecret | undefined;
  readonly memory: StartMemory | undefined;
  identity(): PeerIdentity;
  onMessage(from: number, group: number, body: Uint8Array): void;
  onCall(from: number, channel: string, body: Uint8Array): Promise<Uint8Array>;
  onEvent(event: PeerEvent): void;
}

/** After a link that lasted less than this, in milliseconds, the delays between attempts continue to grow. */
const SHORT_LIVED_MS = 1000;

export class Peer {
  readonly node: number;
  readonly #context: PeerContext;
  #addresses = new KnownAddresses([]);
  #state: LinkState = "unknown";
  #link: Link | undefined;
  /** Replaced links, which stay open until their pending requests complete. */
  readonly #yielding = new Set<Link>();
  /** Buffers messages for the next link while it is likely to come up soon. */
  #outbox: PeerOutbox | undefined;
  #attempt: AbortController | undefined;
  #cancelTimer: () => void = () => {};
  #failures = 0;
  #isClosed = false;
  /** The highest incarnation that the node has had. */
  #incarnation = 0;
  /** The last start of the node that this one has seen. */
  #start: SeenStart | undefined;
  #links = 0;
  #lastError: TransportError | undefined;
  readonly #sent = new TrafficCounter();
  readonly #received = new TrafficCounter();
  readonly #dropped: Dropped = { unreachable: 0, full: 0, tooLarge: 0 };

  constructor(node: number, context: PeerContext) {
    this.node = node;
    this.#context = context;
  }

  get isLinked(): boolean {
    return this.#link !== undefined;
  }

  /** Whether the node has no address and no link. */
  get isForgotten(): boolean {
    return this.#addresses.current === undefined && this.#link === undefined && this.#yielding.size === 0;
  }

  /**
   * Sets the node's candidate addresses, as `host:port`, the most likely one first. Without any, the node is
   * not dialled. An established link stays up.
   */
  setAddresses(addresses: readonly string[]): void {
    const known = new KnownAddresses(addresses);
    if (known.isSame(this.#addresses)) return;
    this.#addresses = known;
    this.#giveUp();
    this.#cancelTimer();
    if (this.#link === undefined) this.#begin();
  }

  send(group: number, body: Uint8Array, options: SendOptions): void {
    const outbox = this.#link?.outbox ?? this.#outbox;
    if (outbox === undefined) this.#dropped.unreachable++;
    else outbox.message(group, body, options);
  }

  call(channel: string, body: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    const outbox = this.#link?.outbox ?? this.#outbox;
    if (outbox !== undefined) return outbox.request(channel, body, timeoutMs);
    this.#dropped.unreachable++;
    return Promise.reject(this.#unreachable());
  }

  /**
   * Accepts a link that the other node has dialled. Either this link or the current one is replaced.
   *
   * @throws TransportError `KHONSU_PEER_STALE`, `KHONSU_TRANSPORT_CLOSED`
   */
  accept(remote: Agreed, id: string): Link {
    return this.#establish(remote, id, this.node);
  }

  /** The link with that handshake, if it is up. */
  linkOf(id: string): Link | undefined {
    return [this.#link, ...this.#yielding].find((link) => link?.id === id);
  }

  beat(): void {
    this.#link?.beat();
    for (const link of this.#yielding) {
      link.beat();
      if (link.isIdle && link.dialledBy !== this.node) link.end(this.#yielded());
    }
  }

  /** Ends the links whose handshake would fail with the current cluster secret. */
  endUnproven(): void {
    for (const link of [this.#link, ...this.#yielding]) {
      if (link !== undefined && !isAccepted(link.remote.secret, this.#context.secret))
        link.end(this.#unproven());
    }
  }

  #unproven(): TransportError {
    const message = `The cluster secret that node ${this.node} has proved is no longer accepted`;
    return new TransportError("KHONSU_PEER_UNAUTHENTICATED", message);
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer();
    this.#giveUp();
    const error = closed();
    for (const link of [this.#link, ...this.#yielding]) link?.end(error);
    this.#takeOutbox()?.end(error);
  }

  status(): PeerStatus {
    const link = this.#link;
    return {
      node: this.node,
      address: this.#addresses.current,
      state: this.#state,
      link: link && {
        incarnation: link.remote.incarnation,
        protocol: link.remote.protocol,
        dialledBy: link.dialledBy,
        roundTripMs: link.roundTripMs,
        asked: link.outbox.pending.size,
        serving: link.serving,
        knowsSecret: link.remote.secret !== undefined,
      },
      queuedBytes: (link?.outbox ?? this.#outbox)?.queuedBytes ?? 0,
      sent: this.#sent.view(),
      received: this.#received.view(),
      dropped: { ...this.#dropped },
      links: this.#links,
      lastError: this.#lastError && { code: this.#lastError.code, message: this.#lastError.message },
    };
  }

  /** Makes the first attempt at an address. */
  #begin(): void {
    if (this.#isClosed) return;
    if (this.#addresses.current === undefined) {
      this.#state = "unknown";
      this.#takeOutbox()?.end(this.#unreachable());
      return;
    }
    this.#outbox ??= this.#newOutbox();
    if (this.#context.identity().node < this.node) {
      this.#dial();
      return;
    }
    this.#state = "waiting";
    this.#cancelTimer = this.#context.runtime.schedule(this.#context.limits.dialDelayMs, () => this.#dial());
  }

  /**
   * Redials after a link broke, whichever number is lower, so that a lost node is noticed immediately. Does
   * nothing if that has just been done.
   */
  #redial(): void {
    if (this.#addresses.current === undefined || this.#failures > 0) {
      this.#dialLater();
      return;
    }
    this.#failures = 1;
    this.#state = "connecting";
    this.#outbox ??= this.#newOutbox();
    this.#dial();
  }

  #dial(): void {
    const address = this.#addresses.current;
    if (address === undefined || this.#isClosed) return;
    this.#giveUp();
    if (this.#state !== "down") this.#state = "connecting";
    const { limits, runtime, secret, tls } = this.#context;
    const attempt = new AbortController();
    this.#attempt = attempt;
    const cancelTimeout = runtime.schedule(limits.dialTimeoutMs, () => attempt.abort(this.#late(address)));
    const self = this.#context.identity();
    let isWelcome = false;
    const establish = (remote: Agreed, id: string) => {
      cancelTimeout();
      isWelcome = true;
      if (attempt.signal.aborted) throw closed();
      const link = this.#establish(remote, id, self.node);
      this.#attempt = undefined;
      return link;
    };
    dial({ address, node: this.node, self, limits, tls, secret, signal: attempt.signal, establish })
      .catch((error: TransportError) => {
        if (error.code === "KHONSU_PEER_STALE" && !isWelcome)
          this.#context.onEvent({ kind: "disowned", node: this.node, error });
        this.#onFailure(attempt, error);
      })
      .finally(cancelTimeout);
  }

  /** Aborts the attempt that is in progress. */
  #giveUp(): void {
    this.#attempt?.abort(closed());
    this.#attempt = undefined;
  }

  /**
   * Handles a failed attempt. Attempts that were aborted in favour of another link or address do not count.
   */
  #onFailure(attempt: AbortController, error: TransportError): void {
    if (this.#attempt !== attempt) return;
    this.#attempt = undefined;
    if (this.#isClosed || this.#link !== undefined) return;
    this.#lastError = error;
    this.#context.onEvent({ kind: "down", node: this.node, code: error.code, message: error.message });
    if (this.#addresses.fail()) this.#dial();
    else this.#dialLater();
  }

  #dialLater(): void {
    const { limits, runtime } = this.#context;
    this.#state = this.#addresses.current === undefined ? "unknown" : "down";
    this.#takeOutbox()?.end(this.#unreachable());
    if (this.#addresses.current === undefined) return;
    const pauseMs = backoff(runtime, this.#failures++, limits.backoffMinMs, limits.backoffMaxMs);
    this.#cancelTimer();
    this.#cancelTimer = runtime.schedule(pauseMs, () => this.#dial());
  }

  #establish(remote: Agreed, id: string, dialledBy: number): Link {
    if (this.#isClosed) throw closed();
    // The secret may have been replaced since the handshake began.
    if (!isAccepted(remote.secret, this.#context.secret)) throw this.#unproven();
    // WIRE-3. A node without an incarnation may have a wiped disk. It must be able to request a new one.
    if (remote.incarnation > 0 && remote.incarnation < this.#incarnation) {
      const message = `Node ${this.node} was here as incarnation ${this.#incarnation}, and now is ${remote.incarnation}`;
      throw new TransportError("KHONSU_PEER_STALE", message);
    }
    this.#checkStart(remote);
    this.#incarnation = Math.max(this.#incarnation, remote.incarnation);
    const { limits, runtime } = this.#context;
    const establishedAt = runtime.now();
    const link: Link = new Link({
      remote,
      dialledBy,
      id,
      // Buffered messages are sent over the first link that is up, whichever node has dialled it.
      outbox: this.#takeOutbox() ?? this.#newOutbox(),
      limits,
      runtime,
      received: this.#received,
      handlers: {
        onMessage: (group, body) => this.#onMessage(group, body),
        onCall: (channel, body) => this.#context.onCall(this.node, channel, body),
        onEnd: (error) => this.#onEnd(link, error, runtime.now() - establishedAt),
      },
    });
    this.#adopt(link);
    return link;
  }

  /**
   * WIRE-13. Rejects a node that runs on a copy of its disk.
   *
   * @throws TransportError `KHONSU_PEER_STALE`; `KHONSU_PEER_MISMATCH` while that is undetermined
   */
  #checkStart({ incarnation, starts }: Agreed): void {
    // A node without an incarnation has no replicas yet.
    if (starts === undefined || incarnation === 0) return;
    this.#start ??= this.#context.memory?.get(this.node);
    const seen = this.#start;
    const relation = relationOf(starts, incarnation, seen);
    if (relation === "same") return;
    const [count, mark] = [starts.count, starts.marks[0]!];
    if (relation === "stale") {
      if (seen!.refused?.mark !== mark) this.#remember({ ...seen!, refused: { count, mark } });
      // A node that has accepted a copy takes the original for one.
      const remedy = `If a copy has misled node ${this.#context.identity().node}, stop that node too`;
      throw stale(this.node, "is older than what other nodes have heard from it", remedy);
    }
    if (this.#link?.remote.starts !== undefined) {
      // After a restart, the link to the former process may appear to be up for a while.
      if (this.#link.isProvedAlive(mark)) throw stale(this.node, "is a copy, and the node itself runs");
      const message = `Node ${this.node} is already linked: checking whether it is still running`;
      throw new TransportError("KHONSU_PEER_MISMATCH", message);
    }
    this.#remember({ ...seen, incarnation, count, mark });
  }

  #remember(start: SeenStart): void {
    this.#start = start;
    this.#context.memory?.set(this.node, start);
  }

  /** Decides which link is used, and replaces the other. */
  #adopt(link: Link): void {
    const current = this.#link;
    const lower = Math.min(this.node, this.#context.identity().node);
    if (current !== undefined && current.dialledBy !== link.dialledBy && current.dialledBy === lower) {
      this.#yielding.add(link);
      return;
    }
    this.#link = link;
    this.#addresses.startRound();
    this.#state = "up";
    this.#links++;
    this.#cancelTimer();
    if (current?.dialledBy === link.dialledBy) current.end(this.#yielded());
    else if (current !== undefined) this.#yielding.add(current);
    const { dialledBy, remote } = link;
    const knowsSecret = remote.secret !== undefined;
    this.#context.onEvent({
      kind: "up",
      node: this.node,
      dialledBy,
      protocol: remote.protocol,
      knowsSecret,
    });
  }

  #onMessage(group: number, body: Uint8Array): void {
    try {
      this.#context.onMessage(this.node, group, body);
    } catch (error) {
      this.#context.onEvent({ kind: "handler-failed", node: this.node, error });
    }
  }

  #onEnd(link: Link, error: TransportError, livedMs: number): void {
    if (this.#yielding.delete(link) || this.#link !== link) return;
    this.#link = undefined;
    if (this.#isClosed) return;
    this.#lastError = error;
    this.#context.onEvent({ kind: "down", node: this.node, code: error.code, message: error.message });
    if (livedMs >= SHORT_LIVED_MS) this.#failures = 0;
    this.#redial();
  }

  #newOutbox(): PeerOutbox {
    const { limits, runtime } = this.#context;
    return new PeerOutbox({ node: this.node, limits, runtime, sent: this.#sent, dropped: this.#dropped });
  }

  #takeOutbox(): PeerOutbox | undefined {
    const outbox = this.#outbox;
    this.#outbox = undefined;
    return outbox;
  }

  #unreachable(): TransportError {
    const last = this.#lastError;
    const why = last === undefined ? "its address is not known" : last.message;
    const message = `There is no link to node ${this.node}: ${why}`;
    return new TransportError("KHONSU_PEER_UNREACHABLE", message, { cause: last });
  }

  #late(address: string): TransportError {
    const message = `Node ${this.node} at ${address} did not answer within ${this.#context.limits.dialTimeoutMs} ms`;
    return new TransportError("KHONSU_PEER_UNREACHABLE", message);
  }

  #yielded(): TransportError {
    return new TransportError(
      "KHONSU_PEER_UNREACHABLE",
      `The link to node ${this.node} was replaced by another`,
    );
  }
}

function closed(): TransportError {
  return new TransportError("KHONSU_TRANSPORT_CLOSED", "The network between the nodes is closed");
}

function stale(node: number, why: string, ...remedies: readonly string[]): TransportError {
  const what = `The data directory that node ${node} was started on ${why}`;
  const next =
    "Stop this process. Start the node on its own directory, or on an empty one to be admitted again. If this is the original, keep it and stop its copies first";
  return new TransportError("KHONSU_PEER_STALE", [what, next, ...remedies].join(". "));
}
