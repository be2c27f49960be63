/** `khonsu backup`: writes all keys of one snapshot to a file. */
import { Command } from "commander";
import { endAtSignals } from "../ending.ts";
import { type ConsistencyFlags, withConsistency } from "./consistency-flags.ts";
import { type ConnectionFlags, withConnection } from "./options.ts";

export function backupCommand(): Command {
  const command = new Command("backup")
    .description(
      "Writes all keys with their rows into one file, as of one moment, while everybody else works on. It takes its name once it is whole,\nand has a checksum over all of it. It can be restored to a cluster with other nodes and shards, or to a store in a directory.",
    )
    .argument("<file>")
    .option("--quiet", "no progress")
    .action(backup);
  return withConnection(withConsistency(command));
}

async function backup(
  path: string,
  flags: ConnectionFlags & ConsistencyFlags & { readonly quiet?: true },
): Promise<void> {
  const [{ openStore }, { backUp }, { createProgress }, { copyWith }] = await Promise.all([
    import("../client/open-store.ts"),
    import("../client/transfer/backup.ts"),
    import("../demo/progress.ts"),
    import("../client/recovery/available-copy.ts"),
  ]);
  using _signals = endAtSignals(() => `There is no backup at ${path}: run the command again`);
  await using store = await openStore(flags, { readOnly: true });
  const progress = createProgress(flags.quiet === true);
  const { rows, keys } = await copyWith(store, flags, (source) => backUp(source, path, progress));
  process.stderr.write(`${rows} rows of ${keys} ${keys === 1 ? "key" : "keys"}\n`);
}
