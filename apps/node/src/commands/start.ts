/** `khonsu start`: runs a node without a configuration file, alone or in a cluster. */
import { Command, Option } from "commander";
import { wholeNumber } from "../flags/options.ts";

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
  readonly app?: string;
  readonly watch?: true;
}

/** The settings that have their own flag. */
const SETTING_FLAGS = {
  certificate: "tls.certificate",
  key: "tls.key",
  ca: "tls.peerCa",
  tokens: "tokens",
  app: "app.module",
} as const;

/** After this many milliseconds the command prints what the node is waiting for. */
const WAIT_NOTICE_MS = 3000;

export function startCommand(): Command {
  return new Command("start")
    .description(
      "Runs a node on this machine until Ctrl-C, without a configuration file. Further nodes join it with --join. Other commands find it automatically. After a restart it continues with its data.",
    )
    .addOption(
      new Option(
        "--data <folder>",
        "data directory (default: one in the user's home directory, which is printed)",
      ).env("KHONSU_DATA"),
    )
    .addOption(
      new Option(
        "--join [host:port]",
        "join the cluster of the node at this address (default: the node on this machine)",
      ).env("KHONSU_JOIN"),
    )
    .addOption(
      new Option(
        "--host <address>",
        "host name or address at which other machines reach the node (default: loopback only); clients then need a token, which is created unless --tokens is given",
      ).env("KHONSU_LISTEN_HOST"),
    )
    .addOption(
      new Option("--port <port>", "port to listen on (default: 50052, or the next one that is free)")
        .env("KHONSU_LISTEN_PORT")
        .argParser(wholeNumber(1, 65_535)),
    )
    .option("--certificate <file>", "certificate (PEM) of this node, which turns on TLS")
    .option("--key <file>", "private key (PEM) of --certificate")
    .option("--ca <file>", "CA certificate (PEM) used to verify other nodes")
    .option("--tokens <file>", "JSON file with the bearer tokens that clients need")
    .option("--app <file>", "JavaScript or TypeScript module with the functions that the node runs")
    .option("--watch", "reload the app whenever one of its files is saved")
    .option(
      "--set <path=value>",
      "a setting of khonsu serve, such as placement.shards=4; may be repeated",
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
  // The log reports each reload at the level "info".
  const watching = flags.watch ? ["app.watch=true", "log.level=info"] : [];
  const settings = [...named, ...watching, ...flags.set];
  const [
    { openChosenNode },
    { runUntilStopped },
    { addressesHere, announceNode },
    { hasToken },
    { commandName },
    { welcome },
    { setV8Flags },
  ] = await Promise.all([
    import("../start/choose-node.ts"),
    import("../server/run-until-stopped.ts"),
    import("../home/running-nodes.ts"),
    import("../home/node-token.ts"),
    import("../start/command-name.ts"),
    import("../start/welcome.ts"),
    import("../node/v8-flags.ts"),
  ]);
  setV8Flags();
  const onWarning = (message: string) => process.stderr.write(`khonsu: ${message}\n`);
  const opened = await openChosenNode({ data, join, host, port, settings });
  const { config, folder, node, secret } = opened;
  announceNode(opened);
  const waiting = setTimeout(() => {
    process.stderr.write(`khonsu: node ${node.node} waits: ${node.status().problems.join("; ")}\n`);
  }, WAIT_NOTICE_MS);
  await runUntilStopped(node, () => {
    clearTimeout(waiting);
    const status = node.status();
    announceNode(opened, onWarning);
    const isFound = addressesHere().includes(node.address);
    const hasOwnFolder = data !== undefined;
    process.stdout.write(
      welcome({
        command: commandName(),
        status,
        folder,
        hasOwnFolder,
        hasToken: hasToken(folder),
        isFound,
        config,
        secret,
      }),
    );
  });
}
