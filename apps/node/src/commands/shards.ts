/** `khonsu shards`: lists the shards of a cluster, divides and merges them. */

import { Command } from "commander";
import type { Answer } from "../client/status/fetch-status.ts";
import type { AdminCommand } from "../node/admin-route.ts";
import type { NodeStatus } from "../node/node-status.ts";
import { type ConnectionFlags, wholeNumber, withAccess, withNodes } from "./options.ts";

interface WaitFlags extends ConnectionFlags {
  readonly timeout: number;
  /** False if the user gave `--no-wait`. */
  readonly wait?: boolean;
}

type ShiftCommand = Extract<AdminCommand, { kind: "split" | "merge" }>;

const shardNumber = wholeNumber(0, 16_384);
const DEFAULT_SECONDS = 3600;

export function shardsCommand(): Command {
  return new Command("shards")
    .description(
      "Shows, divides and merges shards. Keys move while the cluster serves, one shift after the other.",
    )
    .addCommand(listCommand())
    .addCommand(splitCommand())
    .addCommand(mergeCommand())
    .addCommand(cancelCommand());
}

function listCommand(): Command {
  const command = new Command("list")
    .description("Lists the shards with their share of the keys, and the shift that is under way.")
    .option("--json", "as JSON")
    .action(list);
  return withNodes(command);
}

function splitCommand(): Command {
  const command = new Command("split")
    .description("Moves half of a shard's keys to a shard without keys, or to a new one.")
    .argument("<shard>", "its number", shardNumber)
    .action((shard: number, flags: WaitFlags) =>
      shift(flags, { kind: "split", shard }, `shard ${shard} is divided`),
    );
  return withAccess(waiting(command));
}

function mergeCommand(): Command {
  const command = new Command("merge")
    .description("Moves all keys of a shard to another one. --all does this with every shard.")
    .argument("[shard]", "its number", shardNumber)
    .option("--into <shard>", "the shard that gets the keys", shardNumber, 0)
    .option("--all", "merge all others")
    .action(merge);
  return withAccess(waiting(command));
}

function cancelCommand(): Command {
  const command = new Command("cancel")
    .description("Gives up the shift that is under way, unless the keys have changed their shard already.")
    .action(async (flags: ConnectionFlags) => {
      await change(flags, { kind: "cancel" });
      process.stderr.write("the shift is given up if it can be\n");
    });
  return withNodes(command);
}

function waiting(command: Command): Command {
  return command
    .option("--timeout <seconds>", "how long to wait", wholeNumber(1, 604_800), DEFAULT_SECONDS)
    .option("--no-wait", "only begin it");
}

async function list(flags: ConnectionFlags & { readonly json?: true }): Promise<void> {
  const [status, { shardsText }] = await Promise.all([
    statusOf(flags),
    import("../client/status/shards-text.ts"),
  ]);
  const { placement, shards } = status;
  const json = shards.map(({ keyShare, leader, replicas, shard }) => ({ shard, keyShare, leader, replicas }));
  const text = JSON.stringify({ shift: placement.shift, shards: json }, undefined, 2);
  process.stdout.write(flags.json ? `${text}\n` : shardsText(status));
}

async function merge(
  shard: number | undefined,
  flags: WaitFlags & { readonly into: number; readonly all?: true },
): Promise<void> {
  const { CommandError } = await import("../failure.ts");
  const { all, into } = flags;
  if ((shard === undefined) === (all === undefined)) {
    throw new CommandError("Name the shard to merge, or --all", { code: "KHONSU_INVALID_OPTION" });
  }
  if (shard !== undefined) {
    return shift(flags, { kind: "merge", shard, into }, `shard ${shard} is merged into shard ${into}`);
  }
  if (flags.wait === false) {
    throw new CommandError("--all merges one shard after the other, so it has to wait", {
      code: "KHONSU_INVALID_OPTION",
    });
  }
  const shards = await shardsWithKeys(flags);
  if (shards.length === 0) {
    throw new CommandError("The node does not know its shards yet: try again", {
      code: "KHONSU_UNAVAILABLE",
    });
  }
  for (const each of shards) {
    if (each !== into) {
      await shift(flags, { kind: "merge", shard: each, into }, `shard ${each} is merged into shard ${into}`);
    }
  }
}

async function shardsWithKeys(flags: WaitFlags): Promise<readonly number[]> {
  return (await shardsOf(flags)).filter(({ keyShare }) => keyShare > 0).map(({ shard }) => shard);
}

async function shardsOf(flags: WaitFlags): Promise<NodeStatus["shards"]> {
  return (await statusOf({ ...flags, timeout: undefined })).shards;
}

async function statusOf(flags: ConnectionFlags): Promise<NodeStatus> {
  const [{ connectionOf }, { fetchCluster }] = await Promise.all([
    import("../client/connection.ts"),
    import("../client/status/fetch-status.ts"),
  ]);
  return newestOf(await fetchCluster(await connectionOf(flags)));
}

/** The status with the newest directory. A node that has just started may know an old one. */
function newestOf(answers: readonly Answer[]): NodeStatus {
  return answers
    .flatMap(({ status }) => status ?? [])
    .reduce((newest, status) => (status.placement.version > newest.placement.version ? status : newest));
}

/** Begins a shift, and waits until it is complete. */
async function shift(flags: WaitFlags, command: ShiftCommand, done: string): Promise<void> {
  const shareOf = ({ shards }: NodeStatus) => shards.find(({ shard }) => shard === command.shard)?.keyShare;
  // Here `--timeout` limits the waiting for the shift and not a single answer.
  const access = { ...flags, timeout: undefined };
  const before = await statusOf(access);
  const hasKeys = shareOf(before) !== 0;
  await change(access, command);
  if (flags.wait === false) {
    process.stderr.write("keys begin to move\n");
    return;
  }
  const [{ waitFor }, { connectionOf }, { CommandError }] = await Promise.all([
    import("../client/status/change-members.ts"),
    import("../client/connection.ts"),
    import("../failure.ts"),
  ]);
  // The node that took the command may die before the others have heard of the shift.
  const isHeardOf = ({ placement }: NodeStatus) => !hasKeys || placement.version > before.placement.version;
  const after = await waitFor(
    await connectionOf(access),
    (answers) => isHeardOf(newestOf(answers)) && answers.every(isAtRest),
    done,
    flags.timeout,
  );
  if (!hasKeys || shareOf(newestOf(after)) !== shareOf(before)) process.stderr.write(`${done}\n`);
  else {
    const message = `Shard ${command.shard} has its keys as before: the shift was given up`;
    throw new CommandError(message, { code: "KHONSU_SHIFT_REFUSED" });
  }
}

function isAtRest({ status }: Answer): boolean {
  return status === undefined || status.placement.shift === null;
}

async function change(flags: ConnectionFlags, command: AdminCommand): Promise<void> {
  const [{ changeMembers }, { connectionOf }] = await Promise.all([
    import("../client/status/change-members.ts"),
    import("../client/connection.ts"),
  ]);
  await changeMembers(await connectionOf(flags), command);
}
