/**
 * Authenticates the users of an app by their JSON Web Tokens. This is deliberately not an `Authenticator`:
 * a caller that one of those accepts may read all data. Only the app's route has an instance (AP-12).
 */
import { CallError, type User } from "@khonsu/app";
import { frozenUser } from "@khonsu/app/internal";
import { decodeProtectedHeader, errors, type JWTPayload, jwtVerify } from "jose";
import type { UserSettings } from "../node/config/app-settings.ts";
import type { UserKey } from "./key-sources.ts";
import { UserKeys, type UserKeysOptions } from "./user-keys.ts";

export interface UsersOptions extends UserKeysOptions {
  /** Milliseconds since 1970. */
  readonly wallClock: () => number;
}

export interface VerifiedUser {
  readonly user: User;
  /** False once the token has expired or its key is withdrawn. It verifies no signature. */
  readonly isValid: () => boolean;
}

/** A signature costs more than a call, so this many verified tokens are remembered. */
const VERIFIED_COUNT_MAX = 10_000;
/** OpenID Connect Core 1.0, section 2. The subject is part of each stored outcome. */
export const SUBJECT_LENGTH_MAX = 255;
/** How far the issuer's clock may be ahead when a token begins. Its end has no such leeway. */
const LEEWAY_SECONDS = 60;
const MALFORMED = "it is unknown, and not a JSON Web Token";
const EXPIRED = "it has expired";

export class Users {
  readonly #settings: UserSettings;
  readonly #options: UsersOptions;
  readonly #keys: UserKeys;
  /** By token, oldest first. */
  readonly #verified = new Map<string, VerifiedUser>();

  private constructor(settings: UserSettings, options: UsersOptions) {
    this.#settings = settings;
    this.#options = options;
    this.#keys = new UserKeys(options);
  }

  /** @throws NodeError `KHONSU_CONFIG_INVALID` if the key file cannot be used */
  static async open(settings: UserSettings, options: UsersOptions): Promise<Users> {
    const users = new Users(settings, options);
    await users.#keys.open();
    return users;
  }

  get issuer(): string {
    return this.#settings.issuer;
  }

  get warnings(): readonly string[] {
    const { problem } = this.#keys;
    return problem === undefined
      ? []
      : [`it cannot renew the keys of ${this.#options.source.name}: ${problem}`];
  }

  /** @throws CallError `KHONSU_UNAUTHENTICATED`; `KHONSU_UNAVAILABLE` if the key set cannot be fetched */
  async authenticate(token: string): Promise<VerifiedUser> {
    const known = this.#verified.get(token);
    if (known?.isValid()) return known;
    this.#verified.delete(token);
    const verified = await this.#verify(token);
    if (this.#verified.size >= VERIFIED_COUNT_MAX) this.#verified.delete(this.#verified.keys().next().value!);
    this.#verified.set(token, verified);
    return verified;
  }

  /** Calls `listener` after each withdrawal of a key, until the returned function is called. */
  onWithdrawal(listener: () => void): () => void {
    this.#keys.listeners.add(listener);
    return () => this.#keys.listeners.delete(listener);
  }

  close(): void {
    this.#keys.close();
  }

  async #verify(token: string): Promise<VerifiedUser> {
    const kid = this.#keyNameIn(token);
    const found = await this.#keys.find({ kid, token }, (key) => this.#verifyWith(token, key));
    if (found === "absent") throw unauthenticated("it is not signed with a key of the issuer");
    if (found !== "unknown") return found;
    // This must not look like a wrong token, or pages would sign their users out.
    throw new CallError("KHONSU_UNAVAILABLE", "Cannot check the token: the issuer's keys are not available");
  }

  /** A token that no key could verify causes no request to the issuer. */
  #keyNameIn(token: string): string | undefined {
    let header: { readonly alg?: unknown; readonly kid?: unknown };
    try {
      header = decodeProtectedHeader(token);
    } catch {
      throw unauthenticated(MALFORMED);
    }
    if (!this.#settings.algorithms.includes(header.alg as string))
      throw unauthenticated("it is not signed with an accepted algorithm");
    return typeof header.kid === "string" ? header.kid : undefined;
  }

  /** Undefined if the key has not signed the token. */
  async #verifyWith(token: string, key: UserKey): Promise<VerifiedUser | undefined> {
    const { algorithms, issuer } = this.#settings;
    const { wallClock } = this.#options;
    const times = { currentDate: new Date(wallClock()), clockTolerance: LEEWAY_SECONDS };
    const options = { algorithms, issuer, requiredClaims: ["sub", "exp"], ...times };
    const verified = await jwtVerify(token, key.resolve, options).catch((error) => {
      const reason = reasonOf(error);
      if (reason !== undefined) throw unauthenticated(reason);
    });
    if (!verified) return undefined;
    const { payload: claims } = verified;
    const hasExpired = () => wallClock() >= claims.exp! * 1000;
    if (!this.#isAudience(claims)) throw unauthenticated(notAccepted("aud"));
    if (hasExpired()) throw unauthenticated(EXPIRED);
    const { sub: id } = claims;
    if (typeof id !== "string" || id === "" || id.length > SUBJECT_LENGTH_MAX)
      throw unauthenticated(`its "sub" is not a string of 1 to ${SUBJECT_LENGTH_MAX} characters`);
    // The key may have been withdrawn meanwhile.
    if (!this.#keys.has(key)) return undefined;
    return { user: frozenUser({ id, issuer, claims }), isValid: () => !hasExpired() && this.#keys.has(key) };
  }

  /** RFC 7519, section 4.1.3: a token that names only other audiences is refused with any setting. */
  #isAudience({ aud }: JWTPayload): boolean {
    const { allowMissingAudience, audience } = this.#settings;
    if (aud === undefined) return allowMissingAudience === true;
    return audience !== undefined && [aud].flat().includes(audience);
  }
}

function unauthenticated(why: string): CallError {
  return new CallError("KHONSU_UNAUTHENTICATED", `Cannot accept the token: ${why}`);
}

function notAccepted(claim: string): string {
  return `its "${claim}" is missing or not accepted`;
}

/** Undefined if another key may verify the token. */
function reasonOf(error: unknown): string | undefined {
  if (error instanceof errors.JWTExpired) return EXPIRED;
  if (error instanceof errors.JWTClaimValidationFailed) return notAccepted(error.claim);
  return error instanceof errors.JWSInvalid || error instanceof errors.JWTInvalid ? MALFORMED : undefined;
}
