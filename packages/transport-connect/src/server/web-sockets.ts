/** Serves the WebSockets of `StreamRoutes` on the HTTP/1.1 server. */

import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { messageOf } from "@khonsu/core/errors";
import type { WebSocket, WebSocketServer } from "ws";
import { TransportError } from "../errors.ts";
import { PREFIX_BYTES } from "../grpc/message-reader.ts";
import { NO_HANDLERS, type StreamHandlers } from "../peers/peer-stream.ts";
import type { MessageStream, SocketHandler } from "./stream-routes.ts";

export interface Upgrades {
  /** Other requests with the header, such as `Upgrade: h2c` of `curl --http2`, must stay ordinary ones. */
  readonly isUpgrade: (request: IncomingMessage) => boolean;
  serve(request: IncomingMessage, socket: Duplex, head: Buffer): void;
}

export interface UpgradeOptions {
  readonly screen: (request: IncomingMessage) => TransportError | undefined;
  readonly messageBytesMax: number;
  readonly shutdownSignal: AbortSignal;
  readonly onFailure: (what: string, error: unknown) => void;
}

/** `write` reports a full stream once this many bytes are unsent. */
const BUFFERED_BYTES_MAX = 256 * 1024;
const STATUS: Readonly<Record<string, string>> = {
  KHONSU_UNAUTHENTICATED: "401 Unauthorized",
  KHONSU_PERMISSION_DENIED: "403 Forbidden",
};

export function webSocketUpgrades(
  routes: ReadonlyMap<string, SocketHandler>,
  options: UpgradeOptions,
): Upgrades {
  const { screen, messageBytesMax: maxPayload, shutdownSignal, onFailure } = options;
  let server: Promise<WebSocketServer> | undefined;
  const serve = async (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    const refused = screen(request);
    if (refused !== undefined) throw refused;
    const accept = routes.get(request.url!)!(request);
    // Most nodes never see a browser, so they need not load the library.
    server ??= import("ws").then(
      (ws) => new ws.WebSocketServer({ noServer: true, clientTracking: false, maxPayload }),
    );
    (await server).handleUpgrade(request, socket, head, (webSocket) => {
      if (shutdownSignal.aborted) webSocket.terminate();
      else accept(new SocketStream(webSocket, shutdownSignal));
    });
  };
  return {
    isUpgrade: (request) => routes.has(request.url ?? ""),
    serve(request, socket, head) {
      socket.on("error", () => socket.destroy());
      serve(request, socket, head).catch((error: unknown) => {
        const isRefusal = error instanceof TransportError;
        if (!isRefusal) onFailure(`the upgrade of ${request.url}`, error);
        const status = (isRefusal ? STATUS[error.code] : undefined) ?? "503 Service Unavailable";
        socket.end(`HTTP/1.1 ${status}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n`, () =>
          socket.destroy(),
        );
      });
    },
  };
}

class SocketStream implements MessageStream {
  handlers: StreamHandlers = NO_HANDLERS;
  readonly #socket: WebSocket;

  constructor(socket: WebSocket, shutdown: AbortSignal) {
    this.#socket = socket;
    const onShutdown = () => socket.terminate();
    shutdown.addEventListener("abort", onShutdown, { once: true });
    socket.on("message", (message: Buffer) => {
      try {
        this.handlers.onMessage(message);
      } catch (error) {
        this.#break(error);
      }
    });
    socket.on("error", (error) => this.#break(error));
    socket.on("close", () => {
      shutdown.removeEventListener("abort", onShutdown);
      this.#break("it was closed");
    });
  }

  write(message: Uint8Array): boolean {
    const socket = this.#socket;
    const hasRoom = socket.bufferedAmount + message.length < BUFFERED_BYTES_MAX;
    socket.send(message.subarray(PREFIX_BYTES), () => {
      if (!hasRoom) this.handlers.onDrain();
    });
    return hasRoom;
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  /** The client gets no reason here. It reconnects, and that request reports any persistent cause. */
  end(): void {
    this.#socket.terminate();
  }

  #break(cause: unknown): void {
    const message = `The WebSocket broke: ${messageOf(cause)}`;
    this.handlers.onEnd(new TransportError("KHONSU_PEER_UNREACHABLE", message, { cause }));
  }
}
