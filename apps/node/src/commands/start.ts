/** `khonsu start`: runs a node without a configuration file, alone or in a cluster. */
import { Command, Option } from "commander";
import { wholeNumber } from "./options.ts";

interface StartFlags {
  readonly data?: string;
  readonly join?: string | true;
  readonly host?: string;
  readonly port?: number;
  readonly set: readonly string[];
  readonly certificate?: string;
  readonly key?: string;
  readonly ca?: string;
  readonly tokens?: string;
}

/** The settings that have a flag of their own. */
const SETTING_FLAGS = {
  certificate: "tls.certificate",
  key: "tls.key",
  ca: "tls.peerAuthority",
  tokens: "tokens",
} as const;

/** After this many milliseconds the command prints what the node is waiting for. */
const SILENT_MS = 3000;

export function startCommand(): Command {
  return new Command("start")
    .description(
      "Runs a node on this machine until Ctrl-C, without a configuration: the first one alone, those with --join as a cluster. Commands find it without options. Started again it goes on with its data.",
    )
    .addOption(
      new Option(
        "--data <folder>",
        "where the node keeps its data (default: a folder of the user, which the output names)",
      ).env("KHONSU_DATA"),
    )
    .addOption(
      new Option(
        "--join [host:port]",
        "become a member of the cluster of this node (default: of the one that runs on this machine)",
      ).env("KHONSU_JOIN"),
    )
    .addOption(
      new Option(
        "--host <address>",
        "of this machine, for others to reach the node (default: only this machine can)",
      ).env("KHONSU_LISTEN_HOST"),
    )
    .addOption(
      new Option("--port <port>", "to listen on (default: 50052, or the next one that is free)")
        .env("KHONSU_LISTEN_PORT")
        .argParser(wholeNumber(1, 65_535)),
    )
    .option("--certificate <file>", "certificate (PEM) of this node, which turns on TLS")
    .option("--key <file>", "private key (PEM) of --certificate")
    .option("--ca <file>", "CA certificate (PEM) used to verify other nodes")
    .option("--tokens <file>", "JSON file with the bearer tokens that clients need")
    .option(
      "--set <path=value>",
      "a setting as of khonsu serve, such as placement.shards=4; may be repeated",
      (value: string, earlier: readonly string[]) => [...earlier, value],
      [],
    )
    .action(start);
}

async function start(flags: StartFlags): Promise<void> {
  const { data, join, host, port } = flags;
  const named = Object.entries(SETTING_FLAGS).flatMap(([flag, setting]) => {
    const value = flags[flag as keyof typeof SETTING_FLAGS];
    return value === undefined ? [] : [`${setting}=${value}`];
  });
  const settings = [...named, ...flags.set];
  const [
    { openChosenNode },
    { runUntilStopped },
    { addressesHere, announceNode },
    { commandName },
    { welcome },
    { paceCollections },
  ] = await Promise.all([
    import("../start/choose-node.ts"),
    import("../node/run-until-stopped.ts"),
    import("../start/running-nodes.ts"),
    import("../start/command-name.ts"),
    import("../start/welcome.ts"),
    import("../node/collection-pace.ts"),
  ]);
  paceCollections();
  const onWarning = (message: string) => process.stderr.write(`khonsu: ${message}\n`);
  const opened = await openChosenNode({ data, join, host, port, settings, onWarning });
  const { config, folder, node, secret } = opened;
  announceNode(opened);
  const waiting = setTimeout(() => {
    process.stderr.write(`khonsu: node ${node.node} waits: ${node.status().problems.join("; ")}\n`);
  }, SILENT_MS);
  await runUntilStopped(node, () => {
    clearTimeout(waiting);
    const status = node.status();
    announceNode(opened);
    const isFound = addressesHere().includes(node.address);
    process.stdout.write(welcome({ command: commandName(), status, folder, isFound, config, secret }));
  });
}
