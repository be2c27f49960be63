/** `khonsu put`: writes the rows of a file to one key. */
import { Command, Option } from "commander";
import { type ConnectionFlags, type InputFlags, wholeNumber, withConnection, withInput } from "./options.ts";

interface PutFlags extends ConnectionFlags, InputFlags {
  readonly append?: true;
  readonly upsert?: true;
  readonly keyColumn?: string | false;
  readonly ifAbsent?: true;
  readonly ifVersion?: number;
}

export function putCommand(): Command {
  const command = new Command("put")
    .description("Sets the rows of a key to those of a file, or adds them to it.")
    .argument("<key>")
    .argument(
      "<file>",
      "Parquet, Arrow, CSV, JSON, an Excel workbook, a ZIP archive or a folder; - is standard input",
    )
    .addOption(new Option("--append", "add the rows to those that the key has").conflicts(["upsert"]))
    .addOption(
      new Option(
        "--upsert",
        "update the rows with the same value in the key column, add the others",
      ).conflicts(["append"]),
    )
    .option("--key-column <name>", 'the column that tells rows apart (default: "id")')
    .addOption(
      new Option("--if-absent", "only if the key is absent").conflicts(["append", "upsert", "ifVersion"]),
    )
    .addOption(
      new Option("--if-version <version>", "only if the key has this version (see scan --keys)")
        .argParser(wholeNumber(1, Number.MAX_SAFE_INTEGER))
        .conflicts(["append", "upsert"]),
    )
    .action(put);
  return withConnection(withInput(command));
}

async function put(key: string, file: string, flags: PutFlags): Promise<void> {
  const [{ openStore }, { wholeInput }, { writeRows }] = await Promise.all([
    import("../client/open-store.ts"),
    import("@khonsu/files"),
    import("../client/write-rows.ts"),
  ]);
  const input = wholeInput(file, { ...flags, onNote: (note) => process.stderr.write(`${file}: ${note}\n`) });
  const found = await input();
  await using store = await openStore(flags, { create: true });
  const { rows, committed } = await writeRows(store, key, found, input, flags);
  process.stderr.write(`${key}: ${rows} ${rows === 1 ? "row" : "rows"}, committed at ${committed}\n`);
}
