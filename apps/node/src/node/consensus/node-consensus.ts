/**
 * The interface between a node and its consensus. A group is a replicated log: each shard is one, and so is
 * the directory of members. The consensus keeps this node's replicas of all groups. `PaxosGroups` stores the
 * logs on the nodes' disks, `EtcdGroups` in etcd, and a plugin can supply another.
 */
import type { OpenConsensus } from "@khonsu/cluster";
import type { NodeConfig } from "../config/schema.ts";
import type { NodeLog } from "../logger.ts";
import type { HostedShardStatus, ReplicaRole } from "../node-status.ts";
import type { NodeTransport } from "../transport/node-transport.ts";

/** Creates the consensus of a node. It opens nothing yet, since `start` follows. */
export type CreateConsensus = (context: ConsensusContext) => NodeConsensus;

/** What a node gives its consensus. */
export interface ConsensusContext {
  /** The node's settings. Keep files in a folder of your own within `data`, not named `consensus`. */
  readonly config: NodeConfig;
  readonly log: NodeLog;
  /** Sends a message to `receive` of the consensus on another node. It may be lost. */
  readonly send: NodeTransport["send"];
  /** Reports the milliseconds that a synced write took, for the status and the metrics. */
  readonly onSync: (milliseconds: number) => void;
  /** Reports that a replica has stopped permanently, for the log and the metrics. */
  readonly onFenced: (group: number, error: GroupError) => void;
}

/** A replica's report on its log. A figure that it omits is shown as that of an idle, healthy log. */
export interface GroupReport
  extends Partial<
    Pick<
      HostedShardStatus,
      | "checkpoint"
      | "damagedAt"
      | "decided"
      | "fencedBecause"
      | "fetching"
      | "followers"
      | "inFlight"
      | "lag"
      | "logStalled"
      | "queued"
      | "recovering"
      | "trimmed"
    >
  > {
  readonly role: ReplicaRole;
  /** The index of the last applied entry. */
  readonly applied: number;
  /** The leader's node, if the replica knows it. */
  readonly leader: number | undefined;
}

/** The error that stopped a replica. */
export interface GroupError extends Error {
  readonly code: string;
}

export interface NodeConsensus {
  /**
   * The node records this name in its data directory, and refuses to start there with another consensus,
   * whose logs would be empty. `paxos` and `etcd` are taken.
   */
  readonly name: string;
  /** Whether a group works only while this node reaches a majority of the nodes that have a replica. */
  readonly needsMajority: boolean;
  /** Whether the logs are outside the data directory, so that its free space is no limit. Default: false. */
  readonly isRemote?: boolean;
  /** Opens the resources that all groups share, and locks out other processes. Called once, before `open`. */
  start(): Promise<void>;
  /** Opens this node's replica of a group. */
  readonly open: OpenConsensus;
  /**
   * Closes the replica of `group` if it is open, and deletes its data on this node. The group has removed
   * this replica permanently.
   *
   * @param isEnded whether the whole group has ended, so that the data that its replicas share is deleted too
   */
  drop(group: number, isEnded: boolean): Promise<void>;
  /** Takes a message that the consensus of another node has passed to `send`. */
  receive?(group: number, message: Uint8Array): void;
  /** Undefined if this node has no open replica of `group`. */
  report(group: number): GroupReport | undefined;
  /** The faults that stopped groups, by group. The node is not ready while there is one. */
  readonly fenced?: ReadonlyMap<number, Error>;
  /** Why no group can work currently; undefined if they can. */
  readonly problem?: string | undefined;
  /** Why the logs accept no entries for lack of space; undefined if they do. */
  readonly fullBecause?: string | undefined;
  /** Whether all groups have stopped, because a write found the disk of this node full. */
  readonly isOutOfSpace?: boolean;
  /** Closes all groups and starts again, so that they can be opened as after a crash. */
  reopen?(): Promise<void>;
  /** Conditions that will become problems unless an operator acts. */
  readonly warnings?: readonly string[];
  /** Writes the checkpoints that shorten the next start of this node. */
  checkpointBeforeClose?(): Promise<void>;
  /** Closes all groups. Their logs are kept. */
  close(): Promise<void>;
}
