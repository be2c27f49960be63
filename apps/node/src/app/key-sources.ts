/** Reads the keys that sign users' tokens: from the issuer's key set, or from a file. */
import { createHash, createPublicKey, createSecretKey, type KeyObject } from "node:crypto";
import { messageOf } from "@khonsu/core/errors";
import { createLocalJWKSet, createRemoteJWKSet, type JWK, type JWTVerifyGetKey } from "jose";
import type { UserSettings } from "../node/config/app-settings.ts";
import { NodeError } from "../node/config/errors.ts";
import { readText } from "../read-text.ts";

export interface UserKey {
  /** Equal for the same key in each reading. */
  readonly id: string;
  /** The name by which tokens select the key, if it has one. */
  readonly kid: string | undefined;
  readonly resolve: JWTVerifyGetKey;
}

export interface KeySource {
  /** The name of its setting. */
  readonly name: string;
  /** Whether it belongs to the issuer. Then it may be down, and must not be read too often. */
  readonly isRemote: boolean;
  read(): Promise<readonly UserKey[]>;
}

const PUBLIC_KEY = /-----BEGIN (?:RSA )?PUBLIC KEY-----[^-]*-----END (?:RSA )?PUBLIC KEY-----/g;

export function keySourceOf(settings: UserSettings): KeySource {
  if (settings.jwks === undefined)
    return { name: "users.keyFile", isRemote: false, read: () => readKeyFile(settings) };
  const keySet = createRemoteJWKSet(new URL(settings.jwks));
  const read = async (): Promise<UserKey[]> => {
    await keySet.reload();
    return keySet.jwks()!.keys.map(publishedKey);
  };
  return { name: "users.jwks", isRemote: true, read };
}

function publishedKey(jwk: JWK): UserKey {
  const { alg, crv, e, key_ops, kid, kty, n, use, x, y } = jwk;
  const id = JSON.stringify([kid, kty, crv, n, e, x, y, alg, use, key_ops]);
  return { id, kid, resolve: createLocalJWKSet({ keys: [jwk] }) };
}

/** @throws NodeError `KHONSU_CONFIG_INVALID` */
async function readKeyFile({ algorithms, keyFile }: UserSettings): Promise<UserKey[]> {
  try {
    const text = (await readText(keyFile!)).trim();
    // Removing the last key withdraws it like any other. An error would leave it in use.
    if (text === "") return [];
    if (algorithms[0]!.startsWith("HS")) return [fileKey(text, secretOf(text, algorithms))];
    // Of a certificate chain only the first key counts, or its CA could sign tokens.
    const blocks = text.match(PUBLIC_KEY) ?? [];
    const hasOnlyKeys = blocks.length > 0 && blocks.length === text.split("-----BEGIN").length - 1;
    return (hasOnlyKeys ? blocks : [text]).map((pem) => {
      const key = createPublicKey(pem);
      return fileKey(key.export({ type: "spki", format: "der" }), key);
    });
  } catch (cause) {
    const message = `Cannot use users.keyFile ${keyFile}: ${messageOf(cause)}`;
    throw new NodeError("KHONSU_CONFIG_INVALID", message, cause);
  }
}

function secretOf(text: string, algorithms: readonly string[]): KeyObject {
  // Anyone who knows a public key could sign tokens with its text.
  if (text.includes("-----BEGIN")) throw new Error(`${algorithms[0]} needs a secret, not a PEM file`);
  // RFC 7518, section 3.2: a secret is at least as long as the hash.
  const lengthMin = Math.max(...algorithms.map((name) => Number(name.slice("HS".length)) / 8));
  if (text.length < lengthMin) throw new Error(`a secret needs ${lengthMin} characters`);
  return createSecretKey(text, "utf8");
}

function fileKey(contents: string | Buffer, key: KeyObject): UserKey {
  return { id: createHash("sha256").update(contents).digest("hex"), kid: undefined, resolve: () => key };
}
