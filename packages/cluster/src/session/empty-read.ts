/** A read without keys, behind a read index. It tells the clock of a shard, or renews a lease. */
import type { ReadTime, ServedResponse } from "../ports/messages.ts";
import type { ShardAccess } from "../ports/shard-access.ts";

/**
 * A shard answers such a read whatever the client's map of keys is. A client with an old map would never ask
 * a new shard, so it has the edition compared first (SH-1). After the answer `moved` its map is newer.
 */
export async function readNothing(
  shards: ShardAccess,
  shard: number,
  time: ReadTime,
): Promise<ServedResponse> {
  const edition = shards.placement.keys?.editionOf(shard);
  let response = await shards.ask(shard, { kind: "identities", keys: [], edition });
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
