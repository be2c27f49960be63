/** The requests to a shard's replica, and its responses. Every request may be resent. */
import type { Request, TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import type { ChangesResult } from "../shard/changes.ts";
import type { MigrationCommand } from "../shard/command.ts";
import type { ReadRequest, ReadResult } from "../shard/read.ts";
import type { Refusal } from "../shard/refusal.ts";
import type { Moved, ShardMigrationState } from "../shard/shard-migration.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import type { FoundRows } from "../shard/tables/table-queries.ts";
import type { Commitment, PointRead, ShardTransaction, Write } from "../shard/transaction.ts";
import type { Validation } from "../shard/validate.ts";
import type { AdvisoryLockRequest } from "./advisory-lock-request.ts";
import type { ClaimRequest } from "./claim-request.ts";

export type CommitRequest = Request<ShardTransaction, Commitment, Refusal>;

/** The time at which a read sees the shard. */
export type ReadTime =
  /** At a snapshot. */
  | { readonly kind: "exact"; readonly timestamp: CommitTimestamp }
  /**
   * The replica's clock, or `timestamp` if that is later. The first read of a transaction takes its snapshot
   * in this way.
   */
  | { readonly kind: "at-least"; readonly timestamp: CommitTimestamp }
  /** The newest committed versions, for read committed. */
  | { readonly kind: "newest"; readonly timestamp: CommitTimestamp };

/**
 * The shard epoch in the requester's key map (SH-1), or undefined for 0. A read without keys and ranges needs
 * none.
 */
export type ShardEpoch = number | undefined;

/** The additional memory that a replica needs while it applies an entry, in bytes. */
export interface MemoryEstimate {
  /** In the JavaScript heap. */
  readonly heapBytes: number;
  /** In typed arrays, without the entry itself. */
  readonly bufferBytes: number;
  /** Whether the memory stays in use afterwards, like added data. */
  readonly isRetained?: boolean;
}

/** TX-47: asks for the facts that a rescue needs. */
export interface RescueRequest {
  /** The transactions whose outcomes are wanted. */
  readonly ids: readonly TransactionId[];
  /** SH-23: the lowest epoch at which the called replica may respond. It also requests `held`. */
  readonly epochMin?: number | undefined;
}

export interface RescueFacts {
  readonly clock: CommitTimestamp;
  /** Whether the replica's last read barrier passed. */
  readonly hasMajority: boolean;
  readonly prepared: readonly PreparedSummary[];
  /** Of the requested transactions that have ended here. */
  readonly outcomes: readonly KnownOutcome[];
  /** For each shard that is read at a lower timestamp than this one. */
  readonly shared: readonly SharedWith[];
  /** Which keys the responding replica has. Only if it was requested. */
  readonly held?:
    | {
        readonly epoch: number;
        /** The migrations whose keys the replica has handed over as their source, and still retains. */
        readonly given: readonly number[];
        /** The migration whose keys the replica has received but not taken over. 0: no readable copy. */
        readonly incoming: number;
        /** That copy is complete up to this timestamp. */
        readonly incomingUpTo: CommitTimestamp;
      }
    | undefined;
}

export type HeldKeys = NonNullable<RescueFacts["held"]>;

export interface PreparedSummary {
  readonly id: TransactionId;
  readonly timestamp: CommitTimestamp;
  readonly participants: readonly number[];
  /** The keys that it writes in this shard. */
  readonly keys: readonly string[];
}

export interface KnownOutcome {
  readonly id: TransactionId;
  readonly kind: "committed" | "aborted" | "expired";
  /** 0 unless it is committed. */
  readonly timestamp: CommitTimestamp;
}

/** The commits that also involve `shard`, between the timestamps at which the two shards are read. */
export interface SharedWith {
  readonly shard: number;
  /** No commit above this is missing from `commits`. */
  readonly knownFrom: CommitTimestamp;
  readonly commits: readonly CommitTimestamp[];
}

export type ShardRequest =
  /** A step of two-phase commit. All but an inquiry go through the shard's log. */
  | { readonly kind: "commit"; readonly request: CommitRequest }
  | {
      readonly kind: "read";
      readonly time: ReadTime;
      /** Whether the replica first applies everything that was decided before the request. */
      readonly isFresh: boolean;
      readonly request: ReadRequest;
      readonly epoch?: ShardEpoch;
      /**
       * TX-60, with `isFresh`: the transaction began at least this many microseconds ago. The read is at a
       * later timestamp if the commits that were acknowledged before then require it.
       */
      readonly elapsedUs?: number | undefined;
      /** TX-71, with `isFresh` and "at-least": asks for `prepared`. */
      readonly namesPrepared?: boolean | undefined;
    }
  /**
   * Requests the safe timestamp, up to which the replica can be read without other replicas, so that a read
   * that sees part of a commit sees all of it (TX-34). The client repeats the request with the responses of
   * all shards until none decreases.
   */
  | {
      readonly kind: "reach";
      /** The replica waits briefly to reach this timestamp. */
      readonly since: CommitTimestamp;
      /** The timestamps at which the shards are read, by shard. Empty in the first request. */
      readonly cut: readonly CommitTimestamp[];
      readonly rescue?: RescueRequest | undefined;
      readonly epoch?: ShardEpoch;
    }
  /** Requests the newest versions of keys that a transaction writes and has not read. */
  | { readonly kind: "identities"; readonly keys: readonly string[]; readonly epoch?: ShardEpoch }
  /** Asks whether everything that a transaction has read is still the newest, after a read index. */
  | { readonly kind: "validate"; readonly validation: Validation }
  /**
   * Requests the commits after `after`, or from now on. The response is sent once there are some, or after a
   * timeout.
   */
  | {
      readonly kind: "changes";
      readonly after: CommitTimestamp | undefined;
      readonly range: KeyRange;
      readonly epoch?: ShardEpoch;
      /** The timestamp from which the watch has received changes, if it accepts row-level changes. */
      readonly toldFrom?: CommitTimestamp | undefined;
      /** Nodes of 0.5.0 send every row-level change only if it is set. Later ones ignore it. */
      readonly supportsTables?: boolean | undefined;
      /** Whether the range includes the partitions of its tables. */
      readonly takesPartitions?: boolean | undefined;
      /** With `takesPartitions`: whether `hasMarkers` also considers the tables that exist at `after`. */
      readonly seeksMarkers?: boolean | undefined;
    }
  /** The response is sent once something that was read has changed, or after a timeout. */
  | { readonly kind: "awaitChange"; readonly validation: Validation }
  /**
   * Requests an advisory lock (TX-33). The response is sent once the lock is granted or denied. A request
   * without keys releases the lock, and a repeated one renews it.
   */
  | { readonly kind: "turn"; readonly request: AdvisoryLockRequest }
  /** Requests or ends a claim (TX-56). */
  | { readonly kind: "claim"; readonly request: ClaimRequest }
  /** The response is `valid` once the claim with this token has ended, or `outdated` after a second. */
  | { readonly kind: "awaitClaim"; readonly token: number }
  /** Requests the feature version of the shard, or the highest one that the node itself knows. */
  | {
      readonly kind: "featureVersion";
      readonly isOfNode: boolean;
      /** The shard epoch in the client's map (SH-1). Undefined: it is not compared. */
      readonly epoch?: number | undefined;
      /** From a node: a version that all nodes know, to which the shard has to switch. */
      readonly atLeast?: number | undefined;
      /** From a client of 0.5.0: the shard only reports its version, and does not try to raise it. */
      readonly isPassive?: boolean | undefined;
    }
  /**
   * TB-15: has the leader build the indexes that these writes define. The response is `valid` once the builds
   * have ended, or `outdated` after half a second.
   */
  | { readonly kind: "build"; readonly writes: readonly Write[] }
  /** A step of an upload, which only the leader handles (docs/internals/spec/uploads.md). */
  | {
      readonly kind: "upload";
      readonly upload: number;
      /**
       * Every step except "drop" renews the upload. "fetch" returns a piece, for the new shard of its keys.
       */
      readonly step: "renew" | "add" | "fetch" | "drop";
      readonly piece: number;
      readonly parts: readonly Uint8Array[];
      /**
       * The size of the complete upload if the client knows it, so that it can be rejected early. Otherwise
       * 0.
       */
      readonly expectedBytes: number;
    }
  /**
   * A step of a key migration, which only nodes send. Without a command it queries the progress of
   * migrations, and may request a digest of a migration's keys.
   */
  | {
      readonly kind: "migration";
      readonly command: MigrationCommand | undefined;
      readonly digest?: DigestRequest | undefined;
      /** Asks whether the node of this replica has that much memory free (SH-24). */
      readonly memory?: MemoryEstimate | undefined;
    };

/**
 * Asks the target shard for a digest of the keys of its last migration as they arrived, to compare it with
 * the source shard's.
 */
export interface DigestRequest {
  readonly migrationNumber: number;
}

/**
 * How long a response to `changes` or `awaitChange` may take, in milliseconds. It is longer than a shard
 * waits for a change.
 * @internal
 */
export const WATCH_TIMEOUT_MS = 15_000;

/**
 * Whether the request goes to each replica only once, because its sender continues without a response.
 *
 * @internal
 */
export function isSentOnce({ kind }: ShardRequest): boolean {
  return kind === "reach" || kind === "claim" || kind === "awaitClaim" || kind === "build";
}

export type ShardResponse =
  | { readonly kind: "status"; readonly status: ShardStatus; readonly clock: CommitTimestamp }
  | (Extract<ReadResult, { kind: "read" }> & {
      /** Whether the read ran after a read index and met no prepared transaction (TX-22). */
      readonly isNewest: boolean;
      /** For `elapsedUs`: an earlier transaction is undecided here, and may commit above `at`. */
      readonly awaitsEarlier?: boolean | undefined;
      /** For `namesPrepared`, if `at` is the shard's clock: the keys that prepared transactions write. */
      readonly prepared?: { readonly keys: readonly string[] } | undefined;
    })
  | Extract<ReadResult, { kind: "snapshot-too-old" }>
  | Extract<ChangesResult, { kind: "changes" }>
  | {
      readonly kind: "reach";
      readonly upTo: CommitTimestamp;
      /** How long ago the replica was last known to have all commits, in whole milliseconds. */
      readonly ageMs: number;
      /**
       * All commits that came from other shards are at or below this (SH-14). Undefined if there are none.
       */
      readonly takenUpTo?: CommitTimestamp | undefined;
      /** Only if it was requested. */
      readonly rescue?: RescueFacts | undefined;
    }
  | { readonly kind: "identities"; readonly identities: readonly PointRead[] }
  /** `clock` is set only after `awaitChange` and `claim`: the reads are current at that time too. */
  | { readonly kind: "valid"; readonly clock?: CommitTimestamp | undefined }
  | {
      readonly kind: "turn";
      readonly isGranted: boolean;
      /** TX-57: the rows of the request's `prefetch`, unless their read would have had to wait. */
      readonly prefetched?: { readonly at: CommitTimestamp; readonly rows: readonly FoundRows[] } | undefined;
    }
  /** The requester's key map is older than the shard's last migration. The request had no effect. */
  | Moved
  | {
      readonly kind: "migrationState";
      readonly epoch: number;
      readonly state: ShardMigrationState;
      /**
       * The requested digest, unless the versions of that time are purged. After a `receive`, the hash of the
       * last piece that took effect, if the replica knows it.
       */
      readonly digest?: number | undefined;
      readonly lacksMemory?: boolean | undefined;
    }
  | { readonly kind: "featureVersion"; readonly version: number }
  | {
      readonly kind: "upload";
      /** The number of pieces that the shard has. */
      readonly pieces: number;
      /** The maximum total size of the parts of a piece. */
      readonly pieceBytesMax: number;
      /** The leader drops an upload that is not renewed within this time, in milliseconds. */
      readonly timeoutMs: number;
      /** The parts of the fetched piece; empty if it is missing. */
      readonly parts: readonly Uint8Array[];
      /** Why the node has no room for the upload. Then no piece was added. */
      readonly refusal?: string | undefined;
    }
  /** Something has changed. The client reads again at or above `clock`. */
  | { readonly kind: "outdated"; readonly clock: CommitTimestamp }
  /** Nothing was applied. Another replica, or a later attempt, may succeed. */
  | { readonly kind: "unavailable"; readonly message: string }
  | { readonly kind: "clock-skew"; readonly clock: CommitTimestamp };

/**
 * TX-46: the message of an `unavailable` response that a rescue recognizes, so its text is part of the
 * protocol. Older nodes pass a message on, but would refuse a new field.
 */
export const REPLAYING = "this replica is still replaying its log";

/** @internal */
export type LockResponse = Extract<ShardResponse, { kind: "turn" }>;

/** The responses that `ShardAccess` returns. It throws an error for the others. */
export type ServedResponse = Exclude<ShardResponse, { kind: "unavailable" | "clock-skew" }>;
