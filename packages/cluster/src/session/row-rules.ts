/**
 * Learns which shards take changes of single rows. While nodes of earlier releases run, none does, and
 * transactions change whole tables in their place (TX-38).
 */
import type { Runtime } from "@khonsu/core";
import { ClusterError } from "../errors.ts";
import type { Answer } from "../ports/messages.ts";
import type { ShardAccess } from "../ports/shard-access.ts";
import { ROWS_VERSION } from "../shard/transaction.ts";

/** How long a client believes that a shard takes no rows, in milliseconds. */
const REFUSED_MS = 5000;
/** The same if the shard could not be asked. */
const UNKNOWN_MS = 200;

interface Known {
  /** Undefined: the shard could not be asked. */
  readonly takesRows: Promise<boolean | undefined>;
  /** The shard epoch in the client's map at the time. */
  readonly edition: number;
  /** By the clock of the runtime. */
  until: number;
}

const known = new WeakMap<ShardAccess, Map<number, Known>>();

/** As `takesRows`, for the shard that owns `key`, also if the client's map of keys is out of date. */
export async function ownerTakesRows(
  shards: ShardAccess,
  runtime: Runtime,
  key: string,
  mayAsk: boolean,
): Promise<boolean> {
  const { placement } = shards;
  for (;;) {
    const { keys } = placement;
    const isTaken = await takesRows(shards, runtime, (keys ?? placement).shardOf(key), mayAsk);
    if (placement.keys?.shifts.length === keys?.shifts.length) return isTaken;
  }
}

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
  const edition = shards.placement.keys?.editionOf(shard) ?? 0;
  const before = byShard.get(shard);
  if (before !== undefined && runtime.now() < before.until) {
    const isTaken = (await before.takesRows) === true;
    // The feature version of a shard never falls, but new keys may have raised it.
    if (isTaken || before.edition === edition) return isTaken;
  }
  if (!mayAsk) return false;
  const asked: Known = { takesRows: ask(shards, shard, edition), edition, until: Number.POSITIVE_INFINITY };
  byShard.set(shard, asked);
  const isTaken = await asked.takesRows;
  if (isTaken !== true) asked.until = runtime.now() + (isTaken === undefined ? UNKNOWN_MS : REFUSED_MS);
  return isTaken === true;
}

async function ask(shards: ShardAccess, shard: number, edition: number): Promise<boolean | undefined> {
  try {
    const answer = await askWithEpoch(shards, shard, edition);
    if (answer.kind === "moved") shards.placement.learn?.(answer.layout);
    return answer.kind === "rules" && answer.version >= ROWS_VERSION;
  } catch (error) {
    return error instanceof ClusterError && error.code === "KHONSU_REQUEST_MALFORMED" ? false : undefined;
  }
}

/** Earlier releases refuse the shard epoch, and a router reports that like any other failure. */
function askWithEpoch(shards: ShardAccess, shard: number, edition: number): Promise<Answer> {
  const request = { kind: "rules", isOfNode: false } as const;
  return shards.ask(shard, { ...request, edition }).catch(() => shards.ask(shard, request));
}
