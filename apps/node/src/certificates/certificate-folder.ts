/**
 * A folder with the certificates of a cluster. It holds two CAs, one for nodes and one for clients, and the
 * certificates that they signed. An existing CA is never replaced, so that every certificate that it signed
 * stays valid. Existing certificates are replaced only if the caller renews them. Only their owner can read
 * the private keys.
 */

import { mkdir, readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { messageOf } from "@khonsu/core/errors";
import { CommandError } from "../failure.ts";
import { described, type Issued, issue, issueCa } from "./issue.ts";

export type Kind = "node" | "client";

/** A node or client that needs a certificate. */
export interface Holder {
  readonly kind: Kind;
  /** The number of a node or the name of a client. */
  readonly name: string;
  readonly hosts: readonly string[];
}

export interface Written {
  readonly holder: Holder;
  /** The name of the certificate's files, without extensions. */
  readonly file: string;
  readonly until: Date;
  readonly hasIssuerName: boolean;
}

export const CAS: Readonly<Record<Kind, string>> = {
  node: "nodes-authority",
  client: "clients-authority",
};
const CA_DAYS = 3650;

/**
 * Creates a certificate for each holder. Creates any missing CAs first.
 *
 * @throws CommandError `KHONSU_FILE_FAILED`, also if a holder already has a certificate and `isRenewed` is
 *   false. Nothing is written in that case.
 */
export async function writeCertificates(
  folder: string,
  holders: readonly Holder[],
  { days, isRenewed }: { readonly days: number; readonly isRenewed: boolean },
): Promise<readonly Written[]> {
  const present = new Set(await namesIn(folder));
  const taken = holders
    .map(fileOf)
    .filter((file) => present.has(`${file}.pem`) || present.has(`${file}.key`));
  if (taken.length > 0 && !isRenewed) {
    throw new CommandError(
      `${taken.join(", ")} in ${folder} would be replaced: use --renew to replace them`,
      {
        code: "KHONSU_FILE_FAILED",
      },
    );
  }
  const caCertificates = {
    node: await caOf(folder, "node", present),
    client: await caOf(folder, "client", present),
  };
  const written: Written[] = [];
  for (const holder of holders) {
    const file = fileOf(holder);
    const issued = await issue(caCertificates[holder.kind], { name: file, hosts: holder.hosts, days });
    await writePair(folder, file, issued);
    const { hasIssuerName, until } = described(issued.certificate);
    written.push({ holder, file, until, hasIssuerName });
  }
  return written;
}

/** The holders that have a certificate in the folder, with the hosts that it names. */
export async function holdersIn(folder: string): Promise<readonly Holder[]> {
  const files = (await namesIn(folder)).flatMap((name) => name.match(/^(node|client)-(.+)\.pem$/) ?? []);
  const holders: Holder[] = [];
  for (let i = 0; i < files.length; i += 3) {
    const { hosts } = described(await textOf(folder, files[i]!));
    holders.push({ kind: files[i + 1] as Kind, name: files[i + 2]!, hosts });
  }
  return holders;
}

function fileOf({ kind, name }: Holder): string {
  return `${kind}-${name}`;
}

async function caOf(folder: string, kind: Kind, present: ReadonlySet<string>): Promise<Issued> {
  const file = CAS[kind];
  const parts = [`${file}.pem`, `${file}.key`].filter((name) => present.has(name));
  if (parts.length === 2)
    return { certificate: await textOf(folder, parts[0]!), key: await textOf(folder, parts[1]!) };
  if (parts.length === 1) {
    throw new CommandError(
      `${folder} has ${parts[0]} without its other half: restore the missing file, or use another folder`,
      { code: "KHONSU_FILE_FAILED" },
    );
  }
  // The names are distinct, because TLS looks up the issuer of a certificate by name.
  const suffix = Math.floor(Math.random() * 2 ** 32).toString(36);
  const authority = await issueCa(`Khonsu ${kind}s ${suffix}`, CA_DAYS);
  await writePair(folder, file, authority);
  return authority;
}

/** A process that reads the files concurrently sees the old or the new files, never a partial one. */
async function writePair(folder: string, file: string, { certificate, key }: Issued): Promise<void> {
  const files = [
    [`${file}.key`, key, 0o600],
    [`${file}.pem`, certificate, 0o644],
  ] as const;
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    for (const [name, text, mode] of files) await writeFile(join(folder, `.${name}.new`), text, { mode });
    for (const [name] of files) await rename(join(folder, `.${name}.new`), join(folder, name));
  } catch (cause) {
    throw failed(`write to ${folder}`, cause);
  }
}

async function textOf(folder: string, name: string): Promise<string> {
  try {
    return await readFile(join(folder, name), "utf8");
  } catch (cause) {
    throw failed(`read ${join(folder, name)}`, cause);
  }
}

async function namesIn(folder: string): Promise<readonly string[]> {
  try {
    return (await readdir(folder)).sort();
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw failed(`read ${folder}`, cause);
  }
}

function failed(what: string, cause: unknown): CommandError {
  return new CommandError(`Cannot ${what}: ${messageOf(cause)}`, { code: "KHONSU_FILE_FAILED", cause });
}
