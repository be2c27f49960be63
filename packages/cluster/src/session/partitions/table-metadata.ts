/**
 * The columns and the definition of a table, by its name. Each partition has them too, so a statement on one
 * partition does not depend on the shard of the marker (PT-13).
 */
import type { MaybePromise } from "@khonsu/core";
import type { PartitionLayout, TableMetadata } from "@khonsu/core/tables";
import { within } from "../../time/pause.ts";
import type { ClusterState } from "../cluster-state.ts";
import { ownMetadata } from "../tables/own-metadata.ts";

/** How long one shard has to respond before all others are asked too. */
const RESPONSE_MS = 100;

export function metadataOfTable(state: ClusterState, name: string): MaybePromise<TableMetadata | undefined> {
  const layout = state.layoutOf(name);
  return layout === undefined || isMarkerUsed(state, name)
    ? ownMetadata(state, name)
    : metadataOfPartition(state, layout);
}

/** The key from which the transaction has the metadata of a table, once it has fetched it. */
export function describingKey(state: ClusterState, name: string): string {
  const layout = state.layoutOf(name);
  return layout === undefined || isMarkerUsed(state, name) ? name : (knownPartition(state, layout) ?? name);
}

function isMarkerUsed({ tables, writes }: ClusterState, name: string): boolean {
  return tables.isKnown(name) || writes.get(name) !== undefined;
}

function knownPartition({ tables }: ClusterState, layout: PartitionLayout): string | undefined {
  return layout.keys.find((key) => layout.fits(tables.known(key)?.definition));
}

async function metadataOfPartition(
  state: ClusterState,
  layout: PartitionLayout,
): Promise<TableMetadata | undefined> {
  const key =
    knownPartition(state, layout) ?? state.layouts.nearby(layout) ?? (await responding(state, layout));
  const metadata = await ownMetadata(state, key);
  return layout.fits(metadata?.definition) ? metadata : ownMetadata(state, layout.table);
}

/**
 * A partition whose shard is up. The requests are no reads of the transaction, which would have to wait for
 * a shard that is down.
 */
async function responding(state: ClusterState, { keys }: PartitionLayout): Promise<string> {
  const { known, runtime, shards } = state.host;
  const byShard = new Map(keys.map((key) => [shards.placement.shardOf(key), key]));
  // These requests need a quorum, which a stale read must not wait for (TX-34).
  if (byShard.size === 1 || state.consistency === "available") return keys[0]!;
  const call = (key: string) => state.fetchNewestMetadata(key).then(() => key);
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
