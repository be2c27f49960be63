/**
 * Corrects the authority of a request. Node's HTTP/2 client omits the brackets of an IPv6 address, and
 * Connect cannot build a URL from `::1:50052`.
 */
import { isIPv6 } from "node:net";
import type { NodeRequest } from "./connection-info.ts";

const AUTHORITY_HEADER = ":authority";

/** Puts an IPv6 address in the authority into brackets. All other authorities are unchanged. */
export function correctAuthority({ headers }: NodeRequest): void {
  const authority = headers[AUTHORITY_HEADER];
  if (typeof authority === "string") headers[AUTHORITY_HEADER] = bracketed(authority);
}

function bracketed(authority: string): string {
  const colon = authority.lastIndexOf(":");
  const host = authority.slice(0, colon);
  // `::1:5005` is an IPv6 address too, but the client that omits the brackets always adds the port.
  if (isIPv6(host)) return `[${host}]${authority.slice(colon)}`;
  return isIPv6(authority) ? `[${authority}]` : authority;
}
