/** A read without keys, after a read index. It returns the clock of a shard or renews a lease. */
import type { ReadTime, ServedResponse } from "../ports/messages.ts";
import type { ShardAccess } from "../ports/shard-access.ts";

/**
 * A shard serves such a read regardless of the client's key map. A client with an old map would never contact
 * a new shard, so it has the epoch compared first (SH-1). After the response `moved` its map is newer.
 */
export async function readNothing(
  shards: ShardAccess,
  shard: number,
  time: ReadTime,
  epoch = shards.placement.keys?.epochOf(shard),
): Promise<ServedResponse> {
  let response = await shards.ask(shard, { kind: "identities", keys: [], epoch });
  if (response.kind !== "moved") {
    response = await shards.ask(shard, {
      kind: "read",
      time,
      isFresh: true,
      request: { keys: [], ranges: [] },
    });
  }
  if (response.kind === "moved") shards.placement.learn?.(response.layout);
  return response;
}
