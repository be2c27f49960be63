/**
 * CL-12: blocks requests from other sites' web pages. CORS alone does not: a site can point its own name at
 * the node's address (DNS rebinding), and the browser then treats the node as that site. Such a request still
 * names the site in its `Host`, so the node serves only names that no other site can have.
 *
 * CL-15: it also keeps the visitors of an app from the services for clients and nodes.
 */
import { isIP } from "node:net";
import { hostname } from "node:os";
import { TransportError } from "@khonsu/transport-connect";
import { connectionOf, type NodeRequest } from "@khonsu/transport-connect/internal";
import type { NodeConfig } from "../config/schema.ts";
import { seedsOf } from "../config/seeds.ts";
import { type HttpAccess, unauthenticated, VISITOR } from "../http/http-access.ts";
import { APP_PATH } from "../http/http-routes.ts";
import type { Telemetry } from "../metrics/telemetry.ts";
import { hostOf, isSameOrigin, nameIn, Visitors } from "./visitors.ts";

export interface HostCheckOptions {
  readonly config: NodeConfig;
  readonly access: HttpAccess;
  /** Whether other nodes have to prove a secret or present a certificate at present. */
  readonly authenticatesPeers: () => boolean;
  readonly log: Pick<Telemetry["log"], "warn">;
  /** In milliseconds. */
  readonly now: () => number;
}

/** Suffixes that public DNS does not serve. Containers and Kubernetes assign them to services. */
const PRIVATE_NAMES = ["*.localhost", "*.internal", "*.svc", "*.cluster.local"];
const PEER_PATHS = "/khonsu.peer.v1.";
const CLIENT_PATHS = /^\/(khonsu\.client\.|arrow\.flight\.|grpc\.reflection\.)/;
/** The paths that need a token if tokens are configured, and the health service, which shows no data. */
const GUARDED_PATHS = /^\/(khonsu\.client\.v1\.|arrow\.flight\.|grpc\.|admin\/|data\/)/;
/** The log reports each rejection once in this interval, and no more than `LOGGED_MAX` different ones. */
const LOG_MS = 60_000;
const LOGGED_MAX = 16;

export class HostCheck {
  readonly #options: HostCheckOptions;
  readonly #names: readonly string[];
  readonly #visitors: Visitors;
  readonly #logged = new Set<string>();
  #loggedSince = Number.NEGATIVE_INFINITY;

  constructor(options: HostCheckOptions) {
    const { advertise = "", allowedHosts = [], bootstrap = [], listen } = options.config;
    const members = [...bootstrap.map(({ address }) => address), ...seedsOf(options.config).values()];
    const own = [listen.host, advertise, hostname(), ...members];
    this.#options = options;
    this.#visitors = new Visitors(options.config);
    this.#names = [...PRIVATE_NAMES, ...allowedHosts, ...own].map(nameIn);
  }

  /** The error for a request that no route may see; undefined for any other. */
  readonly screen = (request: NodeRequest): TransportError | undefined => {
    const reason = this.#refusalOf(request);
    if (reason === undefined) return this.#screenVisitor(request);
    this.#log(reason);
    return new TransportError("KHONSU_PERMISSION_DENIED", `Cannot serve the request: ${reason}`);
  };

  #screenVisitor(request: NodeRequest): TransportError | undefined {
    const { access, authenticatesPeers, config } = this.#options;
    const { method, url = "" } = request;
    if (url.startsWith(PEER_PATHS)) {
      // Tokens would be of no use if a proxy let its callers join as nodes.
      const isProtected = config.app !== undefined || access.authenticator !== undefined;
      if (!isProtected || authenticatesPeers() || !this.#visitors.includes(request)) return undefined;
      const message = "Cannot accept a node through a proxy: that needs a cluster secret or tls.peerCa";
      return new TransportError("KHONSU_PERMISSION_DENIED", message);
    }
    // A page can read the refusal only if its preflight has succeeded.
    const { upgrade, "content-type": type } = request.headers;
    const isPreflight = method === "OPTIONS" && upgrade === undefined && type === undefined;
    if (isPreflight || !CLIENT_PATHS.test(url) || !access.visitors?.includes(request)) return undefined;
    return new TransportError("KHONSU_UNAUTHENTICATED", VISITOR);
  }

  #refusalOf(request: NodeRequest): string | undefined {
    const { browserOrigins } = this.#options.config;
    const { headers, url = "" } = request;
    const { origin } = headers;
    const host = hostOf(request);
    if (origin !== undefined && (browserOrigins.includes(origin) || browserOrigins.includes("*")))
      return undefined;
    // Other nodes may know this one by any name, and browsers cannot open their streams.
    if (origin === undefined && url.startsWith(PEER_PATHS)) return undefined;
    const name = nameIn(host);
    if (!this.#isKnown(name) && !this.#isGuarded(request))
      return `the node does not know the host name ${quoted(name)}. If that is a name of this node or of its proxy, add it to the setting allowedHosts`;
    // A proxy may replace the host, but only the browser sets `sec-fetch-site`.
    if (origin === undefined || isSameOrigin(origin, host) || headers["sec-fetch-site"] === "same-origin")
      return undefined;
    return `pages of the origin ${quoted(origin)} may not call this node. To allow them, add the origin to the setting browserOrigins`;
  }

  /** A site cannot own an IP address of the node, or a name without a dot, such as `localhost`. */
  #isKnown(name: string): boolean {
    if (isIP(name) > 0 || !name.includes(".")) return true;
    return this.#names.some((each) => (each.startsWith("*") ? name.endsWith(each.slice(1)) : each === name));
  }

  /** Whether a page fails anyway: because of the name in the node's certificate, or for lack of a token. */
  #isGuarded(request: NodeRequest): boolean {
    const { access, config } = this.#options;
    if (connectionOf(request).isEncrypted) return true;
    if (access.authenticator === undefined) return false;
    // A socket sends its token later. A browser always names the origin of a socket.
    if (request.url?.startsWith(APP_PATH) && request.headers.upgrade !== undefined)
      return request.headers.origin === undefined;
    // Public functions need no token, but a call that has one is refused unless it is valid.
    if (request.url?.startsWith(APP_PATH)) return request.headers.authorization !== undefined;
    if (config.pages !== "public" || GUARDED_PATHS.test(request.url ?? "")) return true;
    return unauthenticated(request, access, { isPage: true }) === undefined;
  }

  #log(reason: string): void {
    const { log, now } = this.#options;
    if (now() - this.#loggedSince >= LOG_MS) {
      this.#logged.clear();
      this.#loggedSince = now();
    }
    if (this.#logged.has(reason) || this.#logged.size >= LOGGED_MAX) return;
    this.#logged.add(reason);
    log.warn(`a request was refused: ${reason}`);
  }
}

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 255));
}
