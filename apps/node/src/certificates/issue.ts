/**
 * Creates X.509 certificates for TLS between nodes and clients: CAs, and the certificates that they sign. The
 * keys use the curve P-256, which every TLS library supports.
 */
import "reflect-metadata";
import { randomBytes } from "node:crypto";
import { isIP } from "node:net";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type Extension,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from "@peculiar/x509";

/** A certificate and its private key, as PEM. */
export interface Issued {
  readonly certificate: string;
  readonly key: string;
}

export interface Subject {
  readonly name: string;
  /** The host names and IP addresses of a node; none for a client. */
  readonly hosts: readonly string[];
  readonly days: number;
}

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const DAY_MS = 86_400_000;
/** Certificates are valid from an hour ago, so that machines with a slow clock accept them. */
const HEAD_START_MS = 3_600_000;

export async function issueCa(name: string, days: number): Promise<Issued> {
  const keys = await newKeys();
  const { subject, ...rest } = common(name, days);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    ...rest,
    name: subject,
    keys,
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { certificate: pemOf(certificate), key: await keyPem(keys.privateKey) };
}

/** Signs a new key. The certificate expires no later than the CA's. */
export async function issue(authority: Issued, { days, hosts, name }: Subject): Promise<Issued> {
  const issuer = new X509Certificate(authority.certificate);
  const signingKey = await crypto.subtle.importKey(
    "pkcs8",
    PemConverter.decodeFirst(authority.key),
    ALGORITHM,
    false,
    ["sign"],
  );
  const keys = await newKeys();
  const usages = [ExtendedKeyUsage.clientAuth];
  if (hosts.length > 0) usages.unshift(ExtendedKeyUsage.serverAuth);
  const extensions: Extension[] = [
    new BasicConstraintsExtension(false, undefined, true),
    new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
    new ExtendedKeyUsageExtension(usages),
    await SubjectKeyIdentifierExtension.create(keys.publicKey),
    await AuthorityKeyIdentifierExtension.create(issuer.publicKey),
  ];
  if (hosts.length > 0) {
    const names = hosts.map((host) => ({
      type: isIP(host) > 0 ? ("ip" as const) : ("dns" as const),
      value: host,
    }));
    extensions.push(new SubjectAlternativeNameExtension(names));
  }
  const { notAfter, ...rest } = common(name, days);
  const latest = issuer.notAfter.getTime();
  const certificate = await X509CertificateGenerator.create({
    ...rest,
    notAfter: new Date(Math.min(notAfter.getTime(), latest)),
    issuer: issuer.subjectName,
    publicKey: keys.publicKey,
    signingKey,
    extensions,
  });
  return { certificate: pemOf(certificate), key: await keyPem(keys.privateKey) };
}

export interface Description {
  readonly until: Date;
  readonly hosts: readonly string[];
  /** False for a certificate from a CA with an empty name, as earlier releases created them. */
  readonly hasIssuerName: boolean;
}

export function described(certificate: string): Description {
  const parsed = new X509Certificate(certificate);
  const names = parsed.getExtension(SubjectAlternativeNameExtension)?.names.items ?? [];
  return {
    until: parsed.notAfter,
    hosts: names.map(({ value }) => value),
    hasIssuerName: parsed.issuer !== "",
  };
}

function common(name: string, days: number) {
  const now = Date.now();
  return {
    subject: [{ CN: [name] }],
    // Strict verifiers require a positive number without leading zeros.
    serialNumber: `40${randomBytes(16).toString("hex")}`,
    notBefore: new Date(now - HEAD_START_MS),
    notAfter: new Date(now + days * DAY_MS),
    signingAlgorithm: ALGORITHM,
  };
}

type KeyPair = Awaited<ReturnType<typeof newKeys>>;

function newKeys() {
  return crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
}

async function keyPem(key: KeyPair["privateKey"]): Promise<string> {
  return `${PemConverter.encode(await crypto.subtle.exportKey("pkcs8", key), "PRIVATE KEY")}\n`;
}

function pemOf(certificate: X509Certificate): string {
  return `${certificate.toString("pem")}\n`;
}
