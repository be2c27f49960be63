/** `khonsu serve`: runs a node until it receives a signal to stop. */
import { Command } from "commander";

interface ServeFlags {
  readonly config?: string;
  readonly set: readonly string[];
  readonly [setting: string]: unknown;
}

/** Flags for the most common settings. `--set` covers all settings. */
const SHORTHANDS: Readonly<Record<string, readonly [setting: string, description: string]>> = {
  node: ["node", "the number of this node"],
  data: ["data", "data directory"],
  host: [
    "listen.host",
    "the interface to listen on; beyond loopback the node needs tokens and a secret, certificates, or --set open=true",
  ],
  port: ["listen.port", "the port to listen on (default: 50051 + node)"],
  join: ["join", "members of the cluster to join, as node@host:port, separated by commas"],
  app: ["app.module", "JavaScript or TypeScript module with the functions that the node runs"],
};

export function serveCommand(): Command {
  const command = new Command("serve")
    .description(
      "Runs a node of a cluster. On SIGTERM or SIGINT it transfers leadership and finishes the requests in progress; a second signal ends it immediately. It prints one line when it is ready, and logs to standard error.",
    )
    .option(
      "--config <file>",
      "configuration file, JSON or YAML; environment variables and flags override it",
    )
    .option(
      "--set <path=value>",
      "a setting, such as retention.snapshotMs=60000; may be repeated",
      collect,
      [],
    );
  for (const [flag, [, description]] of Object.entries(SHORTHANDS)) {
    command.option(`--${flag} <value>`, description);
  }
  return command.option("--watch", "reload the app whenever one of its files is saved").action(serve);
}

function collect(value: string, earlier: readonly string[]): string[] {
  return [...earlier, value];
}

async function serve(flags: ServeFlags, command: Command): Promise<void> {
  // These modules are loaded only when a node starts. Printing the help or reporting an invalid argument does
  // not need them.
  const [
    { loadConfig },
    { startNode },
    { statusPage },
    { runUntilStopped },
    { warnOfMisspelt },
    { setV8Flags },
    environment,
  ] = await Promise.all([
    import("../node/config/load.ts"),
    import("../server/start-node.ts"),
    import("../page/serve-page.ts"),
    import("../server/run-until-stopped.ts"),
    import("../node/config/misspelt.ts"),
    import("../node/v8-flags.ts"),
    import("../environment.ts"),
  ]);
  const shorthands = Object.entries(SHORTHANDS).flatMap(([flag, [setting]]) =>
    flags[flag] === undefined ? [] : [`${setting}=${flags[flag]}`],
  );
  const config = await loadConfig({
    file: flags.config,
    environment: process.env,
    flags: [...shorthands, ...(flags.watch ? ["app.watch=true"] : []), ...flags.set],
  }).catch(async (error) => {
    // The missing setting may be the misspelt one. Without a configuration there is no log.
    await environment.warnOfMisspelt(command.parent!);
    throw error;
  });
  warnOfMisspelt(config, environment.variablesOf(command.parent!));
  setV8Flags();
  const node = await startNode(config, { isProcess: true, pages: [statusPage()] });
  await runUntilStopped(node, () => {
    process.stdout.write(`khonsu: node ${node.node} of ${config.cluster} serves at ${node.address}\n`);
  });
}
