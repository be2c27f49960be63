/**
 * CL-15: tells the visitors of an app from its operator, on a node without tokens.
 *
 * Such a node takes the programs that reach it for clients, so that commands work on a developer's machine
 * without any setup. But an app exists to be called from pages, often through a proxy, and those callers
 * reach the same port. A request that bears the mark of a browser or of a proxy is therefore anonymous: it
 * can call public functions and nothing else.
 *
 * A page cannot remove what its browser adds, nor a caller what the proxy adds. A proxy that adds nothing,
 * such as one for TCP, can be recognized only by a `Host` that the caller chooses, so it needs tokens.
 */
import { isIP } from "node:net";
import type { NodeRequest } from "@khonsu/transport-connect/internal";
import type { NodeConfig } from "../config/schema.ts";
import { bareHost, isLoopback } from "../own-address.ts";

/** The headers with which proxies, tunnels and content networks name the caller or themselves. */
const PROXY_HEADER = /^(via$|x-envoy-|tailscale-)|forwarded|(real|client|connecting)-ip$/;

export class Visitors {
  /** The name on which the node listens; undefined if other machines may know it by any name. */
  readonly #localName: string | undefined;

  constructor(config: Pick<NodeConfig, "listen" | "open" | "tls">) {
    const name = bareHost(config.listen.host).toLowerCase();
    // Without tokens, only these two settings let a node listen beyond loopback (CL-16).
    const mayBeRemote = config.open === true || config.tls?.clientCa !== undefined;
    this.#localName = isLoopback(name) || !mayBeRemote ? name : undefined;
  }

  /** Whether a page has sent the request, or a proxy has passed it on. */
  includes(request: NodeRequest): boolean {
    const { headers } = request;
    return (
      headers.origin !== undefined || headers["sec-fetch-site"] !== undefined || this.#isProxied(request)
    );
  }

  /** Whether the operator's browser opens a page of the node itself, or that page fetches its contents. */
  isOwnPage(request: NodeRequest): boolean {
    if (this.#isProxied(request)) return false;
    const { headers } = request;
    // A link may lead here from anywhere, and the page with the link cannot read the response.
    if (headers["sec-fetch-mode"] === "navigate" && headers.origin === undefined) return true;
    if (headers["sec-fetch-site"] === "cross-site" || headers["sec-fetch-site"] === "same-site") return false;
    const page = headers.origin ?? headers.referer;
    return page === undefined || isSameOrigin(page, hostOf(request));
  }

  #isProxied(request: NodeRequest): boolean {
    // Unless it is configured otherwise, nginx adds no header, but it speaks HTTP/1.0.
    if (request.httpVersion === "1.0") return true;
    if (Object.keys(request.headers).some((name) => PROXY_HEADER.test(name))) return true;
    const name = nameIn(hostOf(request));
    return this.#localName !== undefined && name !== this.#localName && !isLoopback(name);
  }
}

export function hostOf({ headers }: NodeRequest): string {
  return String(headers[":authority"] ?? headers.host ?? "");
}

/** The name in "host:port", in lower case, without a trailing dot. */
export function nameIn(authority: string): string {
  const name = /^\[(.*)\]/.exec(authority)?.[1] ?? authority.replace(/:\d*$/, "");
  // Node's HTTP/2 client omits the brackets of an IPv6 address.
  const bare = isIP(authority) > 0 ? authority : name;
  // `example.` is a public name although it has one label, so it keeps its dot.
  return bare.toLowerCase().replace(/^(localhost|.+\..+)\.$/, "$1");
}

export function isSameOrigin(origin: string, host: string): boolean {
  return URL.canParse(origin) && new URL(origin).host === host.toLowerCase();
}
