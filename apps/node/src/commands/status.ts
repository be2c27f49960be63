/** `khonsu status`: shows nodes, their versions, shards, leaders and lag. */
import { setTimeout } from "node:timers/promises";
import { Command } from "commander";
import { type ConnectionFlags, wholeNumber, withNodes } from "../flags/options.ts";

interface StatusFlags extends ConnectionFlags {
  readonly json?: true;
  readonly all?: true;
  readonly watch?: number | true;
}

export function statusCommand(): Command {
  const command = new Command("status")
    .description(
      "Shows the nodes of a cluster with their versions, and its shards with their leaders and lag. The exit status is 1 unless every node is ready.",
    )
    .option("--json", "print the status of each node as a JSON array")
    .option("--all", "list all shards and partitions, even if there are many")
    .option("--watch [seconds]", "refresh until interrupted (default: every 2 seconds)", wholeNumber(1, 3600))
    .action(status);
  return withNodes(command);
}

async function status(flags: StatusFlags): Promise<void> {
  const [
    { fetchCluster, knowsCluster },
    { fetchReport },
    { statusText },
    { isSameVersion },
    { connectionOf },
  ] = await Promise.all([
    import("../client/status/fetch-status.ts"),
    import("../client/status/fetch-report.ts"),
    import("../client/status/status-text.ts"),
    import("../client/status/versions.ts"),
    import("../client/connection.ts"),
  ]);
  const connection = await connectionOf(flags);
  const asJson = async () => {
    const responses = await fetchCluster(connection);
    const versions = responses.map(({ status }) => status?.version ?? null);
    const sameVersion = knowsCluster(responses) ? isSameVersion(versions) : null;
    // The output is an array, so each of its elements has the result.
    const elements = responses.map((response) => ({ ...response, sameVersion }));
    const text = `${JSON.stringify(elements, undefined, flags.watch === undefined ? 2 : 0)}\n`;
    return { text, isReady: responses.every(({ status }) => status?.ready) };
  };
  const asText = async () => {
    const report = await fetchReport(connection);
    const text = statusText(report, { isAll: flags.all === true });
    return { text, isReady: report.nodes.every(({ standing }) => standing === "ready") };
  };
  const show = async (): Promise<void> => {
    const { isReady, text } = await (flags.json ? asJson() : asText());
    // The screen is cleared only when the new output is ready.
    const clear = flags.watch !== undefined && process.stdout.isTTY ? "\u001b[H\u001b[2J\u001b[3J" : "";
    process.stdout.write(clear + text);
    process.exitCode = isReady ? 0 : 1;
  };
  if (flags.watch === undefined) await show();
  else await again(show, flags.watch === true ? 2 : flags.watch);
}

/** Repeats `show`. A node that does not respond for some time does not end the watch. */
async function again(show: () => Promise<void>, seconds: number): Promise<void> {
  const { describeFailure } = await import("../failure.ts");
  const interrupted = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => interrupted.abort());
  process.stdout.once("close", () => interrupted.abort());
  while (!interrupted.signal.aborted) {
    await show().catch((error: unknown) => process.stderr.write(`khonsu: ${describeFailure(error)}\n`));
    await setTimeout(seconds * 1000, undefined, { signal: interrupted.signal }).catch(() => {});
  }
}
