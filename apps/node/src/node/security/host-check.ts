/**
 * CL-12: blocks requests from other sites' web pages. CORS alone does not: a site can point its own name at
 * the node's address (DNS rebinding), and the browser then treats the node as that site. Such a request still
 * names the site in its `Host`, so the node serves only names that no other site can have.
 */
import { isIP } from "node:net";
import { hostname } from "node:os";
import { TransportError } from "@khonsu/transport-connect";
import { connectionOf, type NodeRequest } from "@khonsu/transport-connect/internal";
import type { NodeConfig } from "../config/schema.ts";
import { seedsOf } from "../config/seeds.ts";
import { type HttpAccess, unauthenticated } from "../http/http-access.ts";
import { APP_PATH } from "../http/http-routes.ts";
import type { Telemetry } from "../metrics/telemetry.ts";

export interface HostCheckOptions {
  readonly config: NodeConfig;
  readonly access: HttpAccess;
  readonly log: Pick<Telemetry["log"], "warn">;
  /** In milliseconds. */
  readonly now: () => number;
}

/** Suffixes that public DNS does not serve. Containers and Kubernetes assign them to services. */
const PRIVATE_NAMES = ["*.localhost", "*.internal", "*.svc", "*.cluster.local"];
const PEER_PATHS = "/khonsu.peer.v1.";
/** The paths that need a token if tokens are configured, and the health service, which shows no data. */
const GUARDED_PATHS = /^\/(khonsu\.client\.v1\.|arrow\.flight\.|grpc\.|admin\/|data\/)/;
/** The log reports each rejection once in this interval, and no more than `LOGGED_MAX` different ones. */
const LOG_MS = 60_000;
const LOGGED_MAX = 16;

export class HostCheck {
  readonly #options: HostCheckOptions;
  readonly #names: readonly string[];
  readonly #logged = new Set<string>();
  #loggedSince = Number.NEGATIVE_INFINITY;

  constructor(options: HostCheckOptions) {
    const { advertise = "", allowedHosts = [], bootstrap = [], listen } = options.config;
    const members = [...bootstrap.map(({ address }) => address), ...seedsOf(options.config).values()];
    const own = [listen.host, advertise, hostname(), ...members];
    this.#options = options;
    this.#names = [...PRIVATE_NAMES, ...allowedHosts, ...own].map(nameIn);
  }

  /** The error for a request from a site that is not allowed; undefined for any other. */
  readonly screen = (request: NodeRequest): TransportError | undefined => {
    const reason = this.#refusalOf(request);
    if (reason === undefined) return undefined;
    this.#log(reason);
    return new TransportError("KHONSU_PERMISSION_DENIED", `Cannot serve the request: ${reason}`);
  };

  #refusalOf(request: NodeRequest): string | undefined {
    const { browserOrigins } = this.#options.config;
    const { headers, url = "" } = request;
    const { origin } = headers;
    const host = String(headers[":authority"] ?? headers.host ?? "");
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
    return unauthenticated(request, access, { takesPassword: true }) === undefined;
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

/** The name in "host:port", in lower case, without a trailing dot. */
function nameIn(authority: string): string {
  const name = /^\[(.*)\]/.exec(authority)?.[1] ?? authority.replace(/:\d*$/, "");
  // Node's HTTP/2 client omits the brackets of an IPv6 address.
  const bare = isIP(authority) > 0 ? authority : name;
  // `example.` is a public name although it has one label, so it keeps its dot.
  return bare.toLowerCase().replace(/^(localhost|.+\..+)\.$/, "$1");
}

function isSameOrigin(origin: string, host: string): boolean {
  return URL.canParse(origin) && new URL(origin).host === host.toLowerCase();
}

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 255));
}
