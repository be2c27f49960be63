/**
 * Authenticates requests to a node's HTTP routes that are not service calls. The rules are the same as for
 * clients. A bearer token is checked first. Pages also accept the token as the password in a browser's login
 * dialog, with any user name.
 */
import { type Authenticator, connectionOf, type NodeRequest } from "@khonsu/transport-connect/internal";
import type { Visitors } from "../security/visitors.ts";

export interface HttpAccess {
  /** Checks tokens; undefined if none is required. */
  readonly authenticator: Authenticator | undefined;
  /** Whether a certificate from the client CA is required. */
  readonly needsCertificate: boolean;
  /** The callers that are no clients although no token is required; undefined unless the node has an app. */
  readonly visitors?: Visitors | undefined;
}

export const VISITOR =
  "On a node with an app, a page or a caller behind a proxy needs a token for this, and the node has no setting tokens";

/**
 * The values of `WWW-Authenticate` if a token is missing. For the second one a browser asks its user for a
 * password.
 */
export const BEARER_CHALLENGE = 'Bearer realm="khonsu"';
export const PAGE_CHALLENGES = [BEARER_CHALLENGE, 'Basic realm="khonsu", charset="UTF-8"'];

/**
 * The reason why the request is rejected, as text; undefined if it is accepted. `isPage` says that it only
 * reads one of the node's own pages.
 */
export function unauthenticated(
  request: NodeRequest,
  { authenticator, needsCertificate, visitors }: HttpAccess,
  { isPage = false, authorization = request.headers.authorization } = {},
): string | undefined {
  if (needsCertificate && !connectionOf(request).isClient)
    return "There is no certificate signed by the client CA";
  if (visitors?.includes(request) && !(isPage && visitors.isOwnPage(request))) return VISITOR;
  if (authenticator === undefined) return undefined;
  const token = tokenOf(authorization, isPage);
  if (authenticator.authenticate(token) !== undefined) return undefined;
  return "There is no bearer token, or it is unknown or has expired";
}

/** Whether the request has a bearer token that may only read. */
export function isReadOnly(request: NodeRequest, { authenticator }: HttpAccess): boolean {
  return authenticator?.authenticate(bearerTokenOf(request))?.isReadOnly === true;
}

export function bearerTokenOf(request: NodeRequest): string | undefined {
  return tokenOf(request.headers.authorization, false);
}

/** The scheme is case-insensitive (RFC 9110, section 11.1). */
function tokenOf(authorization: string | undefined, takesPassword: boolean): string | undefined {
  const [, scheme, credentials] = authorization?.match(/^([a-z]+) +(\S+) *$/i) ?? [];
  if (scheme?.toLowerCase() === "bearer") return credentials;
  if (!takesPassword || scheme?.toLowerCase() !== "basic") return undefined;
  const pair = Buffer.from(credentials!, "base64").toString();
  const colon = pair.indexOf(":");
  return colon < 0 ? undefined : pair.slice(colon + 1);
}
