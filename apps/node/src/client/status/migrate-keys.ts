/** Asks a cluster to split or merge shards, and waits until the keys have migrated. */
import { CommandError } from "../../failure.ts";
import type { AdminCommand } from "../../node/http/admin-route.ts";
import type { NodeStatus } from "../../node/node-status.ts";
import { changeMembers, waitFor } from "./change-members.ts";
import { fetchKnownCluster, newestOf, type StatusConnection, type StatusResponse } from "./fetch-status.ts";

export type MigrationCommand = Extract<AdminCommand, { kind: "split" | "merge" }>;

/**
 * @param seconds how long to wait. If undefined, the migration is only started
 * @throws CommandError `KHONSU_SHIFT_REFUSED`, also if the migration was cancelled; `KHONSU_TIMEOUT`
 */
export async function migrateKeys(
  connection: StatusConnection,
  command: MigrationCommand,
  seconds: number | undefined,
): Promise<void> {
  const sourceIn = ({ shards }: NodeStatus) => shards.find(({ shard }) => shard === command.shard);
  const before = newestOf(await fetchKnownCluster(connection));
  const source = sourceIn(before);
  if (source === undefined) {
    const message = `There is no shard ${command.shard}: khonsu shards list shows the existing ones`;
    throw new CommandError(message, { code: "KHONSU_SHIFT_REFUSED" });
  }
  // The shard epoch makes it safe to resend the command to a second node if the first dies before it
  // responds.
  await changeMembers(
    connection,
    command.kind === "split" ? { ...command, edition: source.edition } : command,
  );
  if (seconds === undefined || source.keyShare === 0) return;
  let wasStalled = false;
  const reportStall = (responses: readonly StatusResponse[]) => {
    const cause = responses
      .map(({ status }) => status && sourceIn(status)?.here?.stalledMigration?.cause)
      .find(Boolean);
    if (cause && !wasStalled) process.stderr.write(`the key migration makes no progress: ${cause}\n`);
    wasStalled = Boolean(cause);
  };
  // The node that received the command may die before the others have learned of the migration.
  const isOver = (responses: readonly StatusResponse[]) => {
    reportStall(responses);
    return newestOf(responses).placement.version > before.placement.version && responses.every(isSettled);
  };
  const after = await waitFor(connection, isOver, `the keys of shard ${command.shard} have moved`, seconds);
  if (sourceIn(newestOf(after))?.keyShare !== source.keyShare) return;
  const message = `Shard ${command.shard} keeps its keys: the key migration was cancelled`;
  throw new CommandError(message, { code: "KHONSU_SHIFT_REFUSED" });
}

function isSettled({ status }: StatusResponse): boolean {
  return status === undefined || status.placement.shift === null;
}
