/**
 * Learns whether a shard has `DECLARED_KEYS_VERSION` (TB-34), which it reaches only once no node runs 0.5.0.
 * A client takes the features of `SERVING_VERSION` for granted (TX-38).
 */
import { memoize } from "@khonsu/core/internal";
import { ClusterError } from "../errors.ts";
import type { ShardAccess, ShardClient } from "../ports/shard-access.ts";
import { DECLARED_KEYS_VERSION, SERVING_VERSION } from "../shard/feature-versions.ts";

/** How long a client relies on a version below the latest one, in milliseconds. */
const EARLIER_MS = 5000;

interface Known {
  /** The highest version that the shard has reported. Undefined before its first response. */
  version: number | undefined;
  /** When to ask again, by the runtime's clock. */
  until: number;
  request: Promise<void> | undefined;
}

const knownOf = memoize((_: ShardAccess) => new Map<number, Known>());

/** Whether the shard has reported to this client that its commits can refuse working keys. */
export function declaresKeys(shards: ShardAccess, shard: number): boolean {
  return (knownOf(shards).get(shard)?.version ?? 0) >= DECLARED_KEYS_VERSION;
}

/**
 * Asks a shard to raise its version, and to report it. Call it before a commit in the shard. Only a
 * client's first commits wait for the response, since a node that is down for its upgrade delays it.
 *
 * @returns the request, if the caller has to wait for it. It may bring a newer key map in place of a version.
 * @throws ClusterError `KHONSU_UNAVAILABLE`, `KHONSU_PROTOCOL_VERSION`
 */
export function learnVersion(client: ShardClient, shard: number): Promise<void> | undefined {
  const { runtime, shards } = client;
  if (declaresKeys(shards, shard)) return undefined;
  const known = knownOf(shards).get(shard) ?? { version: undefined, until: -Infinity, request: undefined };
  knownOf(shards).set(shard, known);
  if (runtime.now() < known.until) return undefined;
  known.request ??= fetchVersion(client, shard, known).finally(() => {
    known.request = undefined;
  });
  if (known.version === undefined) return known.request;
  known.request.catch(() => {});
  return undefined;
}

async function fetchVersion({ runtime, shards }: ShardClient, shard: number, known: Known): Promise<void> {
  const epoch = shards.placement.keys?.epochOf(shard) ?? 0;
  const response = await shards.ask(shard, { kind: "featureVersion", isOfNode: false, epoch });
  if (response.kind === "moved") shards.placement.learn?.(response.layout);
  if (response.kind !== "featureVersion") return;
  if (response.version < SERVING_VERSION) {
    const message = `Shard ${shard} is served by nodes of an earlier release. Upgrade all nodes before their clients`;
    throw new ClusterError("KHONSU_PROTOCOL_VERSION", message);
  }
  known.version = response.version;
  known.until = runtime.now() + EARLIER_MS;
}
