/** An issuer of users' tokens. */
import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type JWTPayload, SignJWT } from "jose";

export const USERS = { issuer: "https://login.example", audience: "tickets" };
export const KEYS = generateKeyPairSync("ec", { namedCurve: "P-256" });

/** Returns the path of the file. */
export function writeUserKey(directory: string): string {
  const path = join(directory, "users.pem");
  writeFileSync(path, KEYS.publicKey.export({ type: "spki", format: "pem" }));
  return path;
}

export function userToken(
  sub: string,
  claims: Readonly<Record<string, unknown>> = {},
  key: KeyObject | Uint8Array = KEYS.privateKey,
  kid?: string,
): Promise<string> {
  const exp = Math.floor(Date.now() / 1000) + 3600;
  const payload: JWTPayload = { sub, iss: USERS.issuer, aud: USERS.audience, exp, ...claims };
  return new SignJWT(payload)
    .setProtectedHeader({ alg: key instanceof Uint8Array ? "HS256" : "ES256", ...(kid && { kid }) })
    .sign(key);
}
