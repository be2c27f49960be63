/** `khonsu export`: writes many keys to one file, or to a directory of files. */

import { Command, Option } from "commander";
import { counted } from "../counted.ts";
import { endAtSignals } from "../ending.ts";
import { withConsistency } from "../flags/consistency-flags.ts";
import { compressionOption, formulasOption, withConnection, withSelection } from "../flags/options.ts";
import type { ExportFlags } from "../flags/transfer-flags.ts";

export function exportCommand(): Command {
  const command = new Command("export")
    .description(
      "Writes the rows of the selected keys from one snapshot into one file, which appears only when it is complete. With --split each key becomes an Arrow file in a directory, and an interrupted export resumes.",
    )
    .argument("<file>", "output file or directory; - is standard output")
    .addOption(
      new Option(
        "--format <format>",
        "output format (default: by the file name; CSV on standard output)",
      ).choices(["arrow", "csv", "json", "parquet"]),
    )
    .option("--delimiter <character>", "separator of CSV cells")
    .addOption(formulasOption())
    .addOption(compressionOption())
    .option("--with-keys", "add a column _key with the key of each row")
    .addOption(
      new Option("--split", "write a directory with one file per key").conflicts([
        "format",
        "withKeys",
        "compression",
      ]),
    )
    .option("--quiet", "do not show progress")
    .action(exportFile);
  return withConnection(withConsistency(withSelection(command)));
}

async function exportFile(path: string, flags: ExportFlags): Promise<void> {
  const [
    { openStore },
    { exportToFile },
    { exportToDirectory },
    { createProgress },
    { copyWith, reportIncomplete },
  ] = await Promise.all([
    import("../client/open-store.ts"),
    import("../client/transfer/export-file.ts"),
    import("../client/transfer/export-directory.ts"),
    import("../progress.ts"),
    import("../client/recovery/available-copy.ts"),
  ]);
  using _signals = endAtSignals(() =>
    flags.split
      ? "The finished files are kept, and the same command resumes from there"
      : `Nothing was exported to ${path}: run the command again`,
  );
  await using store = await openStore(flags, { readOnly: true });
  const progress = createProgress(flags.quiet === true);
  const run = flags.split ? exportToDirectory : exportToFile;
  const { rows, keys, incomplete } = await copyWith(store, flags, (source) =>
    run(source, path, flags, progress),
  );
  reportIncomplete(incomplete);
  process.stderr.write(`${counted(rows, "row")} of ${counted(keys, "key")}\n`);
}
