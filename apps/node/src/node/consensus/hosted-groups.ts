/**
 * The replicas of groups on a node, independent of the consensus implementation. `PaxosGroups` stores the
 * logs on the nodes' disks, `EtcdGroups` in etcd.
 */
import type { OpenConsensus } from "@khonsu/cluster";
import type { HostedShardStatus } from "../node-status.ts";

/** A replica's report on its log. */
export interface GroupReport
  extends Pick<
    HostedShardStatus,
    | "applied"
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
    | "role"
    | "trimmed"
  > {
  /** The leader, if the replica knows it. */
  readonly leader: number | undefined;
}

/** The error that stopped a replica. */
export interface GroupError extends Error {
  readonly code: string;
}

export interface HostedGroups {
  /** Whether a group works only while this node reaches a majority of the nodes that have a replica. */
  readonly needsMajority: boolean;
  /** Opens the resources that all groups share. Called once, before any group is opened. */
  start(): Promise<void>;
  readonly open: OpenConsensus;
  /**
   * Closes the replica of `group` if it is open, and deletes its data on this node. The group has removed
   * this replica permanently.
   *
   * @param isEnded whether the whole group has ended, so that the data that its replicas share is deleted too
   */
  drop(group: number, isEnded: boolean): Promise<void>;
  /** Passes on a message from another node. */
  receive(group: number, message: Uint8Array): void;
  /** Undefined if this node has no open replica of `group`. */
  report(group: number): GroupReport | undefined;
  /** The groups that this node leads. */
  led(): number[];
  /** The faults that stopped groups, by group. */
  readonly fenced: ReadonlyMap<number, Error>;
  /** Why no group can work currently; undefined if they can. */
  readonly problem: string | undefined;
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
