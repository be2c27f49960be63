/**
 * The HTTP/2 connections of a listener. Each is checked regularly: a connection without streams is closed,
 * and one with streams must answer a ping, because a client whose machine has failed never closes it. One
 * timer serves all connections. A timeout on the session itself would keep the session in memory after it
 * ends.
 */
import { constants, type Http2Session, type ServerHttp2Session } from "node:http2";
import { closeSession } from "./close-session.ts";
import type { ServerLimits } from "./limits.ts";

interface Watched {
  streams: number;
  /** Whether the connection had no stream at the last check. */
  wasIdle: boolean;
  isPinged: boolean;
}

const inUse = new WeakMap<Http2Session, () => boolean>();

/**
 * Keeps a connection without streams open as long as `isInUse` returns true and its client answers pings: for
 * services whose clients hold something that ends with the connection.
 */
export function keepOpenWhile(session: Http2Session, isInUse: () => boolean): void {
  inUse.set(session, isInUse);
}

export class Http2Sessions {
  readonly #limits: ServerLimits;
  readonly #sessions = new Map<ServerHttp2Session, Watched>();
  readonly #timer: NodeJS.Timeout;

  constructor(limits: ServerLimits) {
    this.#limits = limits;
    this.#timer = setInterval(() => this.#look(), limits.idleTimeoutMs).unref();
  }

  get size(): number {
    return this.#sessions.size;
  }

  add(session: ServerHttp2Session): void {
    if (session.destroyed) return;
    const watched: Watched = { streams: 0, wasIdle: false, isPinged: false };
    this.#sessions.set(session, watched);
    session.setLocalWindowSize(this.#limits.connectionWindowBytes);
    session.on("stream", (stream) => {
      watched.streams++;
      watched.wasIdle = false;
      stream.once("close", () => watched.streams--);
    });
    // The streams of the session report the error too.
    session.on("error", () => {});
    session.once("close", () => this.#sessions.delete(session));
  }

  /** Tells a client that there are too many connections. */
  refuse(session: ServerHttp2Session): void {
    session.on("error", () => {});
    closeSession(session, constants.NGHTTP2_ENHANCE_YOUR_CALM, Buffer.from("too many connections"));
  }

  /** Lets open streams finish, and accepts no new ones. */
  close(): void {
    clearInterval(this.#timer);
    for (const session of this.#sessions.keys()) closeSession(session);
  }

  #look(): void {
    for (const [session, watched] of this.#sessions) {
      if (watched.streams > 0 || inUse.get(session)?.() === true) this.#probeLiveness(session, watched);
      else if (watched.wasIdle) closeSession(session);
      else watched.wasIdle = true;
    }
  }

  #probeLiveness(session: ServerHttp2Session, watched: Watched): void {
    if (watched.isPinged || session.destroyed) return;
    watched.isPinged = true;
    const timer = setTimeout(() => session.destroy(), this.#limits.headerTimeoutMs);
    session.ping(() => {
      clearTimeout(timer);
      watched.isPinged = false;
    });
  }
}
