/**
 * Serves HTTP requests from browsers, metric scrapers and curl, alongside the node's services. The routes are
 * `/status.json`, `/cluster.json`, `/metrics`, the node's pages, changes of members, and the app's functions.
 * The setting `pages` controls access to all but the last two. What is below `/data/` shows stored data, so
 * it needs a client's token even if the pages are public.
 */
import { backlogOf, type NodeRequest, type NodeResponse } from "@khonsu/transport-connect/internal";
import type { NodeConfig } from "../config/schema.ts";
import type { NodeMetrics } from "../metrics/node-metrics.ts";
import type { NodeStatus } from "../node-status.ts";
import { type HttpAccess, PAGE_CHALLENGES, unauthenticated } from "./http-access.ts";

/**
 * Serves a path.
 * @returns false if the route does not handle this path
 */
export type HttpRoute = (path: string, request: NodeRequest, response: NodeResponse) => boolean;

/** Followed by the name of a function. */
export const APP_PATH = "/app/";
/** Names the user as whom an administrator calls a function. */
export const ACTING_USER_HEADER = "khonsu-as";
export const REPORT_PATHS = ["/status.json", "/cluster.json", "/metrics"] as const;
const DATA_PREFIX = "/data/";
export const DATA_PATHS = [
  "/data/tables.json",
  "/data/rows.json",
  "/data/jobs.json",
  "/data/log.json",
] as const;
type ReportPath = (typeof REPORT_PATHS)[number];

export interface HttpRoutesOptions {
  readonly status: () => NodeStatus;
  readonly isReady: () => boolean;
  /** The content of `/cluster.json`. */
  readonly report: () => Promise<object>;
  readonly metrics: NodeMetrics;
  readonly pages: readonly HttpRoute[];
  /** Serves `DATA_PATHS`. Default: nothing does. */
  readonly data?: HttpRoute | undefined;
  readonly admin: HttpRoute;
  /** Default: the node has no app. */
  readonly app?: HttpRoute | undefined;
  readonly audience: NodeConfig["pages"];
  readonly access: HttpAccess;
}

export function httpRoutes(
  options: HttpRoutesOptions,
): (request: NodeRequest, response: NodeResponse) => boolean {
  const { access, admin, app, audience, data, isReady, pages } = options;
  const routes = [ownRoute(options), ...(data === undefined ? [] : [data]), ...pages];
  return (request, response) => {
    const path = (request.url ?? "/").split("?", 1)[0]!;
    if (admin(path, request, response) || app?.(path, request, response)) return true;
    if (audience === "nobody" || (request.method !== "GET" && request.method !== "HEAD")) return false;
    const isOpen = audience === "public" && !path.startsWith(DATA_PREFIX);
    const refusal = isOpen ? undefined : unauthenticated(request, access, { isPage: true });
    if (refusal === undefined) return routes.some((route) => route(path, request, response));
    // Without tokens, a browser would ask for a password that does not exist.
    if (access.authenticator !== undefined) response.setHeader("www-authenticate", PAGE_CHALLENGES);
    // Readiness is a health check, so a script that waits for it needs no token.
    if (path === "/status.json")
      respond(response, 401, "application/json", `${JSON.stringify({ ready: isReady(), refusal })}\n`);
    else respond(response, 401, "text/plain; charset=utf-8", `${refusal}\n`);
    return true;
  };
}

function ownRoute({ metrics, report, status }: HttpRoutesOptions): HttpRoute {
  const json = "application/json";
  const responses: Readonly<Record<ReportPath, readonly [type: string, text: () => Promise<string>]>> = {
    "/status.json": [json, async () => `${JSON.stringify(status())}\n`],
    "/cluster.json": [json, async () => `${JSON.stringify(await report())}\n`],
    "/metrics": [metrics.contentType, () => metrics.text()],
  };
  return (path, _request, response) => {
    const [type, text] = Object.hasOwn(responses, path) ? responses[path as ReportPath] : [];
    if (type === undefined || text === undefined) return false;
    text().then(
      (body) => respond(response, 200, type, body),
      (error: unknown) => respond(response, 500, "text/plain", `${String(error)}\n`),
    );
    return true;
  };
}

export function respond(response: NodeResponse, status: number, type: string, body: string): void {
  response.statusCode = status;
  response.setHeader("content-type", type);
  response.setHeader("cache-control", "no-store");
  response.end(body);
  backlogOf(response)?.update();
}
