/**
 * Some reads can be served by any partition of a table: those of a copied table (PT-16), and those of its
 * columns (PT-13). They go to one shard, and the others are asked only if that one is silent. A transaction
 * that finds a better shard has to run again, since all its reads would wait for the first one.
 */
import type { Runtime } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import type { PartitionLayout } from "@khonsu/core/tables";
import { ClusterError } from "../../errors.ts";
import type { ShardClient } from "../../ports/shard-access.ts";
import { within } from "../../time/pause.ts";
import { readNewestRows, type ShardRequester } from "../newest-reads.ts";
import type { KnownTables } from "../tables/known-tables.ts";
import { metadataRead } from "../tables/table-reads.ts";
import type { ChosenCopy } from "./layouts.ts";

/** The part of a transaction's state that is used here. */
interface SearchingState extends ShardRequester {
  readonly host: ShardClient & { readonly known: KnownTables };
  readonly consistency: string;
  readonly isManaged: boolean;
}

/** How long one shard has to respond before all others are asked too. */
const RESPONSE_MS = 100;
/** The same for a read of the transaction. It is longer, because it may cost a retry. */
const SILENT_MS = 500;

/**
 * The result of `pending`. If that is late or unavailable, `search` runs, and may end the wait with an error.
 *
 * @param search must not reject
 */
export function searchingIfSilent<T>(
  runtime: Runtime,
  pending: Promise<T>,
  search: (giveUp: (error: Error) => void) => Promise<unknown>,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = runtime.schedule(SILENT_MS, () => void search(reject));
    pending.finally(cancel).then(resolve, async (error: unknown) => {
      if (codeOf(error) === "KHONSU_UNAVAILABLE") await within(runtime, SILENT_MS, search(reject), () => {});
      reject(error);
    });
  });
}

/** @param response from the shard of the copy */
export function orOtherCopy<T>(state: SearchingState, copy: ChosenCopy, response: Promise<T>): Promise<T> {
  const { runtime, shards } = state.host;
  return searchingIfSilent(runtime, response, async (giveUp) => {
    copy.responding ??= responding(state, copy.layout).catch(() => copy.key);
    const [found, chosen] = [await copy.responding, copy.key].map((key) => shards.placement.shardOf(key));
    // The shard may only be electing a leader, so a transaction that would not run again keeps waiting.
    if (found === chosen || !state.isManaged || state.consistency !== "strict") return;
    const table = JSON.stringify(copy.layout.table);
    const message = `Shard ${chosen} is silent, but another one has a copy of ${table}. Run the transaction again`;
    giveUp(new ClusterError("KHONSU_UNAVAILABLE", message, { retryable: true }));
  });
}

/**
 * A partition whose shard is up. The requests are no reads of the transaction, which would have to wait for
 * a shard that is down.
 */
export async function responding(state: SearchingState, { keys }: PartitionLayout): Promise<string> {
  const { known, runtime, shards } = state.host;
  const byShard = new Map(keys.map((key) => [shards.placement.shardOf(key), key]));
  // These requests need a quorum, which a stale read must not wait for (TX-34).
  if (byShard.size === 1 || state.consistency === "available") return keys[0]!;
  const call = (key: string) => readNewestRows(state, metadataRead(key)).then(() => key);
  const preferred = byShard.get(known.respondingShard) ?? keys[0]!;
  const first = call(preferred);
  const quick = await within(
    runtime,
    RESPONSE_MS,
    first.catch(() => undefined),
    () => undefined,
  );
  const others = () => [...byShard.values()].filter((key) => key !== preferred).map(call);
  const key = quick ?? (await Promise.any([first, ...others()]).catch(() => first));
  known.respondingShard = shards.placement.shardOf(key);
  return key;
}
