/**
 * The columns and the definition of a table, by its name. Each partition has them too, so a statement on one
 * partition does not depend on the shard of the marker (PT-13).
 */
import type { MaybePromise } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { BEFORE_ANY, prefixRange } from "@khonsu/core/isolation";
import {
  decodeDefinition,
  isTextWithPartitioning,
  PARTITION_PREFIX,
  type PartitionLayout,
  type TableMetadata,
  tableOfKey,
} from "@khonsu/core/tables";
import { GUARDS_VERSION } from "../../shard/feature-versions.ts";
import { within } from "../../time/pause.ts";
import type { ClusterState } from "../cluster-state.ts";
import { readNewestRows } from "../newest-reads.ts";
import { shardsWithKeys } from "../parts.ts";
import { versionOfShard } from "../reported-versions.ts";
import { ownMetadata } from "../tables/own-metadata.ts";
import { metadataRead } from "../tables/table-reads.ts";
import { converted } from "./layouts.ts";

/** How long one shard has to respond before all others are asked too. */
const RESPONSE_MS = 100;
/** The same for the shard of a table whose layout is not known. It is longer, because it may cost a retry. */
const SILENT_MS = 500;

export function metadataOfTable(state: ClusterState, name: string): MaybePromise<TableMetadata | undefined> {
  const layout = state.layoutOf(name);
  if (isMarkerUsed(state, name)) return ownMetadata(state, name);
  if (layout !== undefined) return metadataOfPartition(state, layout);
  const metadata = ownMetadata(state, name);
  return metadata instanceof Promise && state.consistency !== "available"
    ? orLayout(state, name, metadata)
    : metadata;
}

/**
 * If the table's shard is down or silent, the other shards may show that it is partitioned. The transaction
 * then has to run again, since its reads would wait for the first one.
 */
function orLayout<T>({ host }: ClusterState, name: string, metadata: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const searchIn = async (shard: number) => {
      if (await learnLayout(host, shard, name).catch(() => false)) reject(converted(name));
    };
    const search = () => Promise.all(shardsWithKeys(host.shards.placement).map(searchIn));
    const cancel = host.runtime.schedule(SILENT_MS, () => void search());
    metadata.finally(cancel).then(resolve, async (error: unknown) => {
      if (codeOf(error) === "KHONSU_UNAVAILABLE") await within(host.runtime, SILENT_MS, search(), () => []);
      reject(error);
    });
  });
}

async function learnLayout(host: ClusterState["host"], shard: number, name: string): Promise<boolean> {
  const { known, shards } = host;
  if (shard === shards.placement.shardOf(name)) return false;
  if ((await versionOfShard(host, shard, { wanted: GUARDS_VERSION })) < GUARDS_VERSION) return false;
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

/**
 * A partition whose shard is up. The requests are no reads of the transaction, which would have to wait for
 * a shard that is down.
 */
async function responding(state: ClusterState, { keys }: PartitionLayout): Promise<string> {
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
