/** `khonsu scan`: prints the rows of many keys from one snapshot, or only the keys. */
import { Command } from "commander";
import { withConsistency } from "../flags/consistency-flags.ts";
import { wholeNumber, withConnection, withOutput, withSelection } from "../flags/options.ts";
import type { ScanFlags } from "../flags/transfer-flags.ts";

export function scanCommand(): Command {
  const command = new Command("scan")
    .description(
      "Prints the rows of the selected keys from one snapshot, with a column _key. The rows are held in memory; use export for large results.",
    )
    .option("--limit <count>", "maximum number of keys", wholeNumber(1, Number.MAX_SAFE_INTEGER))
    .option("--reverse", "list the keys in descending order")
    .option("--keys", "print only the keys, with their row counts and versions")
    .action(scan);
  return withConnection(withConsistency(withOutput(withSelection(command))));
}

async function scan(flags: ScanFlags): Promise<void> {
  const [{ openStore }, { writeBatches }, { scanRows, scanKeys }] = await Promise.all([
    import("../client/open-store.ts"),
    import("@khonsu/files"),
    import("../client/scan-store.ts"),
  ]);
  await using store = await openStore(flags, { readOnly: true });
  const batches = flags.keys ? [await scanKeys(store, flags)] : await scanRows(store, flags);
  await writeBatches(flags.output, batches, { ...flags, escapesFormulas: flags.escapeFormulas });
  if (store.lacksData === true) process.exitCode = 1;
}
