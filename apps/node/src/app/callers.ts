/** Establishes who calls the app, over HTTP or a WebSocket. */
import { CallError, type Caller } from "@khonsu/app";
import { codeOf } from "@khonsu/core/errors";
import { addressOf, connectionOf, type NodeRequest } from "@khonsu/transport-connect/internal";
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

/** Where a call comes from. A WebSocket keeps this instead of its request. */
export interface CallSource {
  /** The network address, without the port. */
  readonly address: string;
  /** False if the caller lacks a required certificate, or is a visitor (CL-15). */
  readonly mayBeClient: boolean;
}

export function sourceOf(request: NodeRequest, { needsCertificate, visitors }: HttpAccess): CallSource {
  const isCertified = !needsCertificate || connectionOf(request).isClient;
  return { address: addressOf(request), mayBeClient: isCertified && !visitors?.includes(request) };
}

const always = () => true;

/**
 * A token that is not valid is refused even for a public function, so that its owner finds out.
 * @throws CallError `KHONSU_UNAUTHENTICATED`, `KHONSU_UNAVAILABLE`; `KHONSU_OVERLOADED` instead of the first
 *   if the address has sent too many such tokens (AP-34)
 */
export async function identify(
  token: string | undefined,
  source: CallSource,
  options: CallerOptions,
): Promise<Identity> {
  try {
    return await identityOf(token, source, options);
  } catch (error) {
    if (codeOf(error) === "KHONSU_UNAUTHENTICATED") options.limits.countRefusal(source.address);
    throw error;
  }
}

async function identityOf(
  token: string | undefined,
  { address, mayBeClient }: CallSource,
  { access: { authenticator }, users }: CallerOptions,
): Promise<Identity> {
  const isUser = token !== undefined && users !== undefined;
  if (mayBeClient) {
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
  if (token === undefined) return { caller: { kind: "anonymous" }, account: address, isValid: always };
  if (!isUser) throw unknownToken();
  const { isValid, user } = await users.authenticate(token);
  return { caller: { kind: "user", user }, account: `user ${user.id}`, isValid };
}

export function unknownToken(): CallError {
  return new CallError("KHONSU_UNAUTHENTICATED", "Cannot accept the token: it is unknown or has expired");
}
