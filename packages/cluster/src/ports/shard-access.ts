/**
 * The operations that a session needs from the cluster: requests to shards, and a coordinator for commits. On
 * a node these are the `Router` and the `CoordinatorDriver`. A remote client has both over its connections
 * and runs the same sessions.
 */
import type { Result, TransactionId } from "@khonsu/2pc";
import type { Runtime } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { KeyValue } from "@khonsu/core/values";
import type { KeyPlacement } from "../placement/placement.ts";
import type { IndexRead } from "../shard/footprint.ts";
import type { Refusal } from "../shard/refusal.ts";
import type { Commitment, RowsRead, ShardTransaction, VersionIdentity } from "../shard/transaction.ts";
import type { ShardValue } from "../shard/values/shard-value.ts";
import type { ServedResponse, ShardRequest } from "./messages.ts";

/** What it takes to call shards, and to time the calls. */
export interface ShardClient {
  readonly shards: ShardAccess;
  readonly runtime: Runtime;
}

export interface ShardAccess {
  readonly placement: KeyPlacement;
  /**
   * Sends a request to a shard, which any replica may serve.
   *
   * @param timeoutMs the timeout of one attempt, in milliseconds. Default: chosen by the implementation
   * @throws ClusterError `KHONSU_UNAVAILABLE`, `KHONSU_CLOCK_SKEW`
   */
  ask(shard: number, request: ShardRequest, timeoutMs?: number): Promise<ServedResponse>;
  /** The table of a read, from a replica in this process. Undefined if the read takes a request. @internal */
  readonly readLocally?: LocalRead | undefined;
  /** Whether this process has a replica of the shard. @internal */
  readonly isLocal?: ((shard: number) => boolean) | undefined;
  /** Undefined unless this process has a replica of the shard. @internal */
  readonly locksOf?: ((shard: number) => LocalLocks | undefined) | undefined;
  /** Undefined unless a replica in this process leads, and has the commit as its next entry. @internal */
  readonly predictLocally?: ((id: TransactionId) => Prediction | undefined) | undefined;
}

/** The state of a shard after a commit that is not decided yet (TX-70). @internal */
export interface Prediction {
  readonly shard: number;
  /** That of the commit. */
  readonly timestamp: CommitTimestamp;
  /** Whether the shard has had exactly this state at the timestamp. Undefined until it is `settled`. */
  readonly hasHeld: boolean | undefined;
  readonly settled: Promise<void>;
  /** Like `ShardAccess.readLocally` at the timestamp. It must not be settled. */
  read(read: RowsRead, epoch: number | undefined): LocalValue | undefined;
}

/** @param at undefined for the shard's clock, which only its leader offers @internal */
export type LocalRead = (
  shard: number,
  at: CommitTimestamp | undefined,
  read: RowsRead,
  epoch: number | undefined,
) => LocalValue | undefined;

/** No commit can change what the read finds in it any more. @internal */
export interface LocalValue {
  /** The timestamp at which it was read. */
  readonly at: CommitTimestamp;
  readonly version: VersionIdentity;
  readonly value: ShardValue;
  /** False if a prepared transaction may still change other rows of this version. */
  readonly isFinal: boolean;
  /** Only if the leader chose `at`: the keys that prepared transactions write, if they are few (TX-71). */
  readonly preparedKeys: readonly string[] | undefined;
  /** False once the replica has given up this version or its keys, or has decided such a transaction. */
  isKept(): boolean;
}

/** The locks that prepared transactions hold in a replica at this moment (TX-7). @internal */
export interface LocalLocks {
  /** If it is false, the other methods find no holder for the key. */
  mayConcern(key: string): boolean;
  /** @param read undefined for the whole value */
  holderAgainstRead(key: string, read: RowsRead | undefined): TransactionId | undefined;
  /** @param affects whether the change of the row affects a range of its table */
  holderAgainstWrite(
    key: string,
    row: KeyValue | null,
    affects: (read: IndexRead) => boolean,
  ): TransactionId | undefined;
  /** Whether the certifier would refuse the commit for a lock that is older than a commit waits for one. */
  meetsOverdueLock(request: ShardTransaction): boolean;
  /** Resolves once the transaction is decided, or after about a second. Never rejects. */
  waitFor(holder: TransactionId): Promise<void>;
}

export type CommitResult = Result<Commitment, Refusal>;

/** A call of `CommitCoordinator`, as a client sends it to a node. @internal */
export type CoordinatorRequest =
  | {
      readonly kind: "commit";
      readonly id: TransactionId;
      /** By participant, including home. */
      readonly requests: ReadonlyMap<number, ShardTransaction>;
    }
  | {
      readonly kind: "recover";
      readonly id: TransactionId;
      /** In ascending order, including home. */
      readonly participants: readonly number[];
    };

export interface CommitCoordinator {
  /**
   * Commits a transaction, and resolves with the decision of its home shard. Resolves with `inDoubt` if the
   * decision is not known.
   *
   * @param requests by participant, including home
   */
  commit(id: TransactionId, requests: ReadonlyMap<number, ShardTransaction>): Promise<CommitResult>;
  /** Finishes a transaction that may be in doubt, and resolves with its outcome. */
  recover(id: TransactionId, participants: readonly number[]): Promise<CommitResult>;
}
