/**
 * Serves Connect's handlers on Node's HTTP servers. It replaces `connectNodeAdapter`, which prints failed
 * requests to the console.
 */
import { ServerResponse } from "node:http";
import { Http2ServerRequest, Http2ServerResponse } from "node:http2";
import { pipeline } from "node:stream/promises";
import {
  Code,
  ConnectError,
  type ConnectRouter,
  createConnectRouter,
  createContextValues,
} from "@connectrpc/connect";
import type { UniversalServerResponse } from "@connectrpc/connect/protocol";
import {
  compressionBrotli,
  compressionGzip,
  universalRequestFromNodeRequest,
  universalResponseToNodeResponse,
} from "@connectrpc/connect-node";
import { refusal, toConnectError } from "../clients/server/client-error.ts";
import type { TransportError } from "../errors.ts";
import type { Backlog, UnsentReplies } from "../flow/unsent-replies.ts";
import { connectionKey, connectionOf, type NodeRequest } from "./connection-info.ts";
import { bodyUntil, timeoutOf } from "./deadline.ts";
import { messageBytesKey } from "./limits.ts";
import { normalizeContentType } from "./media-type.ts";
import { StreamRoutes } from "./stream-routes.ts";
import { type Upgrades, webSocketUpgrades } from "./web-sockets.ts";

export type NodeResponse = ServerResponse | Http2ServerResponse;
export type NodeHandler = (request: NodeRequest, response: NodeResponse) => void;

export interface ConnectHandlerOptions {
  readonly routes: (router: ConnectRouter, streams: StreamRoutes) => void;
  /** Serves requests that are not RPCs. Returns whether it has handled the request. */
  readonly http: (request: NodeRequest, response: NodeResponse) => boolean;
  /** Returns an error for a request that no route may see. */
  readonly screen: (request: NodeRequest) => TransportError | undefined;
  readonly messageBytesMax: number;
  readonly unsent: UnsentReplies;
  /** Aborted when the server stops, together with the signals of all handlers. */
  readonly shutdownSignal: AbortSignal;
  /** Receives each request with which a peer has authenticated itself. */
  readonly onPeer?: (request: NodeRequest) => void;
  /** Receives requests whose response could not be written. */
  readonly onFailure: (what: string, error: unknown) => void;
}

/**
 * No response is large enough to be compressed. Most clients accept gzip, and it made a large read take five
 * times as long.
 */
const NEVER = 0xffff_ffff;

/** How long a client may continue to send a request whose response has already been sent, in milliseconds. */
const LINGER_MS = 2000;

type Handle = ConnectRouter["handlers"][number];

export interface ConnectHandler {
  readonly handle: NodeHandler;
  readonly upgrades: Upgrades;
  /** The paths of all calls and streams. */
  readonly paths: readonly string[];
}

const backlogs = new WeakMap<NodeResponse, Backlog>();

/** The backlog of a response that `http` writes; undefined if another server has made the response. */
export function backlogOf(response: NodeResponse): Backlog | undefined {
  return backlogs.get(response);
}

export function connectHandler(options: ConnectHandlerOptions): ConnectHandler {
  const { messageBytesMax, shutdownSignal } = options;
  const router = createConnectRouter({
    acceptCompression: [compressionGzip, compressionBrotli],
    compressMinBytes: NEVER,
    // A misspelt field would be ignored silently, and any condition in it too.
    jsonOptions: { ignoreUnknownFields: false },
    readMaxBytes: messageBytesMax,
    // There is no `writeMaxBytes`: Connect checks it after the handler, which may have committed by then.
    shutdownSignal,
  });
  const streams = new StreamRoutes(options.unsent);
  options.routes(router, streams);
  const handlers = new Map(router.handlers.map((handler) => [handler.requestPath, handler]));

  const handle: NodeHandler = (request, response) => {
    const path = request.url?.split("?", 1)[0] ?? "";
    const handler = handlers.get(path);
    try {
      normalizeContentType(request);
      const refused = options.screen(request);
      if (refused !== undefined) return refuse(request, response, refused);
      if (serveStream(streams, path, request, response, options)) return;
      if (handler !== undefined) return call(handler, request, response, options);
      backlogs.set(response, options.unsent.ofResponse(request, response));
      if (!options.http(request, response)) respondWithText(response, 404, "not found");
    } catch (error) {
      // The request is invalid, or a route threw an error.
      options.onFailure(`${request.method} ${request.url}`, error);
      respondWithText(
        response,
        handler === undefined ? 500 : 400,
        handler === undefined ? "failed" : "bad request",
      );
    }
  };
  const upgrades = webSocketUpgrades(streams.sockets, options);
  return { handle, upgrades, paths: [...new Set([...handlers.keys(), ...streams.paths])] };
}

/** Responds in the protocol of the request, without reading its body. */
function refuse(request: NodeRequest, response: NodeResponse, error: TransportError): void {
  const status = toConnectError(error, () => {});
  const { origin } = request.headers;
  // The page may learn that it needs a token. If it could not read that, it would blame its origin.
  if (error.code === "KHONSU_UNAUTHENTICATED" && origin !== undefined) {
    response.setHeader("access-control-allow-origin", origin);
    response.setHeader("vary", "origin");
  }
  request.resume();
  respond(request, response, refusal(status, request.headers["content-type"] ?? null)).catch(() =>
    response.destroy(),
  );
}

/** @returns whether the request is a gRPC call that is served without Connect */
function serveStream(
  streams: StreamRoutes,
  path: string,
  request: NodeRequest,
  response: NodeResponse,
  { onPeer, shutdownSignal: signal }: ConnectHandlerOptions,
): boolean {
  const handler = streams.get(path);
  if (handler === undefined || !(request instanceof Http2ServerRequest)) return false;
  if (!(response instanceof Http2ServerResponse) || !isGrpc(request.headers["content-type"])) return false;
  handler({ request, response, connection: connectionOf(request), signal, onPeer: () => onPeer?.(request) });
  return true;
}

function isGrpc(type: string | undefined): boolean {
  return type === "application/grpc" || type === "application/grpc+proto";
}

function call(
  handler: Handle,
  request: NodeRequest,
  response: NodeResponse,
  options: ConnectHandlerOptions,
): void {
  const values = createContextValues()
    .set(connectionKey, connectionOf(request))
    .set(messageBytesKey, options.messageBytesMax);
  const universal = universalRequestFromNodeRequest(request, response, undefined, values);
  const body = bodyUntil(universal.body as AsyncIterable<Uint8Array>, timeoutOf(request));
  handler({ ...universal, body })
    .then((result) => {
      // nginx would hold back a message until the stream ends.
      if (handler.method.methodKind !== "unary") result.header?.set("x-accel-buffering", "no");
      if (result.body === undefined) return respond(request, response, result);
      const counted = countedBody(result.body, options.unsent.ofResponse(request, response));
      return respond(request, response, { ...result, body: counted });
    })
    .catch((error: unknown) => {
      if (!isClientGone(response, error)) options.onFailure(handler.requestPath, error);
      response.destroy();
    });
}

/** A chunk counts from before it is written, since the next one is requested only when it has been sent. */
async function* countedBody(body: AsyncIterable<Uint8Array>, backlog: Backlog): AsyncGenerator<Uint8Array> {
  for await (const chunk of body) {
    backlog.update(chunk.length);
    yield chunk;
  }
}

async function respond(
  request: NodeRequest,
  response: NodeResponse,
  result: UniversalServerResponse,
): Promise<void> {
  if (response instanceof ServerResponse) await sendOverHttp1(response, result);
  else if (result.header?.has("grpc-status")) sendTrailersOnly(response, result);
  else await universalResponseToNodeResponse(result, response);
  if (!request.complete) setTimeout(abandon, LINGER_MS, request).unref();
}

/** Ends a request whose client has not finished it, although the response is complete. */
function abandon(request: NodeRequest): void {
  if (request.complete) return;
  if (request instanceof Http2ServerRequest) request.stream.close();
  else request.destroy();
}

/**
 * Connect would first wait for the rest of the request. A client that never sends it would then get no
 * refusal, and would outlast its deadline.
 */
function sendOverHttp1(response: ServerResponse, result: UniversalServerResponse): Promise<void> {
  // The handler of a stream adds headers until its first message.
  const sendHead = () => {
    if (!response.headersSent) response.setHeaders(result.header ?? new Headers()).writeHead(result.status);
  };
  return pipeline(async function* () {
    for await (const chunk of result.body ?? []) {
      sendHead();
      yield chunk;
    }
    sendHead();
    if (result.trailer !== undefined) response.addTrailers([...result.trailer]);
  }, response);
}

/**
 * Sends an error that occurs before the first message. gRPC requires it as one block of headers that also
 * ends the stream. Clients find no status if an empty body follows.
 */
function sendTrailersOnly(response: Http2ServerResponse, { status, header }: UniversalServerResponse): void {
  response.stream.respond({ ":status": status, ...Object.fromEntries(header ?? []) }, { endStream: true });
}

/**
 * Whether the response could not be written because the client disconnected, which is how every closing
 * client ends.
 */
function isClientGone(response: NodeResponse, error: unknown): boolean {
  if (response instanceof ServerResponse)
    return error instanceof Error && "code" in error && error.code === "ERR_STREAM_PREMATURE_CLOSE";
  return response.stream.destroyed && error instanceof ConnectError && error.code === Code.Canceled;
}

/** A plain response for clients that do not use Connect. */
export function respondWithText(response: NodeResponse, status: number, text: string): void {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  response.statusCode = status;
  response.setHeader("content-type", "text/plain; charset=utf-8");
  response.end(`${text}\n`);
}
