/** Reads the credentials in the headers of a call, and authenticates clients. */
import type { Http2ServerRequest } from "node:http2";
import { FlightError } from "../flight-error.ts";

/** The credentials that a client presents: a token, or a name and a password. */
export type Credentials =
  | { readonly token: string; readonly name?: undefined; readonly password?: undefined }
  | { readonly name: string; readonly password: string; readonly token?: undefined };

/**
 * Authenticates a client. It is called again for each message of an open call, and once per second.
 *
 * @param credentials undefined if the client presents none
 * @returns the token that the client must present with later calls; undefined if it is rejected
 */
export type Authenticate = (
  credentials: Credentials | undefined,
  request: Http2ServerRequest,
) => string | undefined | Promise<string | undefined>;

/** Whether the client with this token, which `Authenticate` has returned, may change data. */
export type MayWrite = (token: string, request: Http2ServerRequest) => boolean | Promise<boolean>;

/** The token that clients get if none is needed. Some clients require one. */
const NO_TOKEN = "anybody";

export const admitAnybody: Authenticate = () => NO_TOKEN;

/** After a handshake by message, clients send the token in a binary header, which gRPC encodes as base64. */
export function credentialsIn({ headers }: Http2ServerRequest): Credentials | undefined {
  const binary = headers["auth-token-bin"];
  const token = typeof binary === "string" ? Buffer.from(binary, "base64").toString() : "";
  return credentialsOf(headers.authorization) ?? (token === "" ? undefined : { token });
}

/** Some clients omit the base64 padding. The scheme is case-insensitive. */
export function credentialsOf(authorization: string | undefined): Credentials | undefined {
  const [, scheme, value] = /^([a-z]+) +([^ ]+) *$/i.exec(authorization ?? "") ?? [];
  if (scheme === undefined || value === undefined) return undefined;
  if (scheme.toLowerCase() === "bearer") return { token: value };
  if (scheme.toLowerCase() !== "basic") return undefined;
  const pair = Buffer.from(value, "base64").toString();
  const colon = pair.indexOf(":");
  return colon < 0 ? undefined : { name: pair.slice(0, colon), password: pair.slice(colon + 1) };
}

/**
 * @returns the token for the next calls
 * @throws FlightError `KHONSU_UNAUTHENTICATED`
 */
export async function admit(
  authenticate: Authenticate,
  credentials: Credentials | undefined,
  request: Http2ServerRequest,
): Promise<string> {
  const token = await authenticate(credentials, request);
  if (token !== undefined) return token;
  const why =
    credentials === undefined
      ? "it sent neither a token nor a password"
      : "its token or password is unknown or has expired";
  throw new FlightError("KHONSU_UNAUTHENTICATED", `Cannot authenticate the client: ${why}`);
}
