/** `khonsu tables` and `khonsu describe`: list the tables, and the columns of one table. */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { Command } from "commander";
import type { StoreClient } from "../client/store-client.ts";
import { type ConsistencyFlags, withConsistency } from "../flags/consistency-flags.ts";
import { type ConnectionFlags, type OutputFlags, withConnection, withOutput } from "../flags/options.ts";

type Flags = ConnectionFlags & ConsistencyFlags & OutputFlags;
type DescribeFlags = Flags & { readonly partitions?: true };

const describing = () => import("../client/tables/describe-tables.ts");

export function tablesCommand(): Command {
  const command = new Command("tables")
    .description("Lists the tables with their rows, bytes, primary keys and indexes. Every key is a table.")
    .option("--prefix <text>", "only keys with this prefix")
    .option("--declared", "only tables with a primary key")
    .action((flags: Flags) =>
      print(flags, async (store) => [await (await describing()).tablesOf(store, flags)]),
    );
  return withConnection(withConsistency(withOutput(command)));
}

export function describeCommand(): Command {
  const command = new Command("describe")
    .description(
      "Prints the columns of a table with their types, its primary key, indexes, rules and partitions.",
    )
    .argument("<table>", "key of the table")
    .option("--partitions", "print the shard, rows and bytes of each partition instead")
    .action((key: string, flags: DescribeFlags) => print(flags, (store) => describe(store, key, flags)));
  return withConnection(withConsistency(withOutput(command)));
}

async function describe(store: StoreClient, key: string, flags: DescribeFlags): Promise<RecordBatch[]> {
  const { columnsOf, partitionsOf, summaryOfTable } = await describing();
  const table = await summaryOfTable(store, key, flags);
  if (flags.partitions) return [partitionsOf(table)];
  // A format that programs read has room for one table.
  const isForPeople = flags.output === "-" && (flags.format ?? (process.stdout.isTTY && "table")) === "table";
  const columns = await columnsOf(store, table, flags);
  return isForPeople && table.partitions !== undefined ? [columns, partitionsOf(table)] : [columns];
}

async function print(flags: Flags, read: (store: StoreClient) => Promise<RecordBatch[]>): Promise<void> {
  const [{ openStore }, { writeBatches }] = await Promise.all([
    import("../client/open-store.ts"),
    import("@khonsu/files"),
  ]);
  await using store = await openStore(flags, { readOnly: true });
  for (const table of await read(store))
    await writeBatches(flags.output, [table], { ...flags, escapesFormulas: flags.escapeFormulas });
}
