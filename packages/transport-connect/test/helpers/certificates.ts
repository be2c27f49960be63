/**
 * Creates certificates for tests: a certificate authority, and certificates that it has signed. They are new
 * in each run.
 */
import { generate } from "selfsigned";
import type { TlsIdentity } from "../../src/internal.ts";

export interface TestCa {
  readonly certificate: string;
  readonly key: string;
}

const BASE = { keyType: "ec", algorithm: "sha256" } as const;

export async function makeCa(name: string): Promise<TestCa> {
  const pems = await generate([{ name: "commonName", value: name }], {
    ...BASE,
    extensions: [
      { name: "basicConstraints", cA: true, critical: true },
      { name: "keyUsage", keyCertSign: true, cRLSign: true, critical: true },
    ],
  });
  return { certificate: pems.cert, key: pems.private };
}

/** A certificate for 127.0.0.1 that is valid for both ends of a connection, together with the peer CA. */
export async function signedBy(ca: TestCa, name = "node", notBeforeDate?: Date): Promise<TlsIdentity> {
  const pems = await generate([{ name: "commonName", value: name }], {
    ...BASE,
    ...(notBeforeDate && { notBeforeDate }),
    ca: { key: ca.key, cert: ca.certificate },
    extensions: [
      { name: "basicConstraints", cA: false },
      { name: "subjectAltName", altNames: [{ type: 7, ip: "127.0.0.1" }] },
      { name: "extKeyUsage", serverAuth: true, clientAuth: true },
    ],
  });
  return { certificate: pems.cert, key: pems.private, peerCa: ca.certificate };
}
