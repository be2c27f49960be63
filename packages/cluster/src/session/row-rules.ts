/**
 * Learns which shards take changes of single rows. While nodes of earlier releases run, none does, and
 * transactions change whole tables in their place (TX-38).
 */
import type { Runtime } from "@khonsu/core";
import { ClusterError } from "../errors.ts";
import type { ShardAccess } from "../ports/shard-access.ts";
import { ROWS_VERSION } from "../shard/transaction.ts";

/** How long a client believes that a shard takes no rows, in milliseconds. */
const REFUSED_MS = 5000;
/** The same if the shard could not be asked. */
const UNKNOWN_MS = 200;

interface Known {
  /** Undefined: the shard could not be asked. */
  readonly takesRows: Promise<boolean | undefined>;
  /** By the clock of the runtime. */
  until: number;
}

const known = new WeakMap<ShardAccess, Map<number, Known>>();

/**
 * Never rejects: a shard that cannot be asked takes no rows for now.
 *
 * @param mayAsk whether to ask the shard, which needs a majority if it has no rows yet. Default: yes
 */
export async function takesRows(
  shards: ShardAccess,
  runtime: Runtime,
  shard: number,
  mayAsk = true,
): Promise<boolean> {
  let byShard = known.get(shards);
  if (byShard === undefined) {
    byShard = new Map();
    known.set(shards, byShard);
  }
  const before = byShard.get(shard);
  if (before !== undefined && runtime.now() < before.until) return (await before.takesRows) === true;
  if (!mayAsk) return false;
  const asked: Known = { takesRows: ask(shards, shard), until: Number.POSITIVE_INFINITY };
  byShard.set(shard, asked);
  const isTaken = await asked.takesRows;
  if (isTaken !== true) asked.until = runtime.now() + (isTaken === undefined ? UNKNOWN_MS : REFUSED_MS);
  return isTaken === true;
}

async function ask(shards: ShardAccess, shard: number): Promise<boolean | undefined> {
  try {
    const answer = await shards.ask(shard, { kind: "rules", isOfNode: false });
    if (answer.kind === "moved") shards.placement.learn?.(answer.layout);
    return answer.kind === "rules" && answer.version >= ROWS_VERSION;
  } catch (error) {
    return error instanceof ClusterError && error.code === "KHONSU_REQUEST_MALFORMED" ? false : undefined;
  }
}
