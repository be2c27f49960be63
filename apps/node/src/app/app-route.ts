/**
 * `POST /app/NAME` calls a function of the app, with its arguments as JSON. The route establishes who calls,
 * and applies the limits, before it reads the body. It accepts only the type `application/json`, which a page
 * of another origin cannot send without permission.
 */
import { CallError, type CallErrorCode, type CallRequest } from "@khonsu/app";
import { CALL_ID_HEADER, errorCodeOf, errorReply } from "@khonsu/app/internal";
import { systemRuntime } from "@khonsu/core";
import { backlogOf, type NodeRequest, type NodeResponse } from "@khonsu/transport-connect/internal";
import type { AppSettings } from "../node/config/app-settings.ts";
import { BEARER_CHALLENGE, bearerTokenOf } from "../node/http/http-access.ts";
import { ACTING_USER_HEADER, APP_PATH, type HttpRoute, respond } from "../node/http/http-routes.ts";
import { actingCaller } from "./acting-user.ts";
import { type CallerOptions, type Identity, identify, sourceOf, unknownToken } from "./callers.ts";

export interface AppRouteOptions extends CallerOptions {
  readonly settings: AppSettings;
  readonly origins: readonly string[];
  /** Resolves with the reply. */
  readonly call: (request: CallRequest) => Promise<string>;
  /** @param code undefined for a result */
  readonly onReply: (name: string, code: string | undefined, milliseconds: number) => void;
}

const STATUS: Readonly<Record<CallErrorCode, number>> = {
  KHONSU_INVALID_ARGUMENTS: 400,
  KHONSU_INVALID_OPTION: 400,
  KHONSU_PROTOCOL_VERSION: 400,
  KHONSU_UNAUTHENTICATED: 401,
  KHONSU_PERMISSION_DENIED: 403,
  KHONSU_FUNCTION_UNKNOWN: 404,
  KHONSU_OUTCOME_EXPIRED: 410,
  KHONSU_FRAME_TOO_LARGE: 413,
  KHONSU_OVERLOADED: 429,
  KHONSU_FUNCTION_FAILED: 500,
  KHONSU_IN_DOUBT: 502,
  KHONSU_UNAVAILABLE: 503,
  KHONSU_TIMEOUT: 504,
  KHONSU_STORAGE_FULL: 507,
};
const APP_ERROR_STATUS = 422;
const PREFLIGHT_SECONDS = 7200;

export function appRoute(options: AppRouteOptions): HttpRoute {
  return (path, request, response) => {
    if (!path.startsWith(APP_PATH)) return false;
    allowOrigin(request, response, options.origins);
    if (request.method === "OPTIONS") respondToPreflight(response);
    else serve(path.slice(APP_PATH.length), request, response, options).catch(() => response.destroy());
    return true;
  };
}

async function serve(
  name: string,
  request: NodeRequest,
  response: NodeResponse,
  options: AppRouteOptions,
): Promise<void> {
  const startedAt = systemRuntime.now();
  const reply = await replyTo(name, request, response, options).catch((error) => {
    if (!(error instanceof CallError)) throw error;
    request.resume();
    return errorReply(error);
  });
  const code = errorCodeOf(reply);
  options.onReply(name, code, systemRuntime.now() - startedAt);
  const status = code?.startsWith("KHONSU_") ? (STATUS[code as CallErrorCode] ?? 500) : APP_ERROR_STATUS;
  if (status === 401) response.setHeader("www-authenticate", BEARER_CHALLENGE);
  respond(response, code === undefined ? 200 : status, "application/json", `${reply}\n`);
}

async function replyTo(
  name: string,
  request: NodeRequest,
  response: NodeResponse,
  options: AppRouteOptions,
): Promise<string> {
  const { headers, method } = request;
  if (method !== "POST" || headers["content-type"]?.split(";", 1)[0] !== "application/json")
    throw new CallError("KHONSU_INVALID_OPTION", "A call is a POST with the content type application/json");
  const { account } = await identityOf(request, options);
  if (account !== undefined) backlogOf(response)?.chargeTo(account);
  using _ = account === undefined ? undefined : options.limits.admit(account);
  const args = await bodyOf(request, options.settings);
  // The token may have expired or been revoked while the body arrived.
  const { caller } = await identityOf(request, options);
  const id = headers[CALL_ID_HEADER]?.toString();
  return await options.call({ name, args: args.trim() === "" ? undefined : args, caller, id });
}

async function identityOf(request: NodeRequest, options: CallerOptions): Promise<Identity> {
  const identity = await identify(bearerTokenOf(request), sourceOf(request, options.access), options);
  // The header has another scheme, or is malformed.
  if (identity.caller.kind === "anonymous" && request.headers.authorization !== undefined)
    throw unknownToken();
  const acting = request.headers[ACTING_USER_HEADER]?.toString();
  if (acting === undefined) return identity;
  return { ...identity, caller: actingCaller(identity.caller, acting, options.users?.issuer ?? "") };
}

export function argumentsTooLarge({ argumentBytes }: AppSettings): CallError {
  return new CallError(
    "KHONSU_FRAME_TOO_LARGE",
    `The arguments of a call are limited to ${argumentBytes} bytes`,
  );
}

function bodyOf(request: NodeRequest, settings: AppSettings): Promise<string> {
  const { argumentBytes, timeoutMs } = settings;
  const { promise, reject, resolve } = Promise.withResolvers<string>();
  const incomplete = () =>
    reject(new CallError("KHONSU_INVALID_OPTION", "The arguments did not arrive in time"));
  if (Number(request.headers["content-length"]) > argumentBytes) throw argumentsTooLarge(settings);
  const pieces: Buffer[] = [];
  let length = 0;
  const onData = (piece: Buffer): void => {
    length += piece.length;
    if (length > argumentBytes) reject(argumentsTooLarge(settings));
    else pieces.push(piece);
  };
  // An HTTP/2 request also ends if its stream is reset.
  const onEnd = () => (request.aborted ? incomplete() : resolve(Buffer.concat(pieces).toString()));
  const stream: NodeJS.EventEmitter = request;
  stream.on("data", onData).on("end", onEnd).on("error", incomplete);
  const cancel = systemRuntime.schedule(timeoutMs, incomplete);
  return promise.finally(() => {
    cancel();
    stream.off("data", onData);
  });
}

/** The listener has already refused the pages of other origins. */
function allowOrigin(
  { headers: { origin } }: NodeRequest,
  response: NodeResponse,
  origins: readonly string[],
): void {
  if (origin === undefined || !(origins.includes(origin) || origins.includes("*"))) return;
  response.setHeader("access-control-allow-origin", origin);
  response.setHeader("vary", "origin");
}

function respondToPreflight(response: NodeResponse): void {
  response.statusCode = 204;
  response.setHeader("access-control-allow-methods", "POST");
  response.setHeader("access-control-allow-headers", `authorization, content-type, ${CALL_ID_HEADER}`);
  response.setHeader("access-control-max-age", PREFLIGHT_SECONDS);
  response.end();
}
