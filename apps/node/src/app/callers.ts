/** Establishes who calls the app, over HTTP or a WebSocket. */
import { CallError, type Caller } from "@khonsu/app";
import { codeOf } from "@khonsu/core/errors";
import type { ConnectionInfo } from "@khonsu/transport-connect/internal";
import type { HttpAccess } from "../node/http/http-access.ts";
import type { CallerLimits } from "./caller-limits.ts";
import type { Users } from "./users.ts";

export interface Identity {
  readonly caller: Caller;
  /** The name under which limits apply; undefined for a client, which may use the whole cluster anyway. */
  readonly account: string | undefined;
  /** False once the token has expired or been revoked, also with its key. It verifies no signature. */
  readonly isValid: () => boolean;
}

export interface CallerOptions {
  readonly access: HttpAccess;
  readonly limits: CallerLimits;
  /** Undefined if the node has no users. */
  readonly users: Users | undefined;
}

const always = () => true;

/**
 * A token that is not valid is refused even for a public function, so that its owner finds out.
 * @throws CallError `KHONSU_UNAUTHENTICATED`, `KHONSU_UNAVAILABLE`; `KHONSU_OVERLOADED` instead of the first
 *   if the address has sent too many such tokens (AP-34)
 */
export async function identify(
  token: string | undefined,
  connection: ConnectionInfo,
  options: CallerOptions,
): Promise<Identity> {
  try {
    return await identityOf(token, connection, options);
  } catch (error) {
    if (codeOf(error) === "KHONSU_UNAUTHENTICATED") options.limits.countRefusal(addressOf(connection));
    throw error;
  }
}

export function addressOf({ remote }: ConnectionInfo): string {
  return remote.replace(/:\d+$/, "");
}

async function identityOf(
  token: string | undefined,
  connection: ConnectionInfo,
  { access: { authenticator, needsCertificate }, users }: CallerOptions,
): Promise<Identity> {
  const isUser = token !== undefined && users !== undefined;
  if (!needsCertificate || connection.isClient) {
    const principal = authenticator?.authenticate(token);
    if (principal !== undefined) {
      const { name, isReadOnly } = principal;
      const isValid = () => {
        const current = authenticator!.authenticate(token);
        return current?.name === name && current.isReadOnly === isReadOnly;
      };
      return {
        caller: { kind: "client", name, isReadOnly: isReadOnly === true },
        account: undefined,
        isValid,
      };
    }
    if (authenticator === undefined && !isUser)
      return { caller: { kind: "client", name: "", isReadOnly: false }, account: undefined, isValid: always };
  }
  if (token === undefined)
    return { caller: { kind: "anonymous" }, account: addressOf(connection), isValid: always };
  if (!isUser) throw unknownToken();
  const { isValid, user } = await users.authenticate(token);
  return { caller: { kind: "user", user }, account: `user ${user.id}`, isValid };
}

export function unknownToken(): CallError {
  return new CallError("KHONSU_UNAUTHENTICATED", "Cannot accept the token: it is unknown or has expired");
}
