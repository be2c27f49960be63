/**
 * The columns and the definition of a table, by its name. Each partition has them too, so a statement on one
 * partition does not depend on the shard of the marker (PT-13).
 */
import type { MaybePromise } from "@khonsu/core";
import { BEFORE_ANY, prefixRange } from "@khonsu/core/isolation";
import {
  decodeDefinition,
  isTextWithPartitioning,
  PARTITION_PREFIX,
  type PartitionLayout,
  type TableMetadata,
  tableOfKey,
} from "@khonsu/core/tables";
import type { ClusterState } from "../cluster-state.ts";
import { shardsWithKeys } from "../parts.ts";
import { ownMetadata } from "../tables/own-metadata.ts";
import { converted } from "./layouts.ts";
import { responding, searchingIfSilent } from "./silent-shards.ts";

export function metadataOfTable(state: ClusterState, name: string): MaybePromise<TableMetadata | undefined> {
  const layout = state.layoutOf(name);
  if (isMarkerUsed(state, name)) return ownMetadata(state, name);
  if (layout !== undefined) return metadataOfPartition(state, layout);
  const metadata = ownMetadata(state, name);
  return metadata instanceof Promise && state.consistency !== "available"
    ? orLayout(state, name, metadata)
    : metadata;
}

/** If the table's shard is down or silent, the other shards may show that it is partitioned. */
function orLayout<T>({ host }: ClusterState, name: string, metadata: Promise<T>): Promise<T> {
  return searchingIfSilent(host.runtime, metadata, (giveUp) => {
    const searchIn = async (shard: number) => {
      if (await learnLayout(host, shard, name).catch(() => false)) giveUp(converted(name));
    };
    return Promise.all(shardsWithKeys(host.shards.placement).map(searchIn));
  });
}

async function learnLayout(host: ClusterState["host"], shard: number, name: string): Promise<boolean> {
  const { known, shards } = host;
  if (shard === shards.placement.shardOf(name)) return false;
  const range = prefixRange(`${PARTITION_PREFIX}${name}\u0000`);
  const first = {
    range,
    isReverse: false,
    limit: 1,
    bytesMax: 2 ** 20,
    summariesFrom: Number.MAX_SAFE_INTEGER,
  };
  const response = await shards.ask(shard, {
    kind: "read",
    time: { kind: "newest", timestamp: BEFORE_ANY },
    isFresh: true,
    request: { keys: [], ranges: [first] },
    epoch: shards.placement.keys?.epochOf(shard),
  });
  const [found] = (response.kind === "read" && response.ranges[0]!.summaries) || [];
  if (!isTextWithPartitioning(found?.definition) || tableOfKey(found.key) !== name) return false;
  known.note(found.key, decodeDefinition(found.definition));
  return true;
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
