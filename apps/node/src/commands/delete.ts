/** `khonsu delete`: deletes keys, all of them in one transaction. */
import { Command } from "commander";
import { type ConnectionFlags, withConnection } from "../flags/options.ts";

export function deleteCommand(): Command {
  const command = new Command("delete")
    .description("Deletes keys, all in one transaction. Each must exist, unless --missing-ok is given.")
    .argument("<key...>", "keys to delete")
    .option("--missing-ok", "ignore keys that do not exist")
    .action(deleteKeys);
  return withConnection(command);
}

async function deleteKeys(
  keys: readonly string[],
  flags: ConnectionFlags & { readonly missingOk?: true },
): Promise<void> {
  const [{ openStore }, { keyAbsent }] = await Promise.all([
    import("../client/open-store.ts"),
    import("../tables/key-absent.ts"),
  ]);
  await using store = await openStore(flags);
  const deleted = await store.transact(async (tx) => {
    let count = 0;
    for (const key of new Set(keys)) {
      if (await tx.has(key)) {
        tx.delete(key);
        count++;
      } else if (!flags.missingOk) throw keyAbsent(key);
    }
    return count;
  });
  process.stderr.write(`${deleted} ${deleted === 1 ? "key" : "keys"} deleted\n`);
}
