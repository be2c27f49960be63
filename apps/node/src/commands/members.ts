/** `khonsu members`: lists the members of a cluster and changes them. */
import { Command, InvalidArgumentError } from "commander";
import { type ConnectionFlags, wholeNumber, withAccess, withNodes } from "../flags/options.ts";

interface WaitFlags extends ConnectionFlags {
  readonly timeout: number;
  /** False if the user gave `--no-wait`. */
  readonly wait?: boolean;
}

const nodeNumber = wholeNumber(1, 2 ** 21 - 1);
const DEFAULT_SECONDS = 600;

export function membersCommand(): Command {
  return new Command("members")
    .description("Shows and changes the members of the cluster.")
    .addCommand(listCommand())
    .addCommand(addCommand())
    .addCommand(removeCommand())
    .addCommand(weightCommand())
    .addCommand(replicasCommand());
}

function listCommand(): Command {
  const command = new Command("list")
    .description("Lists the members, as known to the first node that responds.")
    .option("--json", "print JSON")
    .action(list);
  return withNodes(command);
}

function addCommand(): Command {
  const command = new Command("add")
    .description(
      "Waits until the node at this address is a member and is ready. Start the node first, with khonsu serve --join and a member such as 1@10.0.0.1:50052.",
    )
    .argument("<address>", "host:port of the new node", addressOf)
    .option("--timeout <seconds>", "timeout in seconds", wholeNumber(1, 86_400), DEFAULT_SECONDS)
    .action(add);
  return withAccess(command);
}

function removeCommand(): Command {
  const command = new Command("remove")
    .description(
      "Removes a node, even a dead one. Its replicas move to the other nodes first. When the command returns, the node can be stopped permanently.",
    )
    .argument("<node>", "number of the node", nodeNumber)
    .option("--timeout <seconds>", "timeout in seconds", wholeNumber(1, 86_400), DEFAULT_SECONDS)
    .option("--no-wait", "start the change and return immediately")
    .action(remove);
  return withAccess(command);
}

function weightCommand(): Command {
  const command = new Command("weight")
    .description(
      "Sets the share of replicas that a node takes, relative to the others; replicas then move accordingly.",
    )
    .argument("<node>", "number of the node", nodeNumber)
    .argument("<weight>", "relative share, above 0 and at most 1000", weightOf)
    .action(async (node: number, weight: number, flags: ConnectionFlags) => {
      await change(flags, { kind: "update", node, weight });
      process.stderr.write(`node ${node} has weight ${weight}\n`);
    });
  return withNodes(command);
}

function replicasCommand(): Command {
  const command = new Command("replicas")
    .description("Sets the number of replicas per shard. Replicas are then added or removed.")
    .argument("<count>", "replicas per shard; 3 tolerate one failure, 5 tolerate two", wholeNumber(1, 9))
    .action(async (replicas: number, flags: ConnectionFlags) => {
      await change(flags, { kind: "setReplicas", replicas });
      process.stderr.write(`shards are to have ${replicas} ${replicas === 1 ? "replica" : "replicas"}\n`);
    });
  return withNodes(command);
}

async function list(flags: ConnectionFlags & { readonly json?: true }): Promise<void> {
  const [{ connectionOf }, { fetchCluster }, { membersText }] = await Promise.all([
    import("../client/connection.ts"),
    import("../client/status/fetch-status.ts"),
    import("../client/status/members-text.ts"),
  ]);
  const responses = await fetchCluster(await connectionOf(flags));
  const members = responses[0]!.status!.members;
  process.stdout.write(flags.json ? `${JSON.stringify(members, undefined, 2)}\n` : membersText(responses));
}

async function add(address: string, flags: WaitFlags): Promise<void> {
  const [{ waitFor }, { connectionOf }] = await Promise.all([
    import("../client/status/change-members.ts"),
    import("../client/connection.ts"),
  ]);
  const connection = await connectionOf({ ...flags, timeout: undefined });
  await waitFor(
    connection,
    (responses) => {
      const [first] = responses;
      const member = first?.status?.members.find((member) => member.address === address);
      const own = responses.find((response) => response.address === address)?.status;
      return member?.state === "active" && own?.ready === true;
    },
    `${address} is a member and serves`,
    flags.timeout,
  );
  process.stderr.write(`${address} is a member and serves\n`);
}

async function remove(node: number, flags: WaitFlags): Promise<void> {
  const [{ waitFor }, { connectionOf }] = await Promise.all([
    import("../client/status/change-members.ts"),
    import("../client/connection.ts"),
  ]);
  // Here `--timeout` limits the wait for the change, not a single request.
  const access = { ...flags, timeout: undefined };
  const connection = await connectionOf(access);
  await change(access, { kind: "remove", node });
  if (flags.wait === false) {
    process.stderr.write(`node ${node} is leaving\n`);
    return;
  }
  await waitFor(
    connection,
    (responses) => {
      const known = responses.find(({ status }) => status?.members.some((member) => member.node === node));
      const member = known?.status?.members.find((member) => member.node === node);
      return known === undefined || member?.state === "gone";
    },
    `node ${node} is gone`,
    flags.timeout,
  );
  process.stderr.write(`node ${node} is gone\n`);
}

type Change = Parameters<typeof import("../client/status/change-members.ts").changeMembers>[1];

async function change(flags: ConnectionFlags, command: Change): Promise<void> {
  const [{ changeMembers }, { connectionOf }] = await Promise.all([
    import("../client/status/change-members.ts"),
    import("../client/connection.ts"),
  ]);
  await changeMembers(await connectionOf(flags), command);
}

function addressOf(text: string): string {
  if (!/^(\[[0-9a-fA-F:.]+\]|[^\s:[\]/]+):\d{1,5}$/.test(text))
    throw new InvalidArgumentError('Expected "host:port".');
  return text;
}

function weightOf(text: string): number {
  const value = /^\d+(\.\d+)?$/.test(text) ? Number(text) : Number.NaN;
  if (!(value > 0 && value <= 1000))
    throw new InvalidArgumentError("Expected a number above 0, at most 1000.");
  return value;
}
