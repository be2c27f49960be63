/** `khonsu backup`: writes all keys of one snapshot to a file. */

import { Command } from "commander";
import type { SalvageFlags } from "../client/recovery/salvage.ts";
import { counted } from "../counted.ts";
import { endAtSignals } from "../ending.ts";
import { type ConsistencyFlags, withConsistency } from "../flags/consistency-flags.ts";
import { type ConnectionFlags, withConnection } from "../flags/options.ts";

export function backupCommand(): Command {
  const command = new Command("backup")
    .description(
      "Writes a snapshot of all keys into one file while other clients continue. The file has a checksum, and appears only when it is written. It can be restored to any cluster, or to a store in a directory. If keys are missing, the file is kept and the exit status is 1.",
    )
    .argument("<file>", "backup file to write")
    .option("--quiet", "do not show progress")
    .option("--skip-unreadable", "with --dir: leave out and name the keys that cannot be decoded")
    .option(
      "--column-types <table=types>",
      "with --dir: the lost column types of a table, such as stock=sku:int64; may be repeated",
      (text: string, earlier: string[] = []) => [...earlier, text],
    )
    .action(backup);
  return withConnection(withConsistency(command));
}

async function backup(
  path: string,
  flags: ConnectionFlags & ConsistencyFlags & SalvageFlags & { readonly quiet?: true },
): Promise<void> {
  const [{ openStore }, { backUp }, { createProgress }, { copyWith, reportIncomplete }, { salvageOf }] =
    await Promise.all([
      import("../client/open-store.ts"),
      import("../client/transfer/backup.ts"),
      import("../progress.ts"),
      import("../client/recovery/available-copy.ts"),
      import("../client/recovery/salvage.ts"),
    ]);
  using _signals = endAtSignals(() => `There is no backup at ${path}: run the command again`);
  await using store = await openStore(flags, { readOnly: true, salvage: salvageOf(flags) });
  const progress = createProgress(flags.quiet === true);
  const { rows, keys, incomplete } = await copyWith(store, flags, (source) => backUp(source, path, progress));
  reportIncomplete(incomplete);
  process.stderr.write(`${counted(rows, "row")} of ${counted(keys, "key")}\n`);
}
