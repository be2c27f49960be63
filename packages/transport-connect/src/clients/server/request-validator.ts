/**
 * CL-3: validates client requests before anything is executed. A request must name existing shards and keys
 * that belong to them, and must not be one that is reserved for nodes. The log accepts whatever a leader
 * proposes, so a faulty or hostile client has to be stopped here. Shard leaders validate timestamps, because
 * they know the clocks.
 */

import { ClusterError, type ShardRequest } from "@khonsu/cluster";
import {
  ADVISORY_LOCK_KEYS_MAX,
  type CoordinatorRequest,
  type KeyPlacement,
  SHARDS_MAX,
  type ShardTransaction,
} from "@khonsu/cluster/internal";
import type { KeyRange } from "@khonsu/core/isolation";

/** The limits of one request. */
export interface RequestLimits {
  /** The maximum number of keys in a read. Default 1,024. */
  readonly readKeysMax: number;
  /**
   * The maximum number of ranges in a read. Each gets up to `pageKeysMax` keys and `pageBytesMax` bytes.
   * Default 16.
   */
  readonly readRangesMax: number;
  /** The maximum number of keys in a page. Default 4,096. */
  readonly pageKeysMax: number;
  /** The maximum size of a page. Default 4 MiB. */
  readonly pageBytesMax: number;
  /** The maximum number of reads and writes of a transaction in one shard. Default 65,536. */
  readonly transactionKeysMax: number;
  /** The maximum number of ranges of a transaction in one shard. Default 4,096. */
  readonly transactionRangesMax: number;
}

export const DEFAULT_REQUEST_LIMITS: RequestLimits = Object.freeze({
  readKeysMax: 1024,
  readRangesMax: 16,
  pageKeysMax: 4096,
  pageBytesMax: 4 * 1024 * 1024,
  transactionKeysMax: 65_536,
  transactionRangesMax: 4096,
});

/** The properties that are equal in all parts of a transaction. */
const SHARED = ["isolation", "snapshot", "proposed", "observed"] as const;

type Keys = readonly (string | { readonly key: string })[];

export class RequestValidator {
  readonly #placement: KeyPlacement;
  readonly #limits: RequestLimits;

  constructor(placement: KeyPlacement, limits: RequestLimits) {
    this.#placement = placement;
    this.#limits = limits;
  }

  /** @throws ClusterError `KHONSU_REQUEST_MALFORMED` */
  checkShardRequest(shard: number, message: ShardRequest): void {
    this.#checkShard(shard, epochIn(message));
    switch (message.kind) {
      case "commit":
        if (message.request.kind !== "inquire")
          refuse(`only coordinators may send ${message.request.kind} requests`);
        this.#checkShard(message.request.id.home);
        return;
      case "read":
        this.#checkRead(shard, message.request, message.epoch);
        return;
      case "identities":
        atMost("keys", message.keys.length, this.#limits.readKeysMax);
        this.#checkKeys(shard, message.epoch, [message.keys], []);
        return;
      case "reach":
        atMost("shards", message.cut.length, SHARDS_MAX);
        atMost("transactions", message.rescue?.ids.length ?? 0, this.#limits.transactionKeysMax);
        return;
      case "turn": {
        // An advisory lock names keys of any shard.
        const { prefetch, read, written } = message.request;
        atMost("keys", written.length + read.length, ADVISORY_LOCK_KEYS_MAX);
        if (prefetch !== undefined)
          this.#checkRead(shard, { keys: [], ranges: [], rows: prefetch.rows }, prefetch.epoch);
        return;
      }
      case "claim": {
        // A claim on a key of another shard holds back nobody.
        const { keys, ranges, rows } = message.request;
        this.#checkSize(keys.length + rows.length + rowCount(rows), ranges.length);
        return;
      }
      case "awaitClaim":
        return;
      case "build":
        // A shard builds nothing for a key that it does not have.
        this.#checkSize(message.writes.length, 0);
        return;
      case "upload":
        // Pieces name no keys. The commit that refers to them does.
        return;
      case "changes":
        // Any shard may have partitions of the tables in the range.
        if (message.takesPartitions !== true) this.#checkKeys(shard, message.epoch, [], [message.range]);
        return;
      case "validate":
      case "awaitChange": {
        const { reads, ranges, rows = [], epoch } = message.validation;
        this.#checkSize(reads.length + rowCount(rows), ranges.length);
        this.#checkKeys(shard, epoch, [reads, rows], ranges);
        return;
      }
      case "featureVersion":
        if (message.isOfNode) refuse("only nodes may ask for the feature version");
        if (message.atLeast !== undefined) refuse("only nodes set the feature version of a shard");
        return;
      case "migration":
        refuse("only nodes may run the steps of a key migration");
    }
  }

  /** @throws ClusterError `KHONSU_REQUEST_MALFORMED` */
  checkCoordinatorRequest(message: CoordinatorRequest): void {
    if (message.kind === "recover") {
      for (const shard of [message.id.home, ...message.participants]) this.#checkShard(shard);
      return;
    }
    const home = message.requests.get(message.id.home);
    this.#checkShard(message.id.home, home?.epoch);
    message.requests.forEach((request, shard) => {
      this.#checkShard(shard, request.epoch);
      this.#checkPart(shard, request);
      if (request === home) return;
      for (const field of SHARED) {
        if (request[field] !== home?.[field]) refuse(`the parts of a transaction differ in ${field}`);
      }
    });
  }

  #checkPart(shard: number, request: ShardTransaction): void {
    const { reads, ranges, rows = [], writes, readBack, epoch, guards = [] } = request;
    const guarded = guards.reduce((sum, guard) => sum + guard.ranges.length + guard.parents.length, 0);
    this.#checkSize(reads.length + writes.length + rowCount(rows) + guarded, ranges.length);
    this.#checkKeys(shard, epoch, [reads, rows, writes, guards], ranges);
    // The transaction enters the log as it is, and these fields would stop a replica of an earlier release.
    if (rows.some((read) => read.takesRecords || read.takesShortSchema || read.takesNestedRecords))
      refuse("only a read may choose the format of its response");
    if (readBack.length === 0) return;
    const written = new Set(writes.map(({ key }) => key));
    if (!readBack.every((key) => written.has(key))) refuse("a key was read back and not written");
  }

  #checkRead(
    shard: number,
    { assumed = [], keptOf, keys, ranges, rows = [] }: Extract<ShardRequest, { kind: "read" }>["request"],
    epoch: number | undefined,
  ): void {
    const { readKeysMax, readRangesMax, pageKeysMax, pageBytesMax } = this.#limits;
    atMost("keys", keys.length + rowCount(rows), readKeysMax);
    atMost("ranges", ranges.length, readRangesMax);
    atMost("transactions", assumed.length, this.#limits.transactionKeysMax);
    // Each duplicate would add another copy of the value to the response.
    if (keys.length > 1 && new Set(keys).size < keys.length) refuse("it reads a key twice");
    // SH-23: the keys that a shard keeps for a migration belong to another one.
    if (keptOf === undefined)
      this.#checkKeys(
        shard,
        epoch,
        [keys, rows],
        ranges.map(({ range }) => range),
      );
    for (const { limit, bytesMax } of ranges) {
      atMost("keys of a page", limit, pageKeysMax);
      atMost("bytes of a page", bytesMax, pageBytesMax);
    }
  }

  #checkSize(keys: number, ranges: number): void {
    atMost("keys", keys, this.#limits.transactionKeysMax);
    atMost("ranges", ranges, this.#limits.transactionRangesMax);
  }

  /** A client may learn of a key migration, and of a new shard, before this node does. It then retries. */
  #checkShard(shard: number, epoch = 0): void {
    if (epoch > 0 && epoch > (this.#placement.keys?.epochOf(shard) ?? 0)) {
      const message = `This node does not know yet which keys shard ${shard} has now`;
      throw new ClusterError("KHONSU_UNAVAILABLE", message, { retryable: true });
    }
    const { shardCount } = this.#placement;
    if (shard >= shardCount) refuse(`there is no shard ${shard}; shards are numbered 0 to ${shardCount - 1}`);
  }

  /**
   * Checks that the shard owns the keys according to the client's map. The shard itself rejects every request
   * based on an older map than its own (SH-1), so there is nothing to check in that case.
   */
  #checkKeys(shard: number, epoch = 0, lists: readonly Keys[], ranges: readonly KeyRange[]): void {
    if (epoch < (this.#placement.keys?.epochOf(shard) ?? 0)) return;
    for (const keys of lists) {
      for (const each of keys) this.#checkKey(shard, typeof each === "string" ? each : each.key);
    }
    // After a split, clients of all releases send a range to both halves. One may have none of its keys.
    if (epoch === 0) for (const range of ranges) this.#checkRange(shard, range);
  }

  #checkKey(shard: number, key: string): void {
    const home = this.#placement.shardOf(key);
    if (home !== shard) refuse(`${JSON.stringify(key)} belongs to shard ${home}, not to ${shard}`);
  }

  #checkRange(shard: number, range: KeyRange): void {
    if (!this.#placement.shardsOf(range).includes(shard)) refuse(`shard ${shard} has no keys of a range`);
  }
}

function epochIn(message: ShardRequest): number | undefined {
  if (message.kind === "turn") return message.request.prefetch?.epoch;
  if ("validation" in message) return message.validation.epoch;
  return "epoch" in message ? message.epoch : undefined;
}

function rowCount(reads: readonly { readonly rows: readonly unknown[] }[]): number {
  return reads.reduce((sum, { rows }) => sum + rows.length, 0);
}

function atMost(what: string, count: number, most: number): void {
  if (count > most) refuse(`it has ${count} ${what}, at most ${most} are allowed`);
}

function refuse(why: string): never {
  throw new ClusterError("KHONSU_REQUEST_MALFORMED", `Cannot accept the request: ${why}`);
}
