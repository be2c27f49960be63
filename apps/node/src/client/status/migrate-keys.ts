/** Has a cluster divide or merge shards, and waits until the keys have moved. */
import { CommandError } from "../../failure.ts";
import type { AdminCommand } from "../../node/http/admin-route.ts";
import type { NodeStatus } from "../../node/node-status.ts";
import { changeMembers, waitFor } from "./change-members.ts";
import { fetchKnownCluster, newestOf, type StatusConnection, type StatusResponse } from "./fetch-status.ts";

export type MigrationCommand = Extract<AdminCommand, { kind: "split" | "merge" }>;

/**
 * @param seconds how long to wait. Undefined: the shift is only begun
 * @throws CommandError `KHONSU_SHIFT_REFUSED`, also if the shift was given up; `KHONSU_TIMEOUT`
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
    const message = `There is no shard ${command.shard}: khonsu shards list shows those that there are`;
    throw new CommandError(message, { code: "KHONSU_SHIFT_REFUSED" });
  }
  // With the edition the command may go to a second node, if the first one dies before it answers.
  await changeMembers(
    connection,
    command.kind === "split" ? { ...command, edition: source.edition } : command,
  );
  if (seconds === undefined || source.keyShare === 0) return;
  // The node that took the command may die before the others have heard of the shift.
  const isOver = (responses: readonly StatusResponse[]) =>
    newestOf(responses).placement.version > before.placement.version && responses.every(isSettled);
  const after = await waitFor(connection, isOver, `the keys of shard ${command.shard} have moved`, seconds);
  if (sourceIn(newestOf(after))?.keyShare !== source.keyShare) return;
  const message = `Shard ${command.shard} has its keys as before: the shift was given up`;
  throw new CommandError(message, { code: "KHONSU_SHIFT_REFUSED" });
}

function isSettled({ status }: StatusResponse): boolean {
  return status === undefined || status.placement.shift === null;
}
