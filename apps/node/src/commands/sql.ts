/** `khonsu sql`: runs statements of SQL, from its arguments, from standard input, or at a prompt. */
import { Command, Option } from "commander";
import type { SqlFlags } from "../client/sql/shell.ts";
import { withConnection, withOutput } from "../flags/options.ts";

const NAMES = `
The key eu/flights is the table eu.flights, and "account/*" is all keys with this prefix. Several statements are
separated by semicolons; BEGIN, COMMIT and ROLLBACK make one transaction of them. docs/sql.md has the rest.`;

export function sqlCommand(): Command {
  const command = new Command("sql")
    .description(
      "Runs SQL on the tables of a store: queries on one snapshot, changes as transactions. Without a statement it reads standard input, or asks at a prompt.",
    )
    .argument("[statement]", "SQL text (default: standard input, or a prompt on a terminal)")
    .argument("[values...]", "the values for ? in the statement")
    .addOption(
      new Option("--isolation <level>", "isolation level")
        .choices(["serializable", "repeatable-read", "read-committed"])
        .default("serializable"),
    )
    .addHelpText("after", NAMES)
    .action(sql);
  return withConnection(withOutput(command));
}

async function sql(statement: string | undefined, values: readonly string[], flags: SqlFlags): Promise<void> {
  const [{ openStore }, { openShell, suitsNewStore }, { connectionOf }] = await Promise.all([
    import("../client/open-store.ts"),
    import("../client/sql/shell.ts"),
    import("../client/connection.ts"),
  ]);
  const { readInput } = await import("../read-text.ts");
  const script = statement ?? (process.stdin.isTTY ? undefined : await readInput());
  const create = flags.dir !== undefined && script !== undefined && (await suitsNewStore(script));
  await using store = await openStore(flags, { create });
  await using shell = await openShell(
    store,
    flags,
    flags.dir === undefined ? await connectionOf(flags) : undefined,
  );
  if (script === undefined) await (await import("../client/sql/prompt.ts")).runPrompt(shell);
  else await shell.runScript(script, statement === undefined ? undefined : values);
}
