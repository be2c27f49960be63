/**
 * Stands in for an identity provider, and gives a token to anyone who types a name. A real one checks a
 * password first. The node needs only its issuer, the audience and the address of its public keys.
 */
import { createPrivateKey, createPublicKey, generateKeyPairSync } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { type JSONWebKeySet, SignJWT } from "jose";

export const AUDIENCE = "tickets";

export interface SignIn {
  readonly keySet: JSONWebKeySet;
  tokenFor(name: string): Promise<string>;
}

/** @param keyFile keeps the private key, so that open pages stay signed in after a restart */
export async function openSignIn(issuer: string, keyFile: string): Promise<SignIn> {
  if (!existsSync(keyFile)) {
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    await writeFile(keyFile, privateKey.export({ type: "pkcs8", format: "pem" }), { mode: 0o600 });
  }
  const pem = await readFile(keyFile);
  return {
    keySet: { keys: [createPublicKey(pem).export({ format: "jwk" })] },
    tokenFor: (name) =>
      new SignJWT()
        .setProtectedHeader({ alg: "ES256" })
        .setSubject(name)
        .setIssuer(issuer)
        .setAudience(AUDIENCE)
        .setExpirationTime("10 minutes")
        .sign(createPrivateKey(pem)),
  };
}
