/** `khonsu put`: writes the rows of a file to one key. */
import { Command, Option } from "commander";
import {
  type CascadeFlags,
  type ConnectionFlags,
  type InputFlags,
  wholeNumber,
  withCascade,
  withConnection,
  withInput,
} from "../flags/options.ts";
import { type TableFlags, withDefinition } from "../flags/table-flags.ts";

interface PutFlags extends CascadeFlags, ConnectionFlags, InputFlags, TableFlags {
  readonly quiet?: true;
  readonly append?: true;
  readonly upsert?: true;
  readonly keyColumn?: string | false;
  readonly ifAbsent?: true;
  readonly ifVersion?: number;
}

export function putCommand(): Command {
  const command = new Command("put")
    .description(
      "Replaces the rows of a key with those of a file, or adds them, in one transaction of any size.",
    )
    .argument("<key>", "key to write")
    .argument(
      "<file>",
      "Parquet, Arrow, CSV, JSON, an Excel workbook, a ZIP archive or a folder; - is standard input",
    )
    .addOption(new Option("--append", "append the rows to the key's existing rows").conflicts(["upsert"]))
    .addOption(
      new Option(
        "--upsert",
        "update the rows with the same value in the key column, add the others",
      ).conflicts(["append"]),
    )
    .option("--key-column <name>", 'key column of --upsert (default: the key of the table, or else "id")')
    .addOption(
      new Option("--if-absent", "write only if the key is absent").conflicts([
        "append",
        "upsert",
        "ifVersion",
      ]),
    )
    .addOption(
      new Option("--if-version <version>", "write only if the key has this version (see scan --keys)")
        .argParser(wholeNumber(1, Number.MAX_SAFE_INTEGER))
        .conflicts(["append", "upsert"]),
    )
    .option("--quiet", "do not show progress")
    .action(put);
  return withConnection(withInput(withDefinition(withCascade(command))));
}

async function put(key: string, file: string, flags: PutFlags): Promise<void> {
  const [{ prepareLoad }, { loadTable }, { createProgress }] = await Promise.all([
    import("../client/open-store.ts"),
    import("../client/tables/load-table.ts"),
    import("../progress.ts"),
  ]);
  const open = await prepareLoad(flags);
  // Scripts that read standard error get one line, as for a small file.
  const progress = createProgress(flags.quiet === true || !process.stderr.isTTY);
  const { rows, committed } = await loadTable(open, key, [file], flags, progress);
  process.stderr.write(`${key}: ${rows} ${rows === 1 ? "row" : "rows"}, committed at ${committed}\n`);
}
