/**
 * One port for all protocols. Without TLS, the first bytes of a connection distinguish HTTP/2 from HTTP/1.1,
 * because HTTP/2 begins with a fixed preface. With TLS, the handshake decides (ALPN).
 */
import { createServer as createHttp1Server, type Server as Http1Server } from "node:http";
import { createServer as createHttp2Server, type Http2Server } from "node:http2";
import { createServer as createTcpServer, type Socket, type Server as TcpServer } from "node:net";
import { createServer as createTlsServer, type TLSSocket, type Server as TlsServer } from "node:tls";
import { certifiedAs, certifier, keepChains } from "./certificate.ts";
import { closeSession, refuseIfClosing } from "./close-session.ts";
import { type NodeHandler, respondWithText } from "./connect-handler.ts";
import type { NodeRequest } from "./connection-info.ts";
import { type ConnectionSlots, nameOf, type Rank } from "./connection-slots.ts";
import { Http2Sessions } from "./http2-sessions.ts";
import type { ServerLimits } from "./limits.ts";
import { caCertificatesOf, secureContextOf, type TlsIdentity } from "./tls.ts";
import type { Upgrades } from "./web-sockets.ts";

const PREFACE = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "latin1");
/** The time before a silent TCP connection is probed, in milliseconds. */
const KEEP_ALIVE_MS = 30_000;

export interface ListenerOptions {
  readonly handler: NodeHandler;
  readonly upgrades: Upgrades;
  readonly limits: ServerLimits;
  readonly tls: TlsIdentity | undefined;
  readonly slots: ConnectionSlots;
  readonly rankOf: (request: NodeRequest) => Rank;
}

export class Listener {
  readonly server: TcpServer;
  readonly sessions: Http2Sessions;
  readonly #limits: ServerLimits;
  readonly #http1: Http1Server;
  readonly #http2: Http2Server;
  /** Undefined without TLS. */
  #tls: TlsServer | undefined;
  #certify: (socket: TLSSocket) => void = () => {};
  readonly #sockets = new Map<string, Socket>();
  /** The open connections whose certificate a CA has signed. */
  readonly #certified = new Set<TLSSocket>();
  readonly #slots: ConnectionSlots;
  readonly #rankOf: (request: NodeRequest) => Rank;

  constructor({ handler, limits, rankOf, slots, tls, upgrades }: ListenerOptions) {
    this.#slots = slots;
    this.#rankOf = rankOf;
    this.#limits = limits;
    this.sessions = new Http2Sessions(limits);
    this.#http1 = this.#makeHttp1(handler, upgrades);
    this.#http2 = this.#makeHttp2(handler);
    this.server = tls === undefined ? this.#makeCleartext() : this.#makeTls(tls);
    this.server.on("connection", (socket: Socket) => this.#track(socket));
  }

  get connections(): number {
    let open = 0;
    for (const socket of this.#sockets.values()) if (!socket.destroyed) open++;
    return open;
  }

  /**
   * Uses new certificates for future connections, and ends the open ones whose CA is no longer trusted, since
   * it may have leaked. Without TLS, it does nothing.
   */
  renew(identity: TlsIdentity): void {
    if (this.#tls === undefined) return;
    this.#tls.setSecureContext(secureContextOf(identity));
    this.#certify = certifier(identity);
    for (const socket of this.#certified) {
      const before = certifiedAs(socket);
      this.#certify(socket);
      const { isClient, isPeer } = certifiedAs(socket);
      if ((before.isClient && !isClient) || (before.isPeer && !isPeer)) socket.destroy();
    }
  }

  /** Accepts no new connections, and no new requests on open ones. */
  drain(): void {
    this.server.close();
    this.#http1.close();
    this.sessions.close();
  }

  /** Closes the HTTP/1.1 connections without a request. */
  closeIdle(): void {
    this.#http1.closeIdleConnections();
  }

  destroy(): void {
    for (const socket of this.#sockets.values()) socket.destroy();
  }

  #makeHttp1(handler: NodeHandler, upgrades: Upgrades): Http1Server {
    const { headerBytesMax, headerTimeoutMs } = this.#limits;
    const server = createHttp1Server(
      {
        maxHeaderSize: headerBytesMax,
        headersTimeout: headerTimeoutMs,
        connectionsCheckingInterval: 1000,
        shouldUpgradeCallback: upgrades.isUpgrade,
      },
      (request, response) => {
        if (this.#admits(request)) return handler(request, response);
        response.setHeader("connection", "close");
        respondWithText(response, 503, "too many connections");
      },
    );
    server.on("upgrade", (request, socket, head) => {
      if (this.#admits(request)) upgrades.serve(request, socket, head);
      else socket.destroy();
    });
    // The HTTP/1.1 server never listens itself. This event starts its timeouts for headers.
    server.emit("listening");
    return server;
  }

  #makeHttp2(handler: NodeHandler): Http2Server {
    const { connectionMemoryBytes, headerBytesMax, streamsPerConnectionMax, streamWindowBytes } =
      this.#limits;
    const server = createHttp2Server({
      maxSessionMemory: Math.ceil(connectionMemoryBytes / 1e6),
      settings: {
        initialWindowSize: streamWindowBytes,
        maxConcurrentStreams: streamsPerConnectionMax,
        maxHeaderListSize: headerBytesMax,
      },
    });
    server.on("session", (session) => {
      if (this.#slots.isExcess(nameOf(session.socket))) this.sessions.refuse(session);
      else this.sessions.add(session);
    });
    server.on("request", (request, response) => {
      const { session } = request.stream;
      if (refuseIfClosing(request.stream)) return;
      if (this.#admits(request)) return handler(request, response);
      respondWithText(response, 503, "too many connections");
      closeSession(session!);
    });
    server.on("sessionError", () => {});
    return server;
  }

  #makeCleartext(): TcpServer {
    // The server sends small frames without delay, as its clients do.
    const options = { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS };
    return createTcpServer(options, (socket) => this.#sniff(socket));
  }

  #makeTls(identity: TlsIdentity): TcpServer {
    this.#certify = certifier(identity);
    const server = createTlsServer({
      ...secureContextOf(identity),
      ALPNProtocols: ["h2", "http/1.1"],
      handshakeTimeout: this.#limits.headerTimeoutMs,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: KEEP_ALIVE_MS,
      // A certificate is optional here. Each route checks whether there is one, and which CA signed it.
      ...(caCertificatesOf(identity).length > 0 && { requestCert: true, rejectUnauthorized: false }),
    });
    this.#tls = server;
    if (caCertificatesOf(identity).length > 0) keepChains(server);
    server.on("secureConnection", (socket: TLSSocket) => {
      this.#certify(socket);
      if (socket.authorized) this.#certified.add(socket.once("close", () => this.#certified.delete(socket)));
      this.#serve(socket, socket.alpnProtocol === "h2");
    });
    server.on("tlsClientError", (_error, socket) => socket.destroy());
    return server;
  }

  /** A connection without a slot is rejected in its own protocol. */
  #admits(request: NodeRequest): boolean {
    return this.#slots.admits(nameOf(request.socket), () => this.#rankOf(request));
  }

  #track(socket: Socket): void {
    // With TLS, another object represents the connection later. Both have the same address.
    const name = nameOf(socket);
    // The other side has reset the earlier connection with these addresses, which may not have noticed yet.
    this.#sockets.get(name)?.destroy();
    this.#slots.close(name);
    this.#sockets.set(name, socket);
    this.#slots.open(name, () => socket.destroy());
    socket.once("close", () => {
      if (this.#sockets.get(name) !== socket) return;
      this.#sockets.delete(name);
      this.#slots.close(name);
    });
    socket.on("error", () => socket.destroy());
  }

  /** Reads the first bytes to detect the protocol, and passes them on. */
  #sniff(socket: Socket): void {
    const timer = setTimeout(() => socket.destroy(), this.#limits.headerTimeoutMs);
    socket.once("close", () => clearTimeout(timer));
    let seen = Buffer.alloc(0);
    const onReadable = () => {
      const chunk: Buffer | null = socket.read();
      if (chunk === null) return;
      seen = Buffer.concat([seen, chunk]);
      const length = Math.min(seen.length, PREFACE.length);
      const isPrefix = seen.subarray(0, length).equals(PREFACE.subarray(0, length));
      if (isPrefix && length < PREFACE.length) return;
      socket.off("readable", onReadable);
      clearTimeout(timer);
      socket.unshift(seen);
      this.#serve(socket, isPrefix);
    };
    socket.on("readable", onReadable);
  }

  #serve(socket: Socket, isHttp2: boolean): void {
    (isHttp2 ? this.#http2 : this.#http1).emit("connection", socket);
  }
}
