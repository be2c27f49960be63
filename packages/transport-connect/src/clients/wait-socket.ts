/**
 * Carries a page's long polls (CL-13). Without TLS a browser speaks HTTP/1.1, and all its tabs share six
 * connections to a node. If each tab held one with a long poll, none would be left for reads and commits.
 * WebSockets do not count towards that limit.
 */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import type { Runtime } from "@khonsu/core";
import {
  type Question,
  type Reply,
  SessionRequestSchema,
  SessionResponseSchema,
} from "../gen/khonsu/client/v1/client_pb.ts";
import { AUTHORIZATION_PROTOCOL, SOCKET_PATH, SOCKET_PROTOCOL } from "./protocol.ts";

export interface SocketOptions {
  readonly address: string;
  readonly authorization: () => string | undefined;
}

export interface SocketEvents {
  onReply(reply: Reply): void;
  /** The socket could not be opened. Its requests were not sent. */
  onRefused(): void;
  /** The socket has closed, which a node does when it is idle. The next request opens another. */
  onClosed(cause: unknown): void;
}

/** Browsers delay a handshake by up to five seconds after failed ones. */
const HANDSHAKE_MS = 7000;

export class WaitSocket {
  readonly #options: SocketOptions;
  readonly #runtime: Runtime;
  readonly #events: SocketEvents;
  #socket: WebSocket | undefined = undefined;
  /** The requests that wait for the handshake. Undefined once the socket is open. */
  #unsent: Question[] | undefined = undefined;
  #cancelTimer: () => void = () => {};

  constructor(options: SocketOptions, runtime: Runtime, events: SocketEvents) {
    this.#options = options;
    this.#runtime = runtime;
    this.#events = events;
  }

  send(request: Question): void {
    try {
      this.#socket ??= this.#open();
    } catch {
      // A content security policy may forbid the socket.
      this.#events.onRefused();
      return;
    }
    if (this.#unsent !== undefined) this.#unsent.push(request);
    else
      this.#socket.send(
        toBinary(SessionRequestSchema, create(SessionRequestSchema, { questions: [request] })),
      );
  }

  close(): void {
    const socket = this.#socket;
    if (socket === undefined) return;
    this.#socket = undefined;
    this.#cancelTimer();
    socket.onopen = socket.onmessage = socket.onclose = socket.onerror = null;
    socket.close();
  }

  #open(): WebSocket {
    const { address, authorization } = this.#options;
    const socket = new WebSocket(`ws://${address}${SOCKET_PATH}`, protocolsFor(authorization()));
    socket.binaryType = "arraybuffer";
    this.#unsent = [];
    this.#cancelTimer = this.#runtime.schedule(HANDSHAKE_MS, () => this.#end("the handshake timed out"));
    socket.onopen = () => {
      const unsent = this.#unsent!;
      this.#unsent = undefined;
      this.#cancelTimer();
      for (const request of unsent) this.send(request);
    };
    socket.onmessage = ({ data }) => this.#receive(data as ArrayBuffer);
    socket.onclose = socket.onerror = () => this.#end("the WebSocket was closed");
    return socket;
  }

  #receive(message: ArrayBuffer): void {
    try {
      const { replies } = fromBinary(SessionResponseSchema, new Uint8Array(message));
      for (const reply of replies) this.#events.onReply(reply);
    } catch (error) {
      this.#end(error);
    }
  }

  #end(cause: unknown): void {
    this.close();
    if (this.#unsent === undefined) this.#events.onClosed(cause);
    else this.#events.onRefused();
  }
}

function protocolsFor(authorization: string | undefined): string[] {
  if (authorization === undefined) return [SOCKET_PROTOCOL];
  return [SOCKET_PROTOCOL, AUTHORIZATION_PROTOCOL + new TextEncoder().encode(authorization).toHex()];
}
