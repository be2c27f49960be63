/**
 * The reads of the model's clients, from leaders and followers. The home shard of a prepared transaction may
 * respond late (TX-18 to TX-24).
 */

import type { TransactionId } from "@khonsu/2pc";
import { formatTransactionId } from "@khonsu/2pc/internal";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { standsAt } from "../../src/session/first-reads.ts";
import { type ReadRequest, type ReadResult, readAt, readNewest } from "../../src/shard/read.ts";
import type { ShardStatus } from "../../src/shard/state-machine.ts";
import type { PointRead } from "../../src/shard/transaction.ts";
import { validate } from "../../src/shard/validate.ts";
import { help } from "./recovery.ts";
import type { World } from "./world.ts";

export type ReadSuccess = Extract<ReadResult, { kind: "read" }>;

const TRIES = 12;

/** The responses of home shards, for the duration of one request. */
class HomeResponses {
  readonly #responses = new Map<string, ShardStatus>();

  readonly of = (id: TransactionId): ShardStatus | undefined => this.#responses.get(formatTransactionId(id));

  /** Queries the home shards of blocking transactions, one after the other. */
  *ask(world: World, holders: readonly TransactionId[]): Generator<void, void, undefined> {
    for (const id of holders) {
      yield;
      this.#responses.set(formatTransactionId(id), world.statusAtHome(id));
    }
  }
}

/**
 * Reads at `snapshot` from the leader or follower, helping blocking transactions to finish; undefined after
 * too many attempts.
 */
export function* readAtSnapshot(
  world: World,
  shard: number,
  snapshot: CommitTimestamp,
  request: ReadRequest,
): Generator<void, ReadSuccess | undefined, undefined> {
  const { random } = world;
  const replicas = world.shards[shard]!;
  const responses = new HomeResponses();
  for (let tries = 0; tries < TRIES; tries++) {
    const replica = random.chance(60) ? replicas.leader : replicas.follower;
    // Reads at the shard's clock, like a transaction's first reads. The result is usable if it also holds at
    // the snapshot.
    const atClock = random.chance(30) && readAt(replica, replica.clock, request, responses.of);
    if (atClock && atClock.kind === "read" && standsAt({ ...atClock, isNewest: false }, snapshot))
      return atClock;
    const result = readAt(replica, snapshot, request, responses.of);
    if (result.kind === "read") return result;
    if (result.kind === "snapshot-too-old") return undefined;
    if (result.kind === "behind" && random.chance(70))
      replicas.propose({ kind: "advance", timestamp: snapshot });
    if (result.kind === "blocked") {
      yield* responses.ask(world, result.holders);
      if (random.chance(40)) for (const id of result.holders) yield* help(world, id, shard);
    }
    if (random.chance(50)) replicas.catchUp(random);
    yield;
  }
  return undefined;
}

/**
 * Reads the newest versions at the leader. Only read committed queries home shards about blocking
 * transactions (TX-24); other levels wait (TX-22).
 */
export function* readNewestAtLeader(
  world: World,
  shard: number,
  request: ReadRequest,
  asksHome: boolean,
): Generator<void, ReadSuccess | undefined, undefined> {
  const responses = new HomeResponses();
  for (let tries = 0; tries < TRIES; tries++) {
    const result = readNewest(world.shards[shard]!.leader, request, responses.of);
    if (result.kind === "read") return result;
    if (result.kind !== "blocked") return undefined;
    if (asksHome) yield* responses.ask(world, result.holders);
    if (world.random.chance(40)) for (const id of result.holders) yield* help(world, id, shard);
    yield;
  }
  return undefined;
}

/**
 * Validates a strict read-only transaction after its last read. Returns undefined if it is valid, otherwise
 * the timestamp at which to read again.
 */
export function* validateAll(
  world: World,
  snapshot: CommitTimestamp,
  reads: ReadonlyMap<number, PointRead[]>,
  ranges: ReadonlyMap<number, KeyRange[]>,
): Generator<void, CommitTimestamp | undefined, undefined> {
  for (const shard of new Set([...reads.keys(), ...ranges.keys()])) {
    yield;
    const validation = { snapshot, reads: reads.get(shard) ?? [], ranges: ranges.get(shard) ?? [] };
    const newer = yield* validateOne(world, shard, validation);
    if (newer !== undefined) return newer;
  }
  return undefined;
}

function* validateOne(
  world: World,
  shard: number,
  validation: Parameters<typeof validate>[1],
): Generator<void, CommitTimestamp | undefined, undefined> {
  const responses = new HomeResponses();
  for (let tries = 0; tries < 3; tries++) {
    const { leader } = world.shards[shard]!;
    const result = validate(leader, validation, responses.of);
    if (result.kind === "valid") return undefined;
    if (result.kind === "outdated") return result.clock;
    if (result.kind !== "blocked") throw new Error(`No keys migrate here: ${result.kind}`);
    yield* responses.ask(world, result.holders);
    if (world.random.chance(40)) for (const id of result.holders) yield* help(world, id, shard);
    yield;
  }
  return world.shards[shard]!.leader.clock;
}
