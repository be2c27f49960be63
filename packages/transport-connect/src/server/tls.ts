/**
 * Certificates and keys of a listener and of its callers. They are PEM strings, read from files once. Errors
 * name the file.
 */

import { constants, X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { messageOf } from "@khonsu/core/errors";
import { TransportError } from "../errors.ts";

/** PEM-encoded certificates and keys. */
export interface TlsIdentity {
  /** The certificate, followed by its intermediate certificates. */
  readonly certificate: string;
  readonly key: string;
  /**
   * The peer CA. The listener then requests certificates, and only connections with a certificate signed by
   * this CA may act as peers. A dialling node accepts only servers with such a certificate.
   */
  readonly peerCa?: string | undefined;
  /**
   * The client CA. The listener then requests certificates, and client routes may require one signed by this
   * CA (`needsCertificate` of `clientRoutes`). It must differ from `peerCa`, whose certificates
   * identify nodes.
   */
  readonly clientCa?: string | undefined;
}

/** Paths of PEM files. */
export interface TlsFiles {
  readonly certificateFile: string;
  readonly keyFile: string;
  readonly peerCaFile?: string | undefined;
  readonly clientCaFile?: string | undefined;
}

/**
 * @throws TransportError `KHONSU_TLS_INVALID`, which names the file, or the problem with the certificate and
 * key
 */
export async function readTlsFiles(files: TlsFiles): Promise<TlsIdentity> {
  const { certificateFile, clientCaFile, keyFile, peerCaFile } = files;
  const identity: TlsIdentity = {
    certificate: await read(certificateFile),
    key: await read(keyFile),
    ...(peerCaFile !== undefined && { peerCa: await readCa(peerCaFile) }),
    ...(clientCaFile !== undefined && { clientCa: await readCa(clientCaFile) }),
  };
  assertUsable(identity);
  return identity;
}

/** @throws TransportError `KHONSU_TLS_INVALID` if certificate and key are invalid or do not match */
export function assertUsable(identity: TlsIdentity): void {
  try {
    createSecureContext(secureContextOf(identity));
  } catch (cause) {
    throw new TransportError("KHONSU_TLS_INVALID", `Cannot use the certificate: ${messageOf(cause)}`, {
      cause,
    });
  }
}

/** The options of a listener that depend on the certificates. */
export function secureContextOf(identity: TlsIdentity): SecureContextOptions {
  const { certificate, key } = identity;
  const caCertificates = caCertificatesOf(identity);
  return {
    cert: certificate,
    key,
    minVersion: "TLSv1.2",
    // A resumed session has no certificate chain, and would outlive a CA that was removed.
    ...(caCertificates.length > 0 && { ca: caCertificates, secureOptions: constants.SSL_OP_NO_TICKET }),
  };
}

/** The CAs whose certificates a listener accepts. */
export function caCertificatesOf({ clientCa, peerCa }: TlsIdentity): string[] {
  return [peerCa, clientCa].filter((ca) => ca !== undefined);
}

/** Node ignores text that is no certificate, so a half-written file would replace the CA with none. */
async function readCa(path: string): Promise<string> {
  // OpenSSL needs each marker on its own line, which joined files may lack.
  const pem = (await read(path)).replaceAll("----------BEGIN", "-----\n-----BEGIN");
  if (hasWholeCertificates(pem)) return pem;
  throw new TransportError("KHONSU_TLS_INVALID", `Cannot use ${path}: it lacks a certificate, or is damaged`);
}

/** @throws Error if one is damaged */
export function certificatesIn(pem = ""): X509Certificate[] {
  const texts = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return texts.map((text) => new X509Certificate(text));
}

/**
 * `certificatesIn` skips a certificate that is cut off or has a damaged marker. Such a certificate leaves a
 * marker behind, so the markers are counted: a whole file has two for each certificate found.
 */
function hasWholeCertificates(pem: string): boolean {
  try {
    const { length } = certificatesIn(pem);
    return length > 0 && 2 * length === pem.match(/-----(BEGIN|END) CERTIFICATE-----/g)!.length;
  } catch {
    return false;
  }
}

async function read(path: string): Promise<string> {
  try {
    const text = await readFile(path, "utf8");
    // Node would take it for no certificate or no key.
    if (text === "") throw new Error("it is empty");
    return text;
  } catch (cause) {
    throw new TransportError("KHONSU_TLS_INVALID", `Cannot read ${path}: ${messageOf(cause)}`, { cause });
  }
}
