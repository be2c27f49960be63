/**
 * Stands in for an identity provider, and gives a token to anyone who types a name. A real one checks a
 * password first. The node needs only its issuer, the audience and the address of its public keys.
 */
import { calculateJwkThumbprint, exportJWK, generateKeyPair, SignJWT } from "jose";

export const AUDIENCE = "tickets";

const { privateKey, publicKey } = await generateKeyPair("ES256");
const jwk = await exportJWK(publicKey);
const kid = await calculateJwkThumbprint(jwk);

export const KEY_SET = { keys: [{ ...jwk, kid }] };

export function tokenFor(name: string, issuer: string): Promise<string> {
  return new SignJWT()
    .setProtectedHeader({ alg: "ES256", kid })
    .setSubject(name)
    .setIssuer(issuer)
    .setAudience(AUDIENCE)
    .setExpirationTime("10 minutes")
    .sign(privateKey);
}
