/** The interface that authenticates clients by their tokens, and the identity that it returns. */
import { type ContextKey, createContextKey } from "@connectrpc/connect";
import { TransportError } from "../../errors.ts";

export interface Principal {
  readonly name: string;
  /** Milliseconds since 1970; undefined if the token never expires. */
  readonly expiresAt: number | undefined;
  /** Whether the client may only read. Default: false. */
  readonly isReadOnly?: boolean | undefined;
}

export interface Authenticator {
  /**
   * The current owner of the token; undefined if it is not valid. Called repeatedly while a stream is open.
   *
   * @param token from the header `authorization: Bearer …`; undefined if there is none
   */
  authenticate(token: string | undefined): Principal | undefined;
}

/** An authenticated client and its token, which is rechecked while its stream is open. */
export interface Admission {
  readonly principal: Principal;
  readonly token: string | undefined;
}

const ANYBODY: Admission = { principal: { name: "anybody", expiresAt: undefined }, token: undefined };

export const admissionKey: ContextKey<Admission> = createContextKey(ANYBODY, {
  description: "who the client is",
});

/** Admits all clients, for clusters on a trusted network. */
export const allowAnybody: Authenticator = { authenticate: () => ANYBODY.principal };

/**
 * @returns the current owner of the token
 * @throws TransportError `KHONSU_UNAUTHENTICATED` if the token is no longer valid
 */
export function assertStillAdmitted(authenticator: Authenticator, { token }: Admission): Principal {
  const principal = authenticator.authenticate(token);
  if (principal === undefined) throw unauthenticated(true);
  return principal;
}

/** CL-11. @throws TransportError `KHONSU_PERMISSION_DENIED` if the client may only read */
export function assertMayWrite({ isReadOnly, name }: Principal): void {
  if (isReadOnly !== true) return;
  const message = `Cannot write: the token of ${JSON.stringify(name)} is read-only`;
  throw new TransportError("KHONSU_PERMISSION_DENIED", message);
}

export function uncertified(): TransportError {
  const message = "Cannot authenticate the client: it presented no certificate signed by the client CA";
  return new TransportError("KHONSU_UNAUTHENTICATED", message);
}

export function unauthenticated(hasToken: boolean): TransportError {
  const why = hasToken ? "the token is unknown or has expired" : "there is no bearer token";
  return new TransportError("KHONSU_UNAUTHENTICATED", `Cannot authenticate the client: ${why}`);
}
