/** `khonsu import`: loads files as one table, or splits them into many keys. */

import { Command, Option } from "commander";
import { counted } from "../counted.ts";
import { endAtSignals } from "../ending.ts";
import { wholeNumber, withCascade, withConnection, withInput } from "../flags/options.ts";
import { type TableFlags, withDefinition } from "../flags/table-flags.ts";
import type { ImportFlags } from "../flags/transfer-flags.ts";

export function importCommand(): Command {
  const command: Command = new Command("import")
    .description(
      "Imports files. With --table they become one table, in one transaction. With --prefix they are split into parts with a key each; an interrupted import then resumes when it is run again, and writes no row twice. A directory of export --split is imported under its original keys.",
    )
    .argument(
      "<file...>",
      "Parquet, Arrow, CSV, JSON or Excel files, ZIP archives, folders with or without partitions, or patterns such as 'data/*.parquet'; - is standard input, which cannot be resumed",
    )
    .addOption(
      new Option("--table <name>", "key of the table that gets all rows").conflicts([
        "prefix",
        "rows",
        "by",
        "restart",
      ]),
    )
    .addOption(
      new Option("--prefix <text>", "prefix of the created keys").conflicts([
        "primaryKey",
        "index",
        "unique",
        "partitionBy",
        "partitions",
      ]),
    )
    .option(
      "--rows <count>",
      "rows per key; wide rows are written in several transactions",
      wholeNumber(1, 10_000_000),
      10_000,
    )
    .option(
      "--by <column>",
      "store rows with the same value in this column under one key: the prefix plus the value (default: one key per part)",
    )
    .addOption(
      new Option(
        "--exists <what>",
        "what to do with existing keys; replace also deletes the remaining parts of a longer earlier import",
      )
        .choices(["fail", "replace", "append"])
        .default("fail"),
    )
    .option("--restart", "start again, ignoring an interrupted import to this prefix")
    .option("--quiet", "do not show progress")
    .action((files: readonly string[], flags: Flags) => {
      const { prefix, table } = flags;
      if (table !== undefined) return importTable(files, table, flags);
      if (prefix !== undefined) return importFiles(files, { ...flags, prefix });
      return command.error("error: required option '--prefix <text>' not specified, nor '--table <name>'");
    });
  return withConnection(withInput(withDefinition(withCascade(command))));
}

interface Flags extends Omit<ImportFlags, "prefix">, TableFlags {
  readonly prefix?: string;
  readonly table?: string;
}

async function importTable(files: readonly string[], table: string, flags: Flags): Promise<void> {
  const [{ prepareLoad }, { runTableImport }, { createProgress }] = await Promise.all([
    import("../client/open-store.ts"),
    import("../client/tables/import-table.ts"),
    import("../progress.ts"),
  ]);
  const open = await prepareLoad(flags);
  const { rows, committed } = await runTableImport(
    open,
    table,
    files,
    flags,
    createProgress(flags.quiet === true),
  );
  process.stderr.write(`${table}: ${rows} ${rows === 1 ? "row" : "rows"}, committed at ${committed}\n`);
}

async function importFiles(files: readonly string[], flags: ImportFlags): Promise<void> {
  const [{ prepareLoad }, { runImport }, { createProgress }] = await Promise.all([
    import("../client/open-store.ts"),
    import("../client/transfer/run-import.ts"),
    import("../progress.ts"),
  ]);
  using _signals = endAtSignals(() =>
    files.includes("-")
      ? `The rows imported so far are kept under ${flags.prefix}`
      : "The rows imported so far are kept, and the same command resumes from there",
  );
  const open = await prepareLoad(flags);
  await using store = await open();
  const { rows, keys, skipped } = await runImport(store, files, flags, createProgress(flags.quiet === true));
  const resumed = skipped > 0 ? `, ${skipped} of them before it was interrupted` : "";
  process.stderr.write(`${counted(rows, "row")} under ${counted(keys, "key")}${resumed}\n`);
}
