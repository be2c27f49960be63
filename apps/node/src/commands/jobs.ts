/** `khonsu jobs`: lists the jobs of an app, and retries, cancels, pauses and resumes them. */
import { Command, Option } from "commander";
import {
  type ConnectionFlags,
  type OutputFlags,
  wholeNumber,
  withConnection,
  withOutput,
} from "../flags/options.ts";

interface ListFlags extends ConnectionFlags, OutputFlags {
  readonly state?: string;
  readonly limit: number;
}

interface SelectionFlags extends ConnectionFlags {
  readonly failed?: true;
  readonly all?: true;
}

const STATES = ["pending", "started", "finishing", "recurring", "failed"];
const loading = () => Promise.all([import("../client/open-store.ts"), import("../client/manage-jobs.ts")]);

export function jobsCommand(): Command {
  return new Command("jobs")
    .description("Shows and controls the jobs of the app.")
    .addCommand(listCommand(), { isDefault: true })
    .addCommand(retryCommand())
    .addCommand(cancelCommand())
    .addCommand(pauseCommand())
    .addCommand(resumeCommand());
}

function listCommand(): Command {
  const command = new Command("list")
    .description("Lists jobs with their keys, arguments and last errors.")
    .argument("[function]", "only the jobs of this function")
    .addOption(new Option("--state <state>", "only the jobs in this state").choices(STATES))
    .option("--limit <count>", "the most jobs to list", wholeNumber(1, Number.MAX_SAFE_INTEGER), 1000)
    .action(async (name: string | undefined, flags: ListFlags) => {
      const [[{ openStore }, { listJobs, requireAllShards }], { writeBatches }] = await Promise.all([
        loading(),
        import("@khonsu/files"),
      ]);
      await using store = await openStore(flags, { readOnly: true });
      const { batch, notes, silent } = await listJobs(store, { name, state: flags.state }, flags.limit);
      await writeBatches(flags.output, [batch], { ...flags, escapesFormulas: flags.escapeFormulas });
      for (const note of notes) process.stderr.write(`${note}\n`);
      requireAllShards({ silent }, "listed");
    });
  return withConnection(withOutput(command));
}

function retryCommand(): Command {
  const command = new Command("retry")
    .description("Runs failed jobs again, with their ids and keys.")
    .argument("<function>", "the function of the jobs")
    .argument("[id...]", "ids of the jobs (default: all that have failed)")
    .action(async (name: string, ids: string[], flags: ConnectionFlags) => {
      const [{ openStore }, { retry }] = await loading();
      await using store = await openStore(flags);
      await retry(store, ids.length > 0 ? { name, ids } : { name, state: "failed" });
    });
  return withConnection(command);
}

function cancelCommand(): Command {
  const command: Command = new Command("cancel")
    .description("Removes jobs that wait or have failed. An action that has begun cannot be cancelled.")
    .argument("<function>", "the function of the jobs")
    .argument("[id...]", "ids of the jobs")
    .option("--failed", "all failed jobs of the function")
    .option("--all", "all jobs of the function")
    .action(async (name: string, ids: string[], flags: SelectionFlags) => {
      if ([ids.length > 0, flags.failed, flags.all].filter(Boolean).length !== 1)
        command.error("error: give either ids, --failed or --all");
      const [{ openStore }, { cancel }] = await loading();
      await using store = await openStore(flags);
      await cancel(store, { name, ids: ids.length > 0 ? ids : undefined, state: flags.failed && "failed" });
    });
  return withConnection(command);
}

function pauseCommand(): Command {
  const command = new Command("pause")
    .description("Starts no further jobs until they are resumed. Calls can still add and cancel them.")
    .argument("[function]", "only the jobs of this function")
    .action(async (name: string | undefined, flags: ConnectionFlags) => {
      const [{ openStore }, { pause }] = await loading();
      await using store = await openStore(flags);
      await pause(store, name);
    });
  return withConnection(command);
}

function resumeCommand(): Command {
  const command = new Command("resume")
    .description("Resumes jobs that were paused by a command, or because they kept getting stuck.")
    .argument("[function]", "only the jobs of this function")
    .action(async (name: string | undefined, flags: ConnectionFlags) => {
      const [{ openStore }, { resume }] = await loading();
      await using store = await openStore(flags);
      await resume(store, name);
    });
  return withConnection(command);
}
