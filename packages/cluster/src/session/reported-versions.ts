/**
 * Learns the feature versions of shards (TX-38). While nodes of earlier releases run, a shard may not accept
 * row-level changes, and transactions change whole tables instead. Or it may not store table definitions.
 *
 * A version comes only from a response or a refusal. A request that fails is repeated, or its error is
 * thrown: a client that guessed would use the requests of an earlier release, which leave out partitions,
 * keys and definitions.
 */

import type { Runtime } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { memoize } from "@khonsu/core/internal";
import { ClusterError } from "../errors.ts";
import type { ServedResponse } from "../ports/messages.ts";
import type { ShardAccess } from "../ports/shard-access.ts";
import { unlessUnknown } from "../ports/unknown-request.ts";
import { LATEST_VERSION, MERGE_VERSION, OMITTED_VALUES_VERSION } from "../shard/feature-versions.ts";
import { within } from "../time/pause.ts";
import { featuresOf, type ShardFeatures } from "./shard-features.ts";

/** How long a client caches that a shard's version is older than the latest, in milliseconds. */
const EARLIER_MS = 5000;
/** The same if the shard could not be reached. */
const UNKNOWN_MS = 200;
/** How long a read waits for `probeVersion`, which it can do without. */
const PROBE_MS = 250;
/** Old nodes refuse a probe, after which a router avoids them briefly. */
const PROBE_INTERVAL_MS = 60_000;
/** How often a request may fail although its shard responds to others. */
const FAILURES_MAX = 4;

interface Probe {
  nextAt: number;
  first: Promise<void> | undefined;
}

interface Known {
  /** Rejects if the request has failed. */
  readonly version: Promise<number>;
  /** The shard epoch in the client's map at the time. */
  readonly epoch: number;
  /** According to the runtime's clock. */
  until: number;
  /** The highest version that the shard has reported. It never decreases. */
  reported: number;
  /** Whether the shard has responded to a request that also asks it to raise its version. */
  wasRaised: boolean;
}

const knownOf = memoize((_: ShardAccess) => new Map<number, Known>());
const probesOf = memoize((_: ShardAccess) => new Map<number, Probe>());

export interface ShardClient {
  readonly shards: ShardAccess;
  readonly runtime: Runtime;
}

export interface VersionRequest {
  /** The version that the caller would like. A shard that is known to have it is not queried. */
  readonly wanted: number;
  /** Whether to query again although the shard has recently reported an earlier version. */
  readonly isExact?: boolean;
}

/** As `versionOfShard`, for the shard that owns `key`, even if the client's key map is out of date. */
export async function versionOfOwner(
  client: ShardClient,
  key: string,
  request: VersionRequest,
): Promise<number> {
  const { placement } = client.shards;
  for (;;) {
    const { keys } = placement;
    const version = await versionOfShard(client, (keys ?? placement).shardOf(key), request);
    if (placement.keys?.migrations.length === keys?.migrations.length) return version;
  }
}

/** The error if a shard of the table is below the version that its rules or partitions need. */
export function needsUpgrade(table: string): ClusterError {
  const why = "first upgrade all nodes of the cluster, which have to be reachable once";
  const message = `Cannot change the rules or partitions of ${JSON.stringify(table)}: ${why}`;
  return new ClusterError("KHONSU_STORAGE_FORMAT", message);
}

/** The highest version that the shard has reported to this client. */
export function reportedVersion(shards: ShardAccess, shard: number): number {
  return knownOf(shards).get(shard)?.reported ?? MERGE_VERSION;
}

/** The features of `reportedVersion`. The shard may have gained others since. */
export function reportedFeatures(shards: ShardAccess, shard: number): ShardFeatures {
  return featuresOf(reportedVersion(shards, shard));
}

/**
 * Asks a shard to raise its version, and to report it. That needs a quorum if it does not support rows yet.
 *
 * @throws ClusterError `KHONSU_UNAVAILABLE`
 */
export function versionOfShard(client: ShardClient, shard: number, request: VersionRequest): Promise<number> {
  return untilResponse(client.shards, shard, (isRepeated) =>
    cachedVersion(client, shard, isRepeated ? { ...request, isExact: true } : request),
  );
}

/** Whether the client has let the shard raise its version as far as its nodes allowed at that time. */
export function hasRaisedVersion(shards: ShardAccess, shard: number): boolean {
  return knownOf(shards).get(shard)?.wasRaised === true;
}

/** Asks in the background, for later transactions, since the cluster may have been upgraded. */
export function refreshVersion(client: ShardClient, shard: number, wanted: number): void {
  cachedVersion(client, shard, { wanted }).catch(() => {});
}

/**
 * Asks for the current version without raising it, because older nodes cannot rejoin a shard whose version
 * was raised. Undefined: a node does not know the request, so it knows no declared tables either.
 *
 * @throws ClusterError `KHONSU_UNAVAILABLE`
 */
export function callPassively(shards: ShardAccess, shard: number): Promise<ServedResponse | undefined> {
  return untilResponse(shards, shard, () => callPassivelyOnce(shards, shard));
}

/**
 * Learns whether a shard already has a version that makes reads cheaper. Only a client's first probe is worth
 * waiting for, so it returns a promise only while that one runs.
 */
export function probeVersion(
  { runtime, shards }: ShardClient,
  shard: number,
  wanted = OMITTED_VALUES_VERSION,
): Promise<void> | undefined {
  if (reportedVersion(shards, shard) >= wanted) return undefined;
  const last = probesOf(shards).get(shard);
  if (last !== undefined && runtime.now() < last.nextAt) return last.first;
  const probe: Probe = { nextAt: runtime.now() + PROBE_INTERVAL_MS, first: undefined };
  probesOf(shards).set(shard, probe);
  const learned = callPassivelyOnce(shards, shard).then(
    () => {},
    () => {
      probe.nextAt = runtime.now() + UNKNOWN_MS;
    },
  );
  if (last === undefined)
    probe.first = within(runtime, PROBE_MS, learned, () => {}).finally(() => (probe.first = undefined));
  return probe.first;
}

/** A request for a version goes to each replica only once, so it fails even during an election. */
async function untilResponse<T>(
  shards: ShardAccess,
  shard: number,
  call: (isRepeated: boolean) => Promise<T>,
): Promise<T> {
  for (let failures = 0; ;) {
    try {
      return await call(failures > 0);
    } catch (error) {
      const mayPass = codeOf(error) === "KHONSU_UNAVAILABLE" && (error as ClusterError).retryable;
      if (!mayPass || ++failures === FAILURES_MAX) throw error;
    }
    // Every release knows this request, which waits for a leader.
    await shards.ask(shard, { kind: "identities", keys: [] });
  }
}

async function cachedVersion(
  { runtime, shards }: ShardClient,
  shard: number,
  { wanted, isExact }: VersionRequest,
): Promise<number> {
  const byShard = knownOf(shards);
  const epoch = shards.placement.keys?.epochOf(shard) ?? 0;
  const before = byShard.get(shard);
  if (before !== undefined && before.reported >= wanted) return before.reported;
  // New keys may have raised the version.
  if (before?.epoch === epoch && runtime.now() < before.until && isExact !== true) return before.version;
  const reported = before?.reported ?? MERGE_VERSION;
  const fetched: Known = {
    version: fetchVersion(shards, shard, epoch),
    epoch,
    until: Number.POSITIVE_INFINITY,
    reported,
    wasRaised: before?.wasRaised === true,
  };
  byShard.set(shard, fetched);
  try {
    const version = await fetched.version;
    const current = byShard.get(shard)!;
    current.reported = Math.max(current.reported, Math.min(version, LATEST_VERSION));
    current.wasRaised = true;
    fetched.until = runtime.now() + EARLIER_MS;
    return version;
  } catch (error) {
    fetched.until = runtime.now() + UNKNOWN_MS;
    throw error;
  }
}

async function callPassivelyOnce(shards: ShardAccess, shard: number): Promise<ServedResponse | undefined> {
  const request = { kind: "featureVersion", isOfNode: false, isPassive: true } as const;
  const response = await shards.ask(shard, request).catch(unlessUnknown);
  // An earlier version is not recorded, or else nothing might ever ask the shard to raise it.
  if (response?.kind === "featureVersion" && response.version >= OMITTED_VALUES_VERSION) {
    const reported = Math.min(response.version, LATEST_VERSION);
    // The same version keeps its entry, which limits how often the shard is asked to raise it.
    if (reported > reportedVersion(shards, shard))
      knownOf(shards).set(shard, {
        version: Promise.resolve(reported),
        epoch: 0,
        until: 0,
        reported,
        wasRaised: false,
      });
  }
  return response;
}

/** One earlier release does not know the shard epoch, and the first one not the request. */
async function fetchVersion(shards: ShardAccess, shard: number, epoch: number): Promise<number> {
  const request = { kind: "featureVersion", isOfNode: false } as const;
  const response =
    (await shards.ask(shard, { ...request, epoch }).catch(unlessUnknown)) ??
    (await shards.ask(shard, request).catch(unlessUnknown));
  if (response?.kind === "moved") shards.placement.learn?.(response.layout);
  return response?.kind === "featureVersion" ? response.version : MERGE_VERSION;
}
