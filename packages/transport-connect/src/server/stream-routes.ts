/**
 * HTTP/2 streams that are served without Connect, on the same port and in the same protocol. Connect passes
 * each message through a dozen asynchronous iterators, which costs several times as much as handling it.
 * These routes are for the few streams that carry most messages. All other calls are services of Connect's
 * router.
 */
import type { IncomingMessage } from "node:http";
import type { Http2ServerRequest, Http2ServerResponse } from "node:http2";
import type { UnsentReplies } from "../flow/unsent-replies.ts";
import type { PeerStream } from "../peers/peer-stream.ts";
import type { ConnectionInfo } from "./connection-info.ts";

/** A call that is served without Connect. */
export interface StreamCall {
  readonly request: Http2ServerRequest;
  readonly response: Http2ServerResponse;
  readonly connection: ConnectionInfo;
  /** Aborted when the server stops. The stream must end then. */
  readonly signal: AbortSignal;
  /** Says that a peer has authenticated itself, so its connection may use a reserved slot. @internal */
  readonly onPeer?: () => void;
}

export type StreamHandler = (call: StreamCall) => void;

/** The server side of a stream of messages, over gRPC or a WebSocket. */
export interface MessageStream extends PeerStream {
  pause(): void;
  resume(): void;
}

/**
 * Checks the request for a WebSocket, and returns the function that serves it.
 *
 * @throws TransportError to reject the request
 * @internal
 */
export type SocketHandler = (request: IncomingMessage) => (stream: MessageStream) => void;

export class StreamRoutes {
  /**
   * The WebSockets by path. Only HTTP/1.1 has them.
   *
   * @internal
   */
  readonly sockets = new Map<string, SocketHandler>();
  /**
   * Counts what waits to be sent to the callers of all routes.
   *
   * @internal
   */
  readonly unsent: UnsentReplies;
  readonly #handlers = new Map<string, StreamHandler>();

  /** @internal */
  constructor(unsent: UnsentReplies) {
    this.unsent = unsent;
  }

  /**
   * Serves the calls of `path`, such as `/khonsu.peer.v1.PeerService/Link`, with `handler`. It has priority
   * over Connect's router.
   */
  handle(path: string, handler: StreamHandler): void {
    this.#handlers.set(path, handler);
  }

  get paths(): readonly string[] {
    return [...this.#handlers.keys(), ...this.sockets.keys()];
  }

  get(path: string): StreamHandler | undefined {
    return this.#handlers.get(path);
  }
}
