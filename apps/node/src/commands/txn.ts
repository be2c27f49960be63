/** `khonsu txn`: runs a script of operations as one transaction. */
import { Command, Option } from "commander";
import { type CascadeFlags, type ConnectionFlags, withCascade, withConnection } from "../flags/options.ts";

interface TxnFlags extends CascadeFlags, ConnectionFlags {
  readonly isolation: "serializable" | "repeatable-read" | "read-committed";
  readonly onConflict: "fail" | "ignore" | "replace" | "append";
  readonly format?: "json" | "table";
}

const SCRIPT = `
A script has one operation per line; keys with spaces need quotation marks, # begins a comment:
  get KEY                    print its rows
  scan PREFIX                print the rows of all keys with this prefix
  put KEY ROWS               set its rows
  append KEY ROWS            add rows
  upsert KEY ROWS            update rows by the key column, add the others
  delete KEY
  expect KEY absent          roll back unless this holds; also: exists, version VERSION, rows ROWS
  schema SCHEMA              the types of ROWS in the lines below (without SCHEMA: inferred)
ROWS is a JSON object, an array of them, or @FILE (Arrow, CSV, JSON lines), relative to the script.`;

export function txnCommand(): Command {
  const command = new Command("txn")
    .description("Runs a script of operations as one transaction and prints the results of its reads.")
    .argument("<file>", "the script; - is standard input")
    .addOption(
      new Option("--isolation <level>", "isolation level")
        .choices(["serializable", "repeatable-read", "read-committed"])
        .default("serializable"),
    )
    .addOption(
      new Option("--on-conflict <how>", "how a write-write conflict is resolved")
        .choices(["fail", "ignore", "replace", "append"])
        .default("fail"),
    )
    .addOption(
      new Option("--format <format>", "output format (default: tables on a terminal, else JSON)").choices([
        "json",
        "table",
      ]),
    )
    .addHelpText("after", SCRIPT)
    .action(txn);
  return withConnection(withCascade(command));
}

async function txn(file: string, flags: TxnFlags): Promise<void> {
  const [{ openStore }, { readScript }, { runScript }, { print }] = await Promise.all([
    import("../client/open-store.ts"),
    import("../client/script/read-script.ts"),
    import("../client/script/run-script.ts"),
    import("@khonsu/files/internal"),
  ]);
  const script = await readScript(file);
  await using store = await openStore(flags, { create: true });
  const format = flags.format ?? (process.stdout.isTTY ? "table" : "json");
  const { output, committed } = await runScript(store, script, { ...flags, format });
  await print(output);
  process.stderr.write(committed === undefined ? "nothing was written\n" : `committed at ${committed}\n`);
}
