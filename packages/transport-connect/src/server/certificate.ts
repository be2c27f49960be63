/**
 * Determines which CA signed the certificate of a connection when peers and clients have different CAs. TLS
 * has already validated the certificate. This file follows its chain by signature rather than by name,
 * because two CAs may have the same name. In case of doubt, the certificate belongs to neither.
 */
import { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate, TLSSocket, Server as TlsServer } from "node:tls";
import { certificatesIn, type TlsIdentity } from "./tls.ts";

export interface CertifiedAs {
  /** Whether the peer CA signed the certificate. */
  readonly isPeer: boolean;
  /** Whether the client CA signed the certificate. */
  readonly isClient: boolean;
}

const NEITHER: CertifiedAs = { isPeer: false, isClient: false };
/** The longest chain that is followed. */
const CHAIN_MAX = 8;
/**
 * The result is cached on the connection. HTTP/2 requests see the connection through a proxy that forwards
 * properties.
 */
const CERTIFIED = Symbol("certified as");

const chains = new WeakMap<TLSSocket, readonly X509Certificate[]>();

/**
 * Makes the server keep the chain of each connection. Node may drop the intermediate certificates in its
 * own `secure` listener, before it reports the connection. `keylog` gives access to the socket earlier.
 */
export function keepChains(server: TlsServer): void {
  server.on("keylog", (_line, socket) => {
    if (chains.has(socket)) return;
    chains.set(socket, []);
    socket.prependOnceListener("secure", () => chains.set(socket, chainOf(socket)));
  });
}

/** Records the CA of each new connection. One function serves a whole listener. */
export function certifier({ clientCa, peerCa }: TlsIdentity): (socket: TLSSocket) => void {
  const peers = certificatesIn(peerCa);
  const clients = certificatesIn(clientCa);
  return (socket) => {
    if (!socket.authorized) return;
    const chain = chains.get(socket) ?? [];
    const certified = { isPeer: isSignedBy(chain, peers), isClient: isSignedBy(chain, clients) };
    (socket as { [CERTIFIED]?: CertifiedAs })[CERTIFIED] = certified;
  };
}

export function certifiedAs(socket: object): CertifiedAs {
  return (socket as { readonly [CERTIFIED]?: CertifiedAs })[CERTIFIED] ?? NEITHER;
}

/** The certificate of the other side, followed by its issuers. */
function chainOf(socket: TLSSocket): X509Certificate[] {
  const chain: X509Certificate[] = [];
  let current: Partial<DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true);
  while (current?.raw !== undefined && chain.length < CHAIN_MAX) {
    chain.push(new X509Certificate(current.raw));
    current = current.issuerCertificate === current ? undefined : current.issuerCertificate;
  }
  return chain;
}

/** Whether signatures lead from the first certificate of `chain` to one of `caCertificates`. */
export function isSignedBy(
  chain: readonly X509Certificate[],
  caCertificates: readonly X509Certificate[],
): boolean {
  for (const [index, current] of chain.entries()) {
    if (caCertificates.some((ca) => ca.fingerprint256 === current.fingerprint256)) return true;
    if (caCertificates.some((ca) => isIssued(current, ca))) return true;
    const next = chain[index + 1];
    if (next === undefined || !next.ca || !isIssued(current, next)) return false;
  }
  return false;
}

function isIssued(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

/** When the first certificate of each kind expires, in milliseconds since 1970. */
export function expiriesOf(identity: TlsIdentity): ReadonlyMap<Exclude<keyof TlsIdentity, "key">, number> {
  const kinds = ["certificate", "peerCa", "clientCa"] as const;
  const ends = kinds.flatMap((kind) => {
    const all = certificatesIn(identity[kind]).map(({ validTo }) => Date.parse(validTo));
    return all.length === 0 ? [] : [[kind, Math.min(...all)] as const];
  });
  return new Map(ends);
}
