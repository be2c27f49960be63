/** `khonsu get`: prints the rows of one key. */
import { Command } from "commander";
import { readingOptions } from "../client/reading-options.ts";
import { type ConsistencyFlags, withConsistency } from "../flags/consistency-flags.ts";
import { type ConnectionFlags, type OutputFlags, withConnection, withOutput } from "../flags/options.ts";

export function getCommand(): Command {
  const command = new Command("get")
    .description("Prints the rows of a key.")
    .argument("<key>", "key to read")
    .action(get);
  return withConnection(withConsistency(withOutput(command)));
}

async function get(key: string, flags: ConnectionFlags & ConsistencyFlags & OutputFlags): Promise<void> {
  const [{ openStore }, { writeBatches }, { keyAbsent }] = await Promise.all([
    import("../client/open-store.ts"),
    import("@khonsu/files"),
    import("../tables/key-absent.ts"),
  ]);
  await using store = await openStore(flags, { readOnly: true });
  const batch = await store.transact((tx) => tx.read(key), readingOptions(flags));
  if (batch === undefined) throw keyAbsent(key);
  await writeBatches(flags.output, [batch], { ...flags, escapesFormulas: flags.escapeFormulas });
}
