/**
 * The timestamps at which a transaction with `consistency: "available"` reads, one for each shard. The
 * reachable replicas serve them without a quorum. Each commit is visible in all shards or in none (TX-34).
 */

import { type CommitTimestamp, TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { ClusterError } from "../../errors.ts";
import type { KeyTable } from "../../placement/placement.ts";
import { REPLAYING, type ServedResponse, type ShardRequest } from "../../ports/messages.ts";
import type { ShardAccess } from "../../ports/shard-access.ts";
import { UNKNOWN_AGE_MS, UNKNOWN_AGE_TEXT } from "../../time/time-format.ts";
import { type Part, shardsWithKeys } from "../parts.ts";
import type { SeenTimes } from "../seen-times.ts";

export interface StaleSnapshot {
  /** By shard; undefined for a shard without a reachable replica. */
  readonly times: readonly (CommitTimestamp | undefined)[];
  /** How long ago the most stale shard last had all commits, in milliseconds. */
  readonly ageMs: number;
  /** The key map to which the timestamps apply. */
  readonly keys: KeyTable | undefined;
}

type SafeTimestampResponse = Extract<ServedResponse, { kind: "reach" }>;
/** By shard; undefined for a shard that has no keys or cannot be reached. */
type SafeTimestamps = readonly (SafeTimestampResponse | undefined)[];

/** After this many rounds all shards are read at the lowest timestamp, which is always consistent. */
const ROUNDS_MAX = 8;

/**
 * @param maxAgeMs Default: no limit
 * @throws ClusterError `KHONSU_UNAVAILABLE` if no shard can be reached, `KHONSU_DATA_TOO_OLD` if the
 * available data is older than `maxAgeMs` or than data the session has seen
 */
export async function takeStaleSnapshot(
  shards: ShardAccess,
  seen: SeenTimes,
  maxAgeMs?: number,
): Promise<StaleSnapshot> {
  const { keys, shardCount } = shards.placement;
  const all = Array.from({ length: shardCount }, (_, shard) => seen.of(shard));
  const lastSeen = Math.max(...all);
  // The session may have seen keys of a target shard while another shard owned them.
  const isLagging = (response: SafeTimestampResponse | undefined, shard: number) =>
    response !== undefined &&
    response.upTo < Math.max(all[shard]!, Math.min(lastSeen, response.takenUpTo ?? 0));
  let responses = await commonSafeTimestamp(shards, all);
  if (responses.some(isLagging) || lowestIn(responses) < takenIn(responses)) {
    // The client cannot read a restarted replica or a target shard later than the shards whose clocks are
    // behind. With a quorum, those can advance to a later timestamp.
    const latest = Math.max(lastSeen, takenIn(responses)) as CommitTimestamp;
    responses = await commonSafeTimestamp(
      shards,
      all.map(() => latest),
    );
  }
  if (shards.placement.keys !== keys) return takeStaleSnapshot(shards, seen, maxAgeMs);
  const ageMs = checkedAge(responses, maxAgeMs);
  const shard = responses.findIndex(isLagging);
  if (shard !== -1)
    throw tooOld(`is older than what this session has seen of shard ${shard}`, { ageMs, shard });
  return { times: responses.map((response) => response?.upTo), ageMs, keys };
}

/** The age of the oldest response. @throws ClusterError as `takeStaleSnapshot` */
export function checkedAge(
  responses: readonly ({ readonly ageMs: number } | undefined)[],
  maxAgeMs = Number.POSITIVE_INFINITY,
): number {
  if (responses.every((response) => response === undefined)) throw unavailable("any shard");
  const ageMs = Math.max(...responses.map((response) => response?.ageMs ?? 0));
  if (ageMs > maxAgeMs) {
    const age = ageMs < UNKNOWN_AGE_MS ? `${ageMs} ms old` : UNKNOWN_AGE_TEXT;
    throw tooOld(`is ${age}, and ${maxAgeMs} ms are allowed`, { ageMs, maxAgeMs });
  }
  return ageMs;
}

/** The responses of all shards with keys, once their timestamps are mutually consistent. */
async function commonSafeTimestamp(
  shards: ShardAccess,
  since: readonly CommitTimestamp[],
): Promise<SafeTimestamps> {
  const owners = new Set(shardsWithKeys(shards.placement));
  let cut: readonly CommitTimestamp[] = [];
  let responses: SafeTimestamps = [];
  for (let round = 1; ; round++) {
    const isCalled = (shard: number) => (round === 1 ? owners.has(shard) : responses[shard] !== undefined);
    responses = await Promise.all(
      since.map((each, shard) =>
        isCalled(shard) ? fetchSafeTimestamp(shards, shard, { since: each, cut }) : undefined,
      ),
    );
    const next = responses.map((response) => response?.upTo ?? TIMESTAMP_MAX);
    const lowest = lowestIn(responses);
    // SH-14: it is unknown which shards share the commits that a key migration has brought.
    const isAtOneTime = round >= ROUNDS_MAX || lowest < takenIn(responses);
    const fitting = isAtOneTime ? responses.map((response) => (response ? lowest : TIMESTAMP_MAX)) : next;
    const isSettled = next.every((time, shard) => time === cut[shard] && time === fitting[shard]);
    if (owners.size === 1 || isSettled) return responses;
    cut = fitting;
  }
}

function lowestIn(responses: SafeTimestamps): CommitTimestamp {
  return Math.min(...responses.map((response) => response?.upTo ?? TIMESTAMP_MAX)) as CommitTimestamp;
}

function takenIn(responses: SafeTimestamps): number {
  return Math.max(...responses.map((response) => response?.takenUpTo ?? 0));
}

/** The timestamp at which `part` is read. @throws ClusterError `KHONSU_UNAVAILABLE` */
export function timeIn({ keys, times }: StaleSnapshot, { epoch, shard }: Part): CommitTimestamp {
  if ((epoch ?? 0) > (keys?.epochOf(shard) ?? 0)) {
    const message = "Cannot read: keys have moved to another shard since the first read";
    throw new ClusterError("KHONSU_UNAVAILABLE", message, { retryable: true });
  }
  const time = times[shard];
  if (time === undefined) throw unavailable(`shard ${shard}`);
  return time;
}

/**
 * Undefined if no replica of the shard responds.
 *
 * @throws ClusterError `KHONSU_UNAVAILABLE` instead, in a rescue, if one of them is replaying its log
 */
export async function fetchSafeTimestamp(
  shards: ShardAccess,
  shard: number,
  request: Omit<Extract<ShardRequest, { kind: "reach" }>, "kind" | "epoch">,
): Promise<SafeTimestampResponse | undefined> {
  try {
    const epoch = shards.placement.keys?.epochOf(shard);
    const response = await shards.ask(shard, { kind: "reach", ...request, epoch });
    if (response.kind === "reach") return response;
    if (response.kind === "moved") {
      shards.placement.learn?.(response.layout);
      return undefined;
    }
    throw new Error(`Invariant: unexpected response ${response.kind} to a safe timestamp request`);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    // SH-23: a rescue would replace the shard with an older copy of its keys, although it will soon respond.
    if (request.rescue !== undefined && error.message.includes(REPLAYING)) throw error;
    if (error.code === "KHONSU_UNAVAILABLE") return undefined;
    if (error.code !== "KHONSU_REQUEST_MALFORMED") throw error;
    const message =
      request.rescue === undefined
        ? 'Cannot read: the node is of a version without consistency "available"'
        : "Cannot read: the shards no longer keep a common state, and the node is of a version that needs one. Upgrade the node, or stop it and read its directory";
    throw new ClusterError(error.code, message, { cause: error });
  }
}

function tooOld(why: string, detail: Readonly<Record<string, number>>): ClusterError {
  const message = `Cannot read: the data of the reachable replicas ${why}`;
  return new ClusterError("KHONSU_DATA_TOO_OLD", message, { detail });
}

export function unavailable(what: string): ClusterError {
  return new ClusterError("KHONSU_UNAVAILABLE", `Cannot read: no replica of ${what} can be reached`, {
    retryable: true,
  });
}
