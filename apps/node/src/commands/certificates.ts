/** `khonsu certificates`: creates the certificates for mutual TLS between nodes and clients. */
import { Command, InvalidArgumentError } from "commander";
import type { Holder } from "../certificates/certificate-folder.ts";
import { clientOf, initialMembersOf, nodeOf } from "../certificates/holders.ts";
import { wholeNumber } from "../flags/options.ts";

interface CertificateFlags {
  readonly node: readonly Holder[];
  readonly client: readonly Holder[];
  readonly config?: string;
  readonly days: number;
  readonly renew?: true;
}

export function certificatesCommand(): Command {
  return new Command("certificates")
    .description(
      `Creates certificates for mutual TLS: one CA for nodes, one for clients, and a certificate with its key for each named node and client. Existing CAs are kept. Prints the settings to add to the configuration.`,
    )
    .argument("[folder]", "directory for the certificates and keys", "certificates")
    .option(
      "--node <number=hosts>",
      "a node and its host names, separated by commas; may be repeated",
      collect(nodeOf, "Expected a number and hosts, such as 1=10.0.0.1,db-1.example."),
      [],
    )
    .option(
      "--client <name>",
      "name of a client; may be repeated",
      collect(clientOf, "Expected letters, digits, dots and dashes."),
      [],
    )
    .option("--config <file>", "a node's configuration: all nodes under `bootstrap` get a certificate")
    .option("--days <days>", "validity of the certificates in days", wholeNumber(1, 3650), 397)
    .option(
      "--renew",
      "replace existing certificates; without names, those of all nodes and clients in the folder",
    )
    .action(certificates);
}

function collect(parse: (text: string) => Holder | undefined, expected: string) {
  return (text: string, earlier: readonly Holder[]): readonly Holder[] => {
    const holder = parse(text);
    if (holder === undefined) throw new InvalidArgumentError(expected);
    return [...earlier, holder];
  };
}

async function certificates(folder: string, flags: CertificateFlags): Promise<void> {
  const { holdersIn, writeCertificates } = await import("../certificates/certificate-folder.ts");
  const named = [...initialMembersOf(await initialMembersIn(flags.config)), ...flags.node, ...flags.client];
  const holders = named.length === 0 && flags.renew ? await holdersIn(folder) : named;
  const { CommandError } = await import("../failure.ts");
  if (holders.length === 0) {
    throw new CommandError(
      flags.renew
        ? `There is no certificate to renew in ${folder}`
        : "Name the nodes and clients that need one, with --node, --client or --config; --help has an example",
      { code: "KHONSU_INVALID_OPTION" },
    );
  }
  const twice = holders.find((holder, i) => holders.findIndex((other) => isSame(other, holder)) < i);
  if (twice !== undefined)
    throw new CommandError(`${twice.kind} ${twice.name} is named twice`, { code: "KHONSU_INVALID_OPTION" });
  const written = await writeCertificates(folder, holders, {
    days: flags.days,
    isRenewed: flags.renew === true,
  });
  const { configurationText } = await import("../certificates/configuration-text.ts");
  process.stdout.write(configurationText(folder, written));
  if (written.some(({ hasIssuerName }) => !hasIssuerName)) {
    process.stderr.write(
      `khonsu: the CA in ${folder} has an empty name, so curl, Java and Python reject its certificates. Create new CAs in another folder; docs/security.md shows how to switch without downtime\n`,
    );
  }
}

function isSame(a: Holder, b: Holder): boolean {
  return a.kind === b.kind && a.name === b.name;
}

async function initialMembersIn(file: string | undefined) {
  if (file === undefined) return [];
  const { loadConfig } = await import("../node/config/load.ts");
  return (await loadConfig({ file })).bootstrap ?? [];
}
