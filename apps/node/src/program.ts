/**
 * The whole command line: its commands, and the handling of errors. Each command has a file in `commands/`,
 * which loads its dependencies when the command runs.
 */
import { Command } from "commander";
import { backupCommand } from "./commands/backup.ts";
import { callCommand } from "./commands/call.ts";
import { certificatesCommand } from "./commands/certificates.ts";
import { complete, completionCommand } from "./commands/completion.ts";
import { deleteCommand } from "./commands/delete.ts";
import { demoCommand } from "./commands/demo.ts";
import { exportCommand } from "./commands/export.ts";
import { getCommand } from "./commands/get.ts";
import { helpCommand } from "./commands/help.ts";
import { importCommand } from "./commands/import.ts";
import { jobsCommand } from "./commands/jobs.ts";
import { membersCommand } from "./commands/members.ts";
import { putCommand } from "./commands/put.ts";
import { restoreCommand } from "./commands/restore.ts";
import { scanCommand } from "./commands/scan.ts";
import { serveCommand } from "./commands/serve.ts";
import { shardsCommand } from "./commands/shards.ts";
import { sqlCommand } from "./commands/sql.ts";
import { startCommand } from "./commands/start.ts";
import { statusCommand } from "./commands/status.ts";
import { describeCommand, tablesCommand } from "./commands/tables.ts";
import { txnCommand } from "./commands/txn.ts";
import { watchCommand } from "./commands/watch.ts";
import { warnOfMisspelt } from "./environment.ts";
import { describeFailure } from "./failure.ts";
import { withHelp } from "./help.ts";
import { VERSION } from "./node/version.ts";

const EXIT_FAILURE = 1;
/** The exit status for invalid arguments. Nothing was run. */
const EXIT_USAGE = 2;

const GROUPS: Readonly<Record<string, readonly (() => Command)[]>> = {
  "Nodes:": [startCommand, serveCommand, statusCommand, membersCommand, shardsCommand, certificatesCommand],
  "Data:": [
    getCommand,
    putCommand,
    deleteCommand,
    scanCommand,
    tablesCommand,
    describeCommand,
    sqlCommand,
    txnCommand,
    watchCommand,
    callCommand,
    jobsCommand,
  ],
  "Files:": [importCommand, exportCommand, backupCommand, restoreCommand],
  "More:": [demoCommand, completionCommand, helpCommand],
};

export function createProgram(): Command {
  const program = new Command("khonsu")
    .description("Software transactional memory for Apache Arrow tables.")
    .version(VERSION, "-V, --version", "print the version")
    .showHelpAfterError("(--help shows what is possible)")
    .helpCommand(false)
    .addHelpText("after", "\nkhonsu start runs a local node for trying out the commands.")
    .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : EXIT_USAGE));
  for (const [group, commands] of Object.entries(GROUPS)) {
    for (const create of commands) program.addCommand(adopted(create(), program).helpGroup(group));
  }
  for (const command of program.commands) withHelp(command);
  return program;
}

/** Passes the program's settings on to a command and its subcommands. */
function adopted(command: Command, program: Command): Command {
  for (const below of command.commands) adopted(below, program);
  return command.copyInheritedSettings(program);
}

export async function runProgram(): Promise<void> {
  const program = createProgram();
  const [command, dashes, ...words] = process.argv.slice(2);
  if (command === "complete" && dashes === "--") return complete(program, words);
  program.hook("preAction", async (_, command) => {
    // A node writes this warning to its log.
    if (command.name() !== "serve") await warnOfMisspelt(program);
  });
  try {
    await program.parseAsync();
  } catch (error) {
    process.stderr.write(`khonsu: ${describeFailure(error)}\n`);
    process.exitCode = EXIT_FAILURE;
  }
}
