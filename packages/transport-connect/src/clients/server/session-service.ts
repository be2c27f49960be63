/**
 * `ClientService.Session`, as gRPC without Connect: a stream with one client's requests, the replies, and the
 * leaders of shards. A client without a valid token is rejected before its first message, and the token is
 * rechecked with every frame (CL-6). Browsers get the same stream as a WebSocket (CL-13).
 */
import type { IncomingHttpHeaders } from "node:http";
import { Code, ConnectError } from "@connectrpc/connect";
import type { HybridClock } from "@khonsu/cluster/internal";
import { WireWriter } from "@khonsu/cluster/wire";
import type { Runtime } from "@khonsu/core";
import { TransportError } from "../../errors.ts";
import { SendQueue } from "../../flow/send-queue.ts";
import type { Backlog, UnsentReplies } from "../../flow/unsent-replies.ts";
import { NodeFlushScheduler } from "../../grpc/flush-scheduler.ts";
import { prefixed } from "../../grpc/message-reader.ts";
import { ServerStream } from "../../grpc/server-stream.ts";
import { NO_HANDLERS } from "../../peers/peer-stream.ts";
import { connectionOf } from "../../server/connection-info.ts";
import type { MessageStream, StreamRoutes } from "../../server/stream-routes.ts";
import { AUTHORIZATION_PROTOCOL, FRAME_BYTES, SESSION_PATH, SOCKET_PATH } from "../protocol.ts";
import { encodeResponse, type ReplyItem, readRequest } from "../session-codec.ts";
import { toConnectError } from "./client-error.ts";
import { type StreamLimits, tooSlow } from "./client-service.ts";
import { admit, checkSocketOrigin, type GuardOptions } from "./guard.ts";
import { IdleTimer } from "./idle-timer.ts";
import type { LeaderHintFeed } from "./leader-hint-feed.ts";
import { type Admission, assertStillAdmitted, type Principal } from "./principal.ts";
import { type ClientAccount, type RequestDispatcher, unpooledReply } from "./request-dispatcher.ts";

export interface SessionServiceOptions {
  readonly dispatcher: RequestDispatcher;
  readonly clock: Pick<HybridClock, "milliseconds">;
  readonly runtime: Runtime;
  readonly guard: GuardOptions;
  readonly leaders: LeaderHintFeed;
  readonly limits: StreamLimits;
  readonly onFailure: (what: string, error: unknown) => void;
}

/** The maximum number of bytes by which a request frame may exceed the largest request. */
const FRAME_OVERHEAD_BYTES = 1024;
const CLOCK_BYTES = 16;
/** The buffer for replies is reused, unless it has grown larger than this. */
const SPARE_BYTES_MAX = 4 * FRAME_BYTES;

export function serveSessions(streams: StreamRoutes, options: SessionServiceOptions): void {
  const { guard, limits, onFailure } = options;
  const { unsent } = streams;
  const bytesMax = Math.max(limits.callBytesMax, FRAME_BYTES) + FRAME_OVERHEAD_BYTES;
  const toStatus = (error: TransportError) =>
    error.code === "KHONSU_PEER_TIMEOUT"
      ? new ConnectError(error.message, Code.DeadlineExceeded)
      : toConnectError(error, (inner) => onFailure("Session", inner));
  streams.handle(SESSION_PATH, (call) => {
    const stream = new ServerStream(call, bytesMax, toStatus);
    try {
      const { connection, request, response } = call;
      const admission = admit(guard, connection.isClient, request.headers.authorization);
      response.stream.once("close", guard.requests.lease());
      new Session(stream, admission, unsent.ofResponse(request, response), { ...options, unsent });
    } catch (error) {
      stream.end(error as TransportError);
    }
  });
  streams.sockets.set(SOCKET_PATH, (request) => {
    checkSocketOrigin(request.headers, guard.origins);
    const authorization = socketAuthorizationOf(request.headers);
    const admission = admit(guard, connectionOf(request).isClient, authorization);
    const leave = guard.requests.lease();
    request.socket.once("close", leave);
    return (stream) => new Session(stream, admission, unsent.ofSocket(request), { ...options, unsent });
  });
}

/** A page cannot set the headers of a WebSocket, so it sends `authorization` as a subprotocol. */
export function socketAuthorizationOf(headers: IncomingHttpHeaders): string | undefined {
  const protocols = headers["sec-websocket-protocol"] ?? "";
  const offered = protocols.split(",").map((protocol) => protocol.trim());
  const hex = offered.find((protocol) => protocol.startsWith(AUTHORIZATION_PROTOCOL));
  return hex && Buffer.from(hex.slice(AUTHORIZATION_PROTOCOL.length), "hex").toString();
}

interface SessionOptions extends SessionServiceOptions {
  readonly unsent: UnsentReplies;
}

class Session {
  readonly #options: SessionOptions;
  readonly #backlog: Backlog;
  readonly #stream: MessageStream;
  readonly #admission: Admission;
  /** The owner of the token when the last frame arrived. */
  #principal: Principal;
  readonly #account: ClientAccount;
  readonly #replies: SendQueue<ReplyItem>;
  readonly #idleTimer: IdleTimer;
  readonly #stopLeaderHints: () => void;
  #writer = new WireWriter(1024);
  #inProgress = 0;
  /** Whether the client has sent its last request and waits for replies. */
  #isClosing = false;
  #isPaused = false;
  #isEnded = false;

  constructor(stream: MessageStream, admission: Admission, backlog: Backlog, options: SessionOptions) {
    const { dispatcher, leaders, limits, runtime, unsent } = options;
    this.#backlog = backlog;
    this.#options = options;
    this.#stream = stream;
    this.#admission = admission;
    this.#principal = admission.principal;
    this.#account = dispatcher.openAccount(
      () => Math.min(limits.replyBytesMax - this.#replies.bytes, Math.max(unsent.room, FRAME_BYTES)),
      () => this.#principal,
    );
    this.#replies = new SendQueue({
      frameBytes: FRAME_BYTES,
      scheduler: new NodeFlushScheduler(),
      write: (items) => stream.write(this.#encode(items)),
      keep: unpooledReply,
      onSent: () => this.#onSent(),
    });
    backlog.include(() => this.#replies.bytes);
    this.#idleTimer = new IdleTimer(runtime, limits.silenceMs, () => {
      const message = `Cannot serve the client: it was silent for ${limits.silenceMs} ms`;
      this.#end(new TransportError("KHONSU_CLIENT_TOO_SLOW", message));
    });
    this.#idleTimer.begin();
    stream.handlers = {
      onMessage: (message) => this.#onFrame(message),
      onDrain: () => this.#replies.resume(),
      onEnd: (error) => this.#onEnd(error),
    };
    this.#stopLeaderHints = leaders.join((hints) =>
      this.#put({ kind: "leaders", leaders: hints }, CLOCK_BYTES),
    );
  }

  #onFrame(message: Uint8Array): void {
    const { clock, guard, limits } = this.#options;
    this.#principal = assertStillAdmitted(guard.authenticator, this.#admission);
    const requests = readRequest(message);
    // A frame without requests is a keepalive, and the reply to it is the node's clock.
    if (requests.length === 0) this.#put({ kind: "clock", milliseconds: clock.milliseconds() }, CLOCK_BYTES);
    this.#inProgress += requests.length;
    for (const request of requests) this.#account.serve(request, this.#onReply);
    if (this.#replies.bytes <= limits.replyBytesSoft) this.#idleTimer.begin();
    else if (!this.#isPaused && !this.#isEnded) {
      this.#isPaused = true;
      this.#idleTimer.pause();
      this.#stream.pause();
    }
  }

  readonly #onReply = (reply: ReplyItem, bytes: number, isLast: boolean): void => {
    if (isLast) this.#inProgress--;
    this.#put(reply, bytes);
  };

  #put(reply: ReplyItem, bytes: number): void {
    const { replyBytesMax } = this.#options.limits;
    this.#replies.put(reply, bytes);
    if (this.#replies.bytes > replyBytesMax) this.#end(tooSlow(replyBytesMax));
    this.#backlog.update();
  }

  #onSent(): void {
    this.#backlog.update();
    if (this.#isPaused && this.#replies.bytes <= this.#options.limits.replyBytesSoft) {
      this.#isPaused = false;
      this.#idleTimer.begin();
      this.#stream.resume();
    }
    if (this.#isClosing && this.#inProgress === 0 && this.#replies.isEmpty) this.#end(undefined);
  }

  #onEnd(error: TransportError | undefined): void {
    this.#isClosing = true;
    this.#idleTimer.pause();
    this.#stopLeaderHints();
    if (error !== undefined || (this.#inProgress === 0 && this.#replies.isEmpty)) this.#end(error);
  }

  #end(error: TransportError | undefined): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#idleTimer.stop();
    this.#stopLeaderHints();
    this.#replies.end();
    this.#account.leave();
    this.#stream.handlers = NO_HANDLERS;
    this.#stream.end(error);
  }

  #encode(items: readonly ReplyItem[]): Uint8Array {
    const message = prefixed(encodeResponse(items, this.#writer));
    if (this.#writer.capacity > SPARE_BYTES_MAX) this.#writer = new WireWriter(1024);
    return message;
  }
}
