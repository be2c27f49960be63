/**
 * CL-6: checks every request of a client. A client without a valid token is rejected before the body of its
 * request is read. Web pages may call only from allowed origins (CORS).
 */
import type { IncomingHttpHeaders } from "node:http";
import { type ConnectRouter, cors } from "@connectrpc/connect";
import type {
  UniversalHandler,
  UniversalServerRequest,
  UniversalServerResponse,
} from "@connectrpc/connect/protocol";
import { TransportError } from "../../errors.ts";
import type { Budget } from "../../flow/budget.ts";
import { connectionKey } from "../../server/connection-info.ts";
import { memoryKey, type RequestMemory } from "./call-memory.ts";
import { refusal, toConnectError } from "./client-error.ts";
import {
  type Admission,
  type Authenticator,
  admissionKey,
  assertStillAdmitted,
  unauthenticated,
  uncertified,
} from "./principal.ts";

export interface GuardOptions {
  readonly authenticator: Authenticator;
  /** Whether clients also need a certificate signed by the client CA. */
  readonly needsCertificate: boolean;
  /** Origins of web pages that may call, such as "https://app.example", or "*" for all. Default: none. */
  readonly origins: readonly string[];
  /** The open requests of authenticated clients, including streams. */
  readonly requests: Budget;
  /** The bytes of those that Connect serves, and of their responses. */
  readonly memory: RequestMemory;
}

/** How long a browser may cache the response to a CORS preflight, in seconds. */
const PREFLIGHT_SECONDS = 7200;

/**
 * Checks the requests to everything that `register` adds to the router. @param isOpen whether clients without
 * a token are admitted
 */
export function guarded(
  router: ConnectRouter,
  options: GuardOptions,
  register: () => void,
  isOpen = false,
): void {
  const first = router.handlers.length;
  register();
  for (let i = first; i < router.handlers.length; i++) {
    router.handlers[i] = guard(router.handlers[i]!, options, isOpen);
  }
}

/**
 * The identity of the client if it is authenticated.
 *
 * @param isClient whether the connection has a certificate signed by the client CA
 * @throws TransportError `KHONSU_UNAUTHENTICATED`
 */
export function admit(
  { authenticator, needsCertificate }: Pick<GuardOptions, "authenticator" | "needsCertificate">,
  isClient: boolean,
  authorization: string | null | undefined,
): Admission {
  if (needsCertificate && !isClient) throw uncertified();
  const token = /^Bearer +([^ ]+)$/i.exec(authorization ?? "")?.[1];
  const principal = authenticator.authenticate(token);
  if (principal === undefined) throw unauthenticated(token !== undefined);
  return { principal, token };
}

function guard(handler: UniversalHandler, options: GuardOptions, isOpen: boolean): UniversalHandler {
  const { origins } = options;
  const handle = async (request: UniversalServerRequest): Promise<UniversalServerResponse> => {
    const origin = allowedOrigin(request, origins);
    if (request.method === "OPTIONS") return preflight(origin);
    if (isOpen) return withOrigin(await handler(request), origin);
    try {
      const isClient = request.contextValues?.get(connectionKey).isClient === true;
      const admission = admit(options, isClient, request.header.get("authorization"));
      request.contextValues?.set(admissionKey, admission);
      const body = checkedBody(request, options.authenticator, admission);
      return withOrigin(await counted(request, options, () => handler({ ...request, body })), origin);
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      return withOrigin(
        refusal(
          toConnectError(error, () => {}),
          request.header.get("content-type"),
        ),
        origin,
      );
    }
  };
  return Object.assign(handle, {
    protocolNames: handler.protocolNames,
    allowedMethods: handler.allowedMethods,
    supportedContentType: handler.supportedContentType,
    requestPath: handler.requestPath,
    service: handler.service,
    method: handler.method,
  });
}

/**
 * CL-5: a request counts from before its body is read, until its response is sent or the client disconnects.
 *
 * @throws TransportError `KHONSU_OVERLOADED` if there is no room; the error of `handle`
 */
async function counted(
  request: UniversalServerRequest,
  options: GuardOptions,
  handle: () => Promise<UniversalServerResponse>,
): Promise<UniversalServerResponse> {
  const release = options.requests.lease();
  const memory = options.memory.open();
  request.contextValues?.set(memoryKey, memory);
  const end = () => {
    memory.release();
    request.signal.removeEventListener("abort", end);
    release();
  };
  // If the client has disconnected, the response body may never be read.
  request.signal.addEventListener("abort", end);
  try {
    const response = await handle();
    if (response.body === undefined) end();
    return response.body === undefined ? response : { ...response, body: ending(response.body, end) };
  } catch (error) {
    end();
    throw error;
  }
}

async function* ending(body: AsyncIterable<Uint8Array>, end: () => void): AsyncGenerator<Uint8Array> {
  try {
    yield* body;
  } finally {
    end();
  }
}

/** Counts the bytes of a request as they arrive, and rechecks its token with each chunk. */
async function* checkedBody(
  { body, contextValues }: UniversalServerRequest,
  authenticator: Authenticator,
  admission: Admission,
): AsyncGenerator<Uint8Array, void, undefined> {
  let bytes = 0;
  for await (const chunk of body as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    try {
      assertStillAdmitted(authenticator, admission);
      contextValues?.get(memoryKey).hold("request", bytes);
    } catch (error) {
      throw toConnectError(error, () => {});
    }
    yield chunk;
  }
}

/**
 * CORS does not apply to WebSockets, so the node itself rejects pages from other origins.
 *
 * @throws TransportError `KHONSU_PERMISSION_DENIED`
 */
export function checkSocketOrigin({ host, origin }: IncomingHttpHeaders, origins: readonly string[]): void {
  if (origin === undefined || origins.includes("*") || origins.includes(origin)) return;
  if (URL.canParse(origin) && new URL(origin).host === host?.toLowerCase()) return;
  throw new TransportError("KHONSU_PERMISSION_DENIED", "Cannot serve the page: its origin is not allowed");
}

function allowedOrigin({ header }: UniversalServerRequest, origins: readonly string[]): string | undefined {
  const origin = header.get("origin");
  if (origin === null) return undefined;
  if (origins.includes("*")) return "*";
  return origins.includes(origin) ? origin : undefined;
}

function preflight(origin: string | undefined): UniversalServerResponse {
  if (origin === undefined) return { status: 403, header: new Headers({ vary: "origin" }) };
  const header = new Headers({
    "access-control-allow-methods": cors.allowedMethods.join(", "),
    "access-control-allow-headers": ["authorization", ...cors.allowedHeaders].join(", "),
    "access-control-max-age": String(PREFLIGHT_SECONDS),
  });
  return withOrigin({ status: 204, header }, origin);
}

function withOrigin(response: UniversalServerResponse, origin: string | undefined): UniversalServerResponse {
  if (origin === undefined) return response;
  const header = new Headers(response.header);
  header.set("access-control-allow-origin", origin);
  header.set("access-control-expose-headers", cors.exposedHeaders.join(", "));
  header.append("vary", "origin");
  return { ...response, header };
}
