/**
 * Bearer tokens from a file that is reloaded when it changes. Tokens are stored as SHA-256 digests. A token
 * is compared with all others in constant time, so that the response time reveals nothing about them.
 */

import { createHash, hash, timingSafeEqual } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { messageOf } from "@khonsu/core/errors";
import { TransportError } from "../../errors.ts";
import type { Authenticator, Principal } from "./principal.ts";

interface Entry {
  readonly principal: Principal;
  readonly digest: Uint8Array;
}

export interface TokenFileOptions {
  /**
   * A JSON file: `{ "tokens": [{ "name": "loader", "token": "…", "expires": "2027-01-01T00:00:00Z" }] }`. A
   * token has at least 16 characters. To keep it out of the file, give `sha256` instead, its digest in
   * hexadecimal. With `"readOnly": true` the client cannot write.
   */
  readonly path: string;
  /** Milliseconds since 1970. Default: the system clock. */
  readonly now?: () => number;
  /** The time between two checks of the file, in milliseconds. Default 1,000. */
  readonly pollMs?: number;
  /** Receives the error if a changed file cannot be used. Default: none. */
  readonly onFailure?: (error: TransportError) => void;
}

const TOKEN_LENGTH_MIN = 16;
const STRING = /"(?:[^"\\]|\\.)*"/g;
/** Comments are matched too, so that the strings inside them are passed over. */
const STRING_OR_COMMENT = /"((?:[^"\\\n]|\\.)*)"|(?:\/\/|#).*|\/\*[\s\S]*?\*\//g;

export class TokenFile implements Authenticator {
  /** Why the changed file cannot be used. The previous tokens that it still lists stay valid meanwhile. */
  problem: string | undefined;
  readonly #options: TokenFileOptions;
  readonly #now: () => number;
  readonly #timer: NodeJS.Timeout;
  /** The version of the file just before it was last read. */
  #version: string;
  #entries: readonly Entry[];

  /** @throws TransportError `KHONSU_TOKENS_INVALID`, which says what is wrong with the file */
  constructor(options: TokenFileOptions) {
    this.#options = options;
    this.#now = options.now ?? Date.now;
    this.#version = versionOf(options.path);
    this.#entries = parseTokens(options.path, readText(options.path));
    // `watchFile` misses a change that comes before its own first check.
    this.#timer = setInterval(() => this.#look(), options.pollMs ?? 1000);
    // The timer alone does not keep the process running.
    this.#timer.unref();
  }

  authenticate(token: string | undefined): Principal | undefined {
    if (token === undefined) return undefined;
    const digest = createHash("sha256").update(token).digest();
    let found: Principal | undefined;
    for (const entry of this.#entries) if (timingSafeEqual(entry.digest, digest)) found = entry.principal;
    if (found?.expiresAt !== undefined && found.expiresAt <= this.#now()) return undefined;
    return found;
  }

  /** The text of a file that admits the same clients, and reveals none of their tokens. */
  hashedText(): string {
    const tokens = this.#entries.map(({ digest, principal: { expiresAt, isReadOnly, name } }) => ({
      name,
      sha256: Buffer.from(digest).toString("hex"),
      expires: expiresAt === undefined ? undefined : new Date(expiresAt).toISOString(),
      readOnly: isReadOnly,
    }));
    return `${JSON.stringify({ tokens }, undefined, 2)}\n`;
  }

  /** Stops checking the file. */
  close(): void {
    clearInterval(this.#timer);
  }

  #look(): void {
    const { path } = this.#options;
    const version = versionOf(path);
    if (version === this.#version) return;
    this.#version = version;
    let text = "";
    try {
      text = readText(path);
      this.#entries = parseTokens(path, text);
      this.problem = undefined;
    } catch (error) {
      this.#entries = stillListed(this.#entries, text);
      this.problem = messageOf(error);
      if (error instanceof TransportError) this.#options.onFailure?.(error);
    }
  }
}

/** A string that changes when the file is changed, replaced or removed. */
function versionOf(path: string): string {
  try {
    // Unlike the time of modification, `ctime` also changes with the owner, and no tool can preserve it.
    const { ino, size, mtimeNs, ctimeNs } = statSync(path, { bigint: true });
    return [ino, size, mtimeNs, ctimeNs].join();
  } catch (error) {
    return messageOf(error);
  }
}

/**
 * The entries that stay valid while the file is not. Deleting the last entry of a list leaves a comma that
 * JSON forbids, and that must not keep the deleted token alive. A text without any known token is a damaged
 * or a wrong file, and revokes nothing.
 */
function stillListed(entries: readonly Entry[], text: string): readonly Entry[] {
  const strings = [...text.matchAll(STRING_OR_COMMENT)].flatMap((match) => match[1] ?? []);
  const digests = new Set(strings.flatMap((each) => [each.toLowerCase(), hash("sha256", each)]));
  const listed = entries.filter(({ digest }) => digests.has(Buffer.from(digest).toString("hex")));
  return listed.length > 0 ? listed : entries;
}

function readText(path: string): string {
  try {
    const bytes = readFileSync(path);
    // Tools of Windows write a byte-order mark, and some UTF-16.
    const encoding = bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : "utf-8";
    // Invalid bytes are no error, since the tokens that the file no longer lists must still be revoked.
    return new TextDecoder(encoding).decode(bytes);
  } catch (cause) {
    throw invalid(path, messageOf(cause), cause);
  }
}

function parseTokens(path: string, text: string): Entry[] {
  // Emptying the file is the quickest way to revoke all tokens, so it must not count as a mistake.
  if (text.trim() === "") return [];
  let content: unknown;
  try {
    content = JSON.parse(text);
  } catch (cause) {
    throw invalid(path, `it is not valid JSON${detailOf(cause as SyntaxError, text)}`);
  }
  if (!isObject(content) || !Array.isArray(content.tokens)) throw invalid(path, 'it has no list "tokens"');
  const entries = content.tokens.map((entry: unknown, index) =>
    toEntry(entry, (why) => invalid(path, `token ${index + 1} ${why}`)),
  );
  // The first entry would win, and an expiry set in the second would have no effect.
  const firstIndexes = new Map<string, number>();
  for (const [index, { digest }] of entries.entries()) {
    const text = Buffer.from(digest).toString("hex");
    const first = firstIndexes.get(text);
    if (first !== undefined) throw invalid(path, `token ${index + 1} is the same as token ${first + 1}`);
    firstIndexes.set(text, index);
  }
  return entries;
}

/** The parser's message may quote a token, so only its position is used. */
function detailOf({ message }: SyntaxError, text: string): string {
  const index = text.split(/\r\n?|\n/).findIndex((line) => /^[^"]*\/[/*]/.test(line.replace(STRING, "")));
  if (index >= 0) return ` (see line ${index + 1}): JSON has no comments`;
  return / at position \d+.*$/.exec(message)?.[0] ?? "";
}

function toEntry(entry: unknown, wrong: (why: string) => TransportError): Entry {
  if (!isObject(entry)) throw wrong("is not an object");
  const { name, token, sha256, expires, readOnly = false, ...rest } = entry;
  const unknown = Object.keys(rest)[0];
  // A long name may be a token, and the message is logged.
  if (unknown !== undefined)
    throw wrong(
      `has an unknown field${unknown.length < TOKEN_LENGTH_MIN ? ` ${JSON.stringify(unknown)}` : ""}`,
    );
  if (typeof name !== "string" || name === "") throw wrong('needs a "name"');
  const expiresAt = expires === undefined ? undefined : timeOf(expires);
  if (Number.isNaN(expiresAt))
    throw wrong('has an "expires" that is no date, such as "2027-01-01T00:00:00Z"');
  if (typeof readOnly !== "boolean") throw wrong('has a "readOnly" that is neither true nor false');
  const principal = { name, expiresAt, ...(readOnly && { isReadOnly: true }) };
  return { principal, digest: toDigest(token, sha256, wrong) };
}

/** A time without a zone is in UTC, so that nodes in different zones agree. */
function timeOf(text: unknown): number {
  if (typeof text !== "string") return Number.NaN;
  return Date.parse(/[T ]\d\d:\d\d(:[\d.]+)?$/.test(text) ? `${text}Z` : text);
}

function toDigest(token: unknown, sha256: unknown, wrong: (why: string) => TransportError): Uint8Array {
  if ((token === undefined) === (sha256 === undefined)) throw wrong('needs either "token" or "sha256"');
  if (token === undefined) {
    if (typeof sha256 !== "string" || !/^[0-9a-f]{64}$/i.test(sha256))
      throw wrong('has a "sha256" that is not 64 hexadecimal digits');
    return Buffer.from(sha256, "hex");
  }
  if (typeof token !== "string" || token.length < TOKEN_LENGTH_MIN) {
    throw wrong(`has a "token" of fewer than ${TOKEN_LENGTH_MIN} characters`);
  }
  return createHash("sha256").update(token).digest();
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function invalid(path: string, why: string, cause?: unknown): TransportError {
  return new TransportError("KHONSU_TOKENS_INVALID", `Cannot use the tokens of ${path}: ${why}`, { cause });
}
