/** SH-16: the responses that any node gives on behalf of a removed shard. */
import type { TransactionId } from "@khonsu/2pc";
import { BEFORE_ANY } from "@khonsu/core/isolation";
import type { KeyLayout, RemovedShard } from "../placement/key-layout.ts";
import type { ShardRequest, ShardResponse } from "../ports/messages.ts";
import type { ShardStatus } from "../shard/state-machine.ts";

export function responseOfRemovedShard(
  removed: RemovedShard,
  { delimiter, shardCount, migrations }: KeyLayout,
  request: ShardRequest,
): ShardResponse {
  switch (request.kind) {
    case "commit":
      return { kind: "status", status: statusAt(removed, request.request.id), clock: BEFORE_ANY };
    case "awaitChange":
      return { kind: "outdated", clock: BEFORE_ANY };
    case "migration":
    case "turn":
      return { kind: "unavailable", message: `shard ${removed.shard} was removed` };
    default:
      return { kind: "moved", layout: { shardCount, delimiter, migrations } };
  }
}

/**
 * A later id has never committed and never will. Its client has an old key map. It needs a refusal to commit
 * at the new owner, because `expired` would leave the outcome unknown.
 */
function statusAt({ idFloor, shard }: RemovedShard, { birth }: TransactionId): ShardStatus {
  if (birth <= idFloor) return { kind: "expired" };
  return { kind: "aborted", reason: { kind: "vote", participant: shard, reason: { kind: "moved" } } };
}
