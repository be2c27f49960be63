import type { ReplicaIdentity } from "../../ports/consensus.ts";
import type { MemberContext } from "../directory.ts";
import { sameReplica } from "../state.ts";
import { GroupAccess } from "./group-access.ts";
import { nextStep } from "./next-step.ts";

/** Tries once to remove a replica of this node that has lost its data. The mover then replaces it. */
export async function removeLostReplica(
  context: MemberContext,
  group: number,
  lost: ReplicaIdentity,
): Promise<void> {
  const { call, directory } = context;
  const record = directory.state?.groups.get(group);
  if (record === undefined || !sameReplica(record.move?.add, lost)) {
    await directory.propose({ kind: "beginMove", group, add: undefined, remove: lost });
    return;
  }
  // The move that adds the replica would wait for it forever, and no other move could begin.
  const command = { kind: "cancelMove", group, add: lost, isLost: true } as const;
  // A move whose old replica is removed already can only end.
  const led = await new GroupAccess(call).inspect(record);
  if (led !== undefined && nextStep(record, led.leader, led.view, () => false).kind === "cancel")
    await directory.propose(command);
}
