/** Has a cluster divide or merge shards, and waits until the keys have moved. */
import { CommandError } from "../../failure.ts";
import type { AdminCommand } from "../../node/http/admin-route.ts";
import type { NodeStatus } from "../../node/node-status.ts";
import { changeMembers, waitFor } from "./change-members.ts";
import { type Answer, fetchKnownCluster, newestOf, type StatusConnection } from "./fetch-status.ts";

export type ShiftCommand = Extract<AdminCommand, { kind: "split" | "merge" }>;

/**
 * @param seconds how long to wait. Undefined: the shift is only begun
 * @throws CommandError `KHONSU_SHIFT_REFUSED`, also if the shift was given up; `KHONSU_TIMEOUT`
 */
export async function shiftKeys(
  connection: StatusConnection,
  command: ShiftCommand,
  seconds: number | undefined,
): Promise<void> {
  const giverIn = ({ shards }: NodeStatus) => shards.find(({ shard }) => shard === command.shard);
  const before = newestOf(await fetchKnownCluster(connection));
  const giver = giverIn(before);
  if (giver === undefined) {
    const message = `There is no shard ${command.shard}: khonsu shards list shows those that there are`;
    throw new CommandError(message, { code: "KHONSU_SHIFT_REFUSED" });
  }
  // With the edition the command may go to a second node, if the first one dies before it answers.
  await changeMembers(
    connection,
    command.kind === "split" ? { ...command, edition: giver.edition } : command,
  );
  if (seconds === undefined || giver.keyShare === 0) return;
  // The node that took the command may die before the others have heard of the shift.
  const isOver = (answers: readonly Answer[]) =>
    newestOf(answers).placement.version > before.placement.version && answers.every(isAtRest);
  const after = await waitFor(connection, isOver, `the keys of shard ${command.shard} have moved`, seconds);
  if (giverIn(newestOf(after))?.keyShare !== giver.keyShare) return;
  const message = `Shard ${command.shard} has its keys as before: the shift was given up`;
  throw new CommandError(message, { code: "KHONSU_SHIFT_REFUSED" });
}

function isAtRest({ status }: Answer): boolean {
  return status === undefined || status.placement.shift === null;
}
