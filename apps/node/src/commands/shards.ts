/** `khonsu shards`: lists, splits and merges the shards of a cluster. */

import { Argument, Command, InvalidArgumentError } from "commander";
import type { MigrationCommand } from "../client/status/migrate-keys.ts";
import { type ConnectionFlags, wholeNumber, withAccess, withNodes } from "../flags/options.ts";
import type { AdminCommand } from "../node/http/admin-route.ts";

interface WaitFlags extends ConnectionFlags {
  readonly timeout: number;
  /** False if the user gave `--no-wait`. */
  readonly wait?: boolean;
}

const shardNumber = wholeNumber(0, 16_384);
const DEFAULT_SECONDS = 3600;

export function shardsCommand(): Command {
  return new Command("shards")
    .description(
      "Shows, splits and merges shards. Keys migrate while the cluster is in use, one migration at a time.",
    )
    .addCommand(listCommand())
    .addCommand(splitCommand())
    .addCommand(mergeCommand())
    .addCommand(cancelCommand())
    .addCommand(autoCommand())
    .addCommand(limitCommand());
}

function listCommand(): Command {
  const command = new Command("list")
    .description(
      "Lists the shards with their keys, size and load, the migration in progress, and planned changes.",
    )
    .option("--json", "print JSON")
    .action(list);
  return withNodes(command);
}

function splitCommand(): Command {
  const command = new Command("split")
    .description("Moves half of a shard's keys to a shard without keys, or to a new one.")
    .argument("<shard>", "number of the shard", shardNumber)
    .option("--into <parts>", "number of equal parts", wholeNumber(2, 256), 2)
    .action(split);
  return withAccess(waiting(command));
}

function mergeCommand(): Command {
  const command = new Command("merge")
    .description("Moves all keys of a shard to another one. --all does this with every shard.")
    .argument("[shard]", "number of the shard", shardNumber)
    .option("--into <shard>", "the shard that gets the keys", shardNumber, 0)
    .option("--all", "merge all other shards into one")
    .action(merge);
  return withAccess(waiting(command));
}

function cancelCommand(): Command {
  const command = new Command("cancel")
    .description("Cancels the key migration in progress, unless the keys already belong to the target shard.")
    .action(async (flags: ConnectionFlags) => {
      await change(flags, { kind: "cancel" });
      process.stderr.write("the key migration is cancelled if that is still possible\n");
    });
  return withNodes(command);
}

function autoCommand(): Command {
  const command = new Command("auto")
    .description("Sets whether shards are split and merged automatically, for all nodes.")
    .addArgument(
      new Argument("<state>", "on also allows merging below the initial shard count").choices(["on", "off"]),
    )
    .action(async (state: "on" | "off", flags: ConnectionFlags) => {
      await change(flags, { kind: "setGrowth", isAutomatic: state === "on" });
      process.stderr.write(
        `shards are split and merged ${state === "on" ? "automatically" : "only manually"}\n`,
      );
    });
  return withNodes(command);
}

function limitCommand(): Command {
  const command = new Command("limit")
    .description("Sets the size above which a shard is split, for all nodes.")
    .requiredOption("--bytes <size>", "size limit of a shard, such as 2GiB or 500MB", byteSize)
    .action(async (flags: ConnectionFlags & { readonly bytes: number }) => {
      await change(flags, { kind: "setGrowth", bytesMax: flags.bytes });
      process.stderr.write(`the limit of a shard is ${flags.bytes.toLocaleString("en-US")} bytes\n`);
    });
  return withNodes(command);
}

function waiting(command: Command): Command {
  return command
    .option("--timeout <seconds>", "timeout in seconds", wholeNumber(1, 604_800), DEFAULT_SECONDS)
    .option("--no-wait", "start the change and return immediately");
}

async function list(flags: ConnectionFlags & { readonly json?: true }): Promise<void> {
  const shards = await listOf(flags);
  const { shardsText } = await import("../client/status/shards-text.ts");
  process.stdout.write(flags.json ? `${JSON.stringify(shards, undefined, 2)}\n` : shardsText(shards));
}

async function split(shard: number, flags: WaitFlags & { readonly into: number }): Promise<void> {
  if (flags.into > 2 && flags.wait === false)
    await refuse("--into splits off one part after another, so it has to wait");
  for (let parts = flags.into; parts > 2; parts--) {
    await migration(
      flags,
      { kind: "split", shard, parts },
      `shard ${shard} has split off one part of ${flags.into}`,
    );
  }
  await migration(flags, { kind: "split", shard }, `shard ${shard} is split`);
}

async function merge(
  shard: number | undefined,
  flags: WaitFlags & { readonly into: number; readonly all?: true },
): Promise<void> {
  const { all, into } = flags;
  const mergeOne = (each: number) =>
    migration(flags, { kind: "merge", shard: each, into }, `shard ${each} is merged into shard ${into}`);
  if ((shard === undefined) === (all === undefined)) await refuse("Name the shard to merge, or --all");
  if (shard !== undefined) return mergeOne(shard);
  if (flags.wait === false) await refuse("--all merges one shard after another, so it has to wait");
  const { shards } = await listOf({ ...flags, timeout: undefined });
  for (const each of shards) if (each.keyShare > 0 && each.shard !== into) await mergeOne(each.shard);
}

async function refuse(message: string): Promise<never> {
  const { CommandError } = await import("../failure.ts");
  throw new CommandError(message, { code: "KHONSU_INVALID_OPTION" });
}

async function listOf(flags: ConnectionFlags) {
  const [{ connectionOf }, { fetchKnownCluster }, { shardsList }] = await Promise.all([
    import("../client/connection.ts"),
    import("../client/status/fetch-status.ts"),
    import("../client/status/shards-text.ts"),
  ]);
  return shardsList(await fetchKnownCluster(await connectionOf(flags)));
}

async function migration(flags: WaitFlags, command: MigrationCommand, done: string): Promise<void> {
  const [{ connectionOf }, { migrateKeys }] = await Promise.all([
    import("../client/connection.ts"),
    import("../client/status/migrate-keys.ts"),
  ]);
  // Here `--timeout` limits the wait for the migration, not a single request.
  const connection = await connectionOf({ ...flags, timeout: undefined });
  await migrateKeys(connection, command, flags.wait === false ? undefined : flags.timeout);
  process.stderr.write(flags.wait === false ? "keys begin to move\n" : `${done}\n`);
}

async function change(flags: ConnectionFlags, command: AdminCommand): Promise<void> {
  const [{ changeMembers }, { connectionOf }] = await Promise.all([
    import("../client/status/change-members.ts"),
    import("../client/connection.ts"),
  ]);
  await changeMembers(await connectionOf(flags), command);
}

/** A smaller limit would split every shard. Most likely the user has omitted the unit. */
const BYTES_MIN = 2 ** 16;
const BYTES_MAX = 2 ** 50;

/**
 * Reads a size such as "2GiB" or "500 MB" from the command line.
 *
 * KiB, MiB, GiB and TiB are powers of 1,024, and kB, MB, GB and TB of 1,000. The B may be omitted.
 */
export function byteSize(text: string): number {
  const [, number, prefix = " ", binary] =
    /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i)?)?b?$/.exec(text.trim().toLowerCase()) ?? [];
  const bytes = Math.round(Number(number) * (binary ? 1024 : 1000) ** " kmgt".indexOf(prefix));
  if (bytes >= BYTES_MIN && bytes <= BYTES_MAX) return bytes;
  throw new InvalidArgumentError("Expected a size from 64KiB to 1024TiB, such as 2GiB or 500MB.");
}
