/**
 * CL-14: decides which connections a listener keeps. Who connects is known only from a request, so a
 * connection that finds the visitors' share taken waits without a slot until its first request.
 */
import type { Socket } from "node:net";
import type { Runtime } from "@khonsu/core";
import type { ServerLimits } from "./limits.ts";

/**
 * Who has sent a request. An operator may use the reserved connections. An undecided request, such as a
 * handshake, is served but earns its connection no slot.
 */
export type Rank = "operator" | "visitor" | "undecided";

/** The slots that visitors cannot take: a quarter, up to this many. */
const RESERVED_MAX = 128;

interface Waiting {
  readonly destroy: () => void;
  readonly cancelTimer: () => void;
  /** Whether operators had all slots when it arrived. */
  readonly isExcess: boolean;
}

export function nameOf(socket: Pick<Socket, "localAddress" | "remoteAddress" | "remotePort">): string {
  return `${socket.remoteAddress}:${socket.remotePort} ${socket.localAddress}`;
}

/** Connections are identified by `nameOf`. All collections have the oldest first. */
export class ConnectionSlots {
  readonly #limits: Pick<ServerLimits, "connectionsMax" | "headerTimeoutMs">;
  readonly #hasVisitors: boolean;
  readonly #runtime: Pick<Runtime, "schedule">;
  readonly #operators = new Set<string>();
  readonly #visitors = new Map<string, () => void>();
  readonly #waiting = new Map<string, Waiting>();

  /** @param hasVisitors false if every connection counts as an operator's */
  constructor(
    limits: Pick<ServerLimits, "connectionsMax" | "headerTimeoutMs">,
    hasVisitors: boolean,
    runtime: Pick<Runtime, "schedule">,
  ) {
    this.#limits = limits;
    this.#hasVisitors = hasVisitors;
    this.#runtime = runtime;
  }

  /** @param destroy ends the connection, if it has to make room */
  open(name: string, destroy: () => void): void {
    const { connectionsMax, headerTimeoutMs } = this.#limits;
    const isExcess = this.#operators.size >= connectionsMax;
    if (!isExcess && !this.#hasVisitors) this.#operators.add(name);
    else if (this.#hasRoomForVisitor()) this.#visitors.set(name, destroy);
    else {
      // Connections that say nothing must not keep a new one from being heard.
      if (this.#waiting.size >= connectionsMax) this.#evict(this.#waiting.keys().next().value!);
      const cancelTimer = this.#runtime.schedule(headerTimeoutMs, () => this.#evict(name));
      this.#waiting.set(name, { destroy, cancelTimer, isExcess });
    }
  }

  close(name: string): void {
    this.#waiting.get(name)?.cancelTimer();
    for (const connections of [this.#operators, this.#visitors, this.#waiting]) connections.delete(name);
  }

  /** Whether the connection is refused at any rank. */
  isExcess(name: string): boolean {
    return this.#waiting.get(name)?.isExcess === true;
  }

  /** Whether a request is served. Its connection gets the slot that the rank allows. */
  admits(name: string, rankOf: () => Rank): boolean {
    if (this.#operators.has(name)) return true;
    const waiting = this.#waiting.get(name);
    if (waiting === undefined ? !this.#visitors.has(name) : waiting.isExcess) return false;
    const rank = rankOf();
    if (rank === "operator") return this.#promote(name);
    if (waiting === undefined) return true;
    if (!this.#hasRoomForVisitor()) return rank === "undecided";
    this.close(name);
    this.#visitors.set(name, waiting.destroy);
    return true;
  }

  #promote(name: string): boolean {
    if (!this.#visitors.has(name) && this.#taken >= this.#limits.connectionsMax) {
      const [visitor] = this.#visitors.keys();
      if (visitor === undefined) return false;
      this.#evict(visitor);
    }
    this.close(name);
    this.#operators.add(name);
    return true;
  }

  get #taken(): number {
    return this.#operators.size + this.#visitors.size;
  }

  #hasRoomForVisitor(): boolean {
    const { connectionsMax } = this.#limits;
    return this.#taken < connectionsMax - Math.min(RESERVED_MAX, Math.ceil(connectionsMax / 4));
  }

  #evict(name: string): void {
    const destroy = this.#visitors.get(name) ?? this.#waiting.get(name)?.destroy;
    this.close(name);
    destroy?.();
  }
}
