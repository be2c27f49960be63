/** `khonsu tables` and `khonsu describe`: list the tables, and the columns of one table. */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { Command } from "commander";
import type { StoreClient } from "../client/store-client.ts";
import { type ConsistencyFlags, withConsistency } from "./flags/consistency-flags.ts";
import { type ConnectionFlags, type OutputFlags, withConnection, withOutput } from "./options.ts";

type Flags = ConnectionFlags & ConsistencyFlags & OutputFlags;

const describing = () => import("../client/tables/describe-tables.ts");

export function tablesCommand(): Command {
  const command = new Command("tables")
    .description("Lists the tables with their rows, bytes, primary keys and indexes. Every key is a table.")
    .option("--prefix <text>", "only keys with this prefix")
    .option("--declared", "only tables with a primary key")
    .action((flags: Flags) => print(flags, async (store) => (await describing()).tablesOf(store, flags)));
  return withConnection(withConsistency(withOutput(command)));
}

export function describeCommand(): Command {
  const command = new Command("describe")
    .description("Prints the columns of a table with their types, its primary key, indexes and rules.")
    .argument("<table>", "key of the table")
    .action((key: string, flags: Flags) =>
      print(flags, async (store) => (await describing()).columnsOf(store, key, flags)),
    );
  return withConnection(withConsistency(withOutput(command)));
}

async function print(flags: Flags, read: (store: StoreClient) => Promise<RecordBatch>): Promise<void> {
  const [{ openStore }, { writeBatches }] = await Promise.all([
    import("../client/open-store.ts"),
    import("@khonsu/files"),
  ]);
  await using store = await openStore(flags, { readOnly: true });
  await writeBatches(flags.output, [await read(store)], { ...flags, escapesFormulas: flags.escapeFormulas });
}
