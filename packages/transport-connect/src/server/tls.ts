/**
 * Certificates and keys of a listener and of those who dial it. They are PEM texts, read from files once.
 * Errors name the file.
 */

import { constants } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { messageOf } from "@khonsu/core/errors";
import { TransportError } from "../errors.ts";

/** Certificates and keys as PEM texts. */
export interface TlsIdentity {
  /** The certificate, followed by those up to its authority. */
  readonly certificate: string;
  readonly key: string;
  /**
   * The authority of the peers. The listener then asks for certificates, and only connections with one of
   * this authority may act as peers. A node that dials accepts only servers with a certificate of this
   * authority.
   */
  readonly peerAuthority?: string | undefined;
  /**
   * The authority of the clients. The listener then asks for certificates, and client routes may require one
   * of this authority (`needsCertificate` of `clientRoutes`). It must not be `peerAuthority`, whose
   * certificates identify nodes.
   */
  readonly clientAuthority?: string | undefined;
}

/** Paths of PEM files. */
export interface TlsFiles {
  readonly certificateFile: string;
  readonly keyFile: string;
  readonly peerAuthorityFile?: string | undefined;
  readonly clientAuthorityFile?: string | undefined;
}

/** @throws TransportError `KHONSU_TLS_INVALID`, which names the file, or the fault of certificate and key */
export async function readTlsFiles(files: TlsFiles): Promise<TlsIdentity> {
  const { certificateFile, clientAuthorityFile, keyFile, peerAuthorityFile } = files;
  const identity: TlsIdentity = {
    certificate: await read(certificateFile),
    key: await read(keyFile),
    ...(peerAuthorityFile !== undefined && { peerAuthority: await read(peerAuthorityFile) }),
    ...(clientAuthorityFile !== undefined && { clientAuthority: await read(clientAuthorityFile) }),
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
    // A resumed session has no chain of certificates, and would outlive a CA that was withdrawn.
    ...(caCertificates.length > 0 && { ca: caCertificates, secureOptions: constants.SSL_OP_NO_TICKET }),
  };
}

/** The authorities whose certificates a listener accepts. */
export function caCertificatesOf({ clientAuthority, peerAuthority }: TlsIdentity): string[] {
  return [peerAuthority, clientAuthority].filter((authority) => authority !== undefined);
}

async function read(path: string): Promise<string> {
  try {
    return await readFile(path, "utf8");
  } catch (cause) {
    throw new TransportError("KHONSU_TLS_INVALID", `Cannot read ${path}: ${messageOf(cause)}`, { cause });
  }
}
