/**
 * Authenticates the users of an app by their JSON Web Tokens. This is deliberately not an `Authenticator`:
 * a caller that one of those accepts may read all data. Only the app's route has an instance (AP-12).
 */

import { createPublicKey, createSecretKey, type KeyObject } from "node:crypto";
import { CallError, type User } from "@khonsu/app";
import { frozenUser } from "@khonsu/app/internal";
import { messageOf } from "@khonsu/core/errors";
import { createRemoteJWKSet, errors, type JWTVerifyGetKey, jwtVerify } from "jose";
import { NodeError } from "../node/config/errors.ts";
import type { NodeConfig } from "../node/config/schema.ts";
import { readText } from "../read-text.ts";

type UserSettings = NonNullable<NodeConfig["users"]>;

/** A signature costs more than a call, so a verified token is remembered for this many milliseconds. */
const VERIFIED_MS = 60_000;
const VERIFIED_COUNT_MAX = 10_000;
/** OpenID Connect Core 1.0, section 2. The subject is part of each stored outcome. */
const SUBJECT_LENGTH_MAX = 255;

export class Users {
  readonly #settings: UserSettings;
  readonly #keyOf: JWTVerifyGetKey;
  readonly #now: () => number;
  /** By token, oldest first. */
  readonly #verified = new Map<string, { readonly user: User; readonly until: number }>();

  private constructor(settings: UserSettings, keyOf: JWTVerifyGetKey, now: () => number) {
    this.#settings = settings;
    this.#keyOf = keyOf;
    this.#now = now;
  }

  /**
   * @param onFailure receives the errors of fetching the key set
   * @param now milliseconds since 1970
   * @throws NodeError `KHONSU_CONFIG_INVALID` if the key file cannot be used
   */
  static async open(
    settings: UserSettings,
    onFailure: (error: unknown) => void,
    now = Date.now,
  ): Promise<Users> {
    if (settings.jwks !== undefined) return new Users(settings, remoteKeys(settings.jwks, onFailure), now);
    const key = await readKey(settings);
    return new Users(settings, () => key, now);
  }

  /** @throws CallError `KHONSU_UNAUTHENTICATED`; `KHONSU_UNAVAILABLE` if the key set cannot be fetched */
  async authenticate(token: string): Promise<User> {
    const known = this.#verified.get(token);
    if (known !== undefined && this.#now() < known.until) return known.user;
    this.#verified.delete(token);
    const user = await this.#verify(token);
    if (this.#verified.size >= VERIFIED_COUNT_MAX) this.#verified.delete(this.#verified.keys().next().value!);
    const until = Math.min(this.#now() + VERIFIED_MS, (user.claims.exp as number) * 1000);
    this.#verified.set(token, { user, until });
    return user;
  }

  hasExpired(user: User): boolean {
    return this.#now() >= (user.claims.exp as number) * 1000;
  }

  async #verify(token: string): Promise<User> {
    const { algorithms, audience, issuer } = this.#settings;
    const currentDate = new Date(this.#now());
    const options = { algorithms, audience, issuer, currentDate, requiredClaims: ["sub", "exp"] };
    const { payload: claims } = await jwtVerify(token, this.#keyOf, options).catch((error) => {
      throw error instanceof CallError ? error : unauthenticated(reasonOf(error));
    });
    const { sub: id } = claims;
    if (typeof id !== "string" || id === "" || id.length > SUBJECT_LENGTH_MAX)
      throw unauthenticated(`its "sub" is not a string of 1 to ${SUBJECT_LENGTH_MAX} characters`);
    return frozenUser({ id, issuer, claims });
  }
}

function unauthenticated(why: string): CallError {
  return new CallError("KHONSU_UNAUTHENTICATED", `Cannot accept the token: ${why}`);
}

function reasonOf(error: unknown): string {
  if (error instanceof errors.JWTExpired) return "it has expired";
  if (error instanceof errors.JWTClaimValidationFailed)
    return `its "${error.claim}" is missing or not accepted`;
  if (error instanceof errors.JOSEAlgNotAllowed) return "it is not signed with an accepted algorithm";
  if (error instanceof errors.JWSInvalid || error instanceof errors.JWTInvalid)
    return "it is unknown, and not a JSON Web Token";
  return "it is not signed with a key of the issuer";
}

/** An issuer that is down must not look like a wrong token, or pages would sign their users out. */
function remoteKeys(address: string, onFailure: (error: unknown) => void): JWTVerifyGetKey {
  const keys = createRemoteJWKSet(new URL(address));
  const ofTheToken = [errors.JWKSNoMatchingKey, errors.JWKSMultipleMatchingKeys, errors.JOSENotSupported];
  return (header, token) =>
    keys(header, token).catch((error) => {
      if (ofTheToken.some((kind) => error instanceof kind)) throw error;
      onFailure(error);
      throw new CallError(
        "KHONSU_UNAVAILABLE",
        "Cannot check the token: the issuer's keys are not available",
      );
    });
}

async function readKey({ algorithms, keyFile }: UserSettings): Promise<KeyObject> {
  try {
    const text = (await readText(keyFile!)).trim();
    if (!algorithms[0]!.startsWith("HS")) return createPublicKey(text);
    // Anyone who knows a public key could sign tokens with its text.
    if (text.includes("-----BEGIN")) throw new Error(`${algorithms[0]} needs a secret, not a PEM file`);
    // RFC 7518, section 3.2: a secret is at least as long as the hash.
    const lengthMin = Math.max(...algorithms.map((name) => Number(name.slice("HS".length)) / 8));
    if (text.length < lengthMin) throw new Error(`a secret needs ${lengthMin} characters`);
    return createSecretKey(text, "utf8");
  } catch (cause) {
    const message = `Cannot use users.keyFile ${keyFile}: ${messageOf(cause)}`;
    throw new NodeError("KHONSU_CONFIG_INVALID", message, cause);
  }
}
