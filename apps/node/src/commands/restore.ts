/** `khonsu restore`: writes the content of a backup to a store. */

import { printable } from "@khonsu/files/printable";
import { Command, Option } from "commander";
import { counted } from "../counted.ts";
import { endAtSignals } from "../ending.ts";
import { type ConnectionFlags, withConnection } from "../flags/options.ts";

interface RestoreFlags extends ConnectionFlags {
  readonly exists: "fail" | "replace";
  readonly restart?: true;
  readonly fillMissing?: true;
  readonly setAside?: true;
  readonly runJobs?: true;
  readonly quiet?: true;
}

export function restoreCommand(): Command {
  const command = new Command("restore")
    .description(
      "Restores the keys of a backup, after checking the whole file. An interrupted restore resumes when it is run again. Keys that are not in the backup are kept.",
    )
    .argument("<file>", "file written by khonsu backup")
    .addOption(
      new Option("--exists <what>", "what to do with existing keys")
        .choices(["fail", "replace"])
        .default("fail"),
    )
    .option("--restart", "start again, ignoring an interrupted restore of another backup")
    .option("--fill-missing", "create the partitions that a rescued backup lacks, without rows")
    .option("--set-aside", "put rescued rows that do not fit their partitioned table into a new table")
    .option("--run-jobs", "let the jobs of an app run, which are otherwise paused until khonsu jobs resume")
    .option("--quiet", "do not show progress")
    .action(restoreFile);
  return withConnection(command);
}

async function restoreFile(path: string, flags: RestoreFlags): Promise<void> {
  const [{ openStore }, { restore }, { createProgress }] = await Promise.all([
    import("../client/open-store.ts"),
    import("../client/transfer/backup.ts"),
    import("../progress.ts"),
  ]);
  using _signals = endAtSignals(
    () => "The keys restored so far are kept, and the same command resumes from there",
  );
  await using store = await openStore(flags, { create: true });
  const onNotice = (text: string) => process.stderr.write(`${printable(text)}\n`);
  const progress = createProgress(flags.quiet === true);
  const { rows, keys } = await restore(store, path, { ...flags, onNotice }, progress);
  process.stderr.write(`${counted(rows, "row")} under ${counted(keys, "key")}\n`);
}
