/**
 * The options of a node in a cluster whose members may change: its identity, and its interfaces to the
 * outside world.
 */

import type { RecordStore } from "../directory/membership/node-record.ts";
import type { LogRecovery } from "../directory/replica-keeper.ts";
import type { StalledMigration } from "../migration/migration-progress.ts";
import type { ClusterNodeOptions } from "../node/cluster-node.ts";
import type { ClusterLayout } from "../placement/cluster-layout.ts";

export interface ClusterMemberOptions extends Omit<ClusterNodeOptions, "self" | "placement"> {
  /** The identity of this node. Its number is from 1 to 2^21 - 1 and unique in the cluster. */
  readonly self: {
    readonly node: number;
    /** Host and port at which the other nodes reach it. */
    readonly address: string;
    /** Nodes of one zone may fail together. Default: the node is its own zone. */
    readonly zone?: string | undefined;
    /** This node's share of the replicas, relative to the others: above 0, at most 1000. Default 1. */
    readonly weight?: number | undefined;
  };
  /**
   * All bootstrap members including this node; the list must be the same on each. Undefined if the node joins
   * an existing cluster.
   */
  readonly bootstrap?: readonly number[] | undefined;
  /** Other nodes that may be members. This node asks them to admit it. */
  readonly seeds: readonly number[];
  /** Used by bootstrap members, and must be the same on each. */
  readonly layout?: ClusterLayout | undefined;
  readonly store: RecordStore;
  /** Sends bytes to `serveMember` of another node and resolves with its response. */
  readonly askNode: (node: number, request: Uint8Array) => Promise<Uint8Array>;
  /**
   * Receives the addresses of all members whenever they change. Addresses from the configuration stay valid.
   */
  readonly onAddresses?: ((addresses: ReadonlyMap<number, string>) => void) | undefined;
  /** Receives the cluster's id and this node's incarnation before any replica is opened. */
  readonly onCluster?: ((clusterId: string, incarnation: number) => void) | undefined;
  /**
   * Closes the replica of a group on this node, if it is open, and deletes its data. Resolves once that is
   * durable. `isEnded` means that the group has been dissolved on all nodes.
   */
  readonly dropConsensus: (group: number, isEnded?: boolean) => Promise<void>;
  /** Default: logs that have stopped wait for a restart of the node. @internal */
  readonly logRecovery?: LogRecovery | undefined;
  /** Receives the error if a replica cannot be opened or deleted. The node retries. */
  readonly onProblem?: ((group: number, error: unknown) => void) | undefined;
  /** The maximum bytes of values in one log entry of a key migration. Default 256 KiB. */
  readonly pieceBytes?: number | undefined;
  /** Receives the error if keys cannot be moved to another shard. The node retries. */
  readonly onMigrationProblem?: ((shard: number, error: unknown) => void) | undefined;
  /**
   * Called every ten seconds while a key migration from a shard that this node leads makes no progress.
   * @internal
   */
  readonly onMigrationStalled?: ((migration: StalledMigration) => void) | undefined;
  /**
   * A shard with more bytes than this is split, unless the directory sets its own limit. Default: shards are
   * not split or merged automatically.
   */
  readonly shardBytesMax?: number | undefined;
  /**
   * The cooldown after a key migration before another one starts automatically, in milliseconds. Default: ten
   * minutes.
   */
  readonly cooldownMs?: number | undefined;
  /** The milliseconds of CPU time that the process has used. Default: no shard counts as busy. */
  readonly cpuTimeMs?: (() => number) | undefined;
  /** The response timeout for other nodes, in milliseconds. Default 2,000. */
  readonly callTimeoutMs?: number | undefined;
  /** The interval for polling other nodes for directory changes, in milliseconds. Default 200. */
  readonly pollMs?: number | undefined;
  /** The maximum number of groups that change their replicas at a time. Default 4. */
  readonly movesMax?: number | undefined;
  /** The time between two rounds of the mover, in milliseconds. Default 100. */
  readonly roundMs?: number | undefined;
}
