/** The status of a replica, for operators, metrics and the simulator. It is a copy, and holds only data. */
import type { Ballot } from "./ballot.ts";
import type { Slot } from "./log/slot.ts";
import type { Configuration } from "./membership/configuration.ts";
import type { ReplicaId } from "./replica-id.ts";

export type Role =
  /** A voter that accepts and applies entries. */
  | "follower"
  /** A voter in phase 1. */
  | "candidate"
  | "leader"
  /** A member that applies entries and does not vote. */
  | "learner"
  /** Not a member of the configuration that it knows, or not admitted yet. */
  | "outsider"
  | "fenced";

export interface Status {
  readonly replica: ReplicaId;
  readonly role: Role;
  /** The leader that this replica follows, which may be itself. */
  readonly leader: ReplicaId | undefined;
  readonly promised: Ballot;
  /** The ballot that this replica leads or campaigns with; `ZERO_BALLOT` otherwise. */
  readonly ballot: Ballot;
  /**
   * Invariant: trimmed <= checkpoint <= applied <= decided (PX-9). `applied` is below `checkpoint` only while
   * a checkpoint is being restored.
   */
  readonly trimmed: Slot;
  readonly checkpoint: Slot;
  readonly applied: Slot;
  readonly decided: Slot;
  /** The highest decided index that this replica has heard of. It may lack the entries above `decided`. */
  readonly groupDecided: Slot;
  /** The highest slot in which an entry was accepted. */
  readonly last: Slot;
  /** The chain checksum of the log up to `chainAt`, which is the applied index. */
  readonly chain: number;
  readonly chainAt: Slot;
  readonly configuration: Configuration | undefined;
  /** Whether this replica hears a leader that reaches a quorum. */
  readonly healthy: boolean;
  /** Whether the last election round in which this replica polled reached a quorum. */
  readonly quorumConnected: boolean;
  /**
   * Whether the oldest outstanding write is older than an election timeout, plus an allowance for its size.
   */
  readonly diskStalled: boolean;
  /** Whether the application is working through a backlog of entries, or restoring a checkpoint (PX-23). */
  readonly replaying: boolean;
  /** Whether it is replaying, or has yet to receive a checkpoint or the entries from before its start. */
  readonly recovering: boolean;
  /** Slots whose accepted entry is damaged and not repaired yet. */
  readonly doubtful: readonly Slot[];
  /** The first slot above `decided` whose stored entry is damaged. Only another replica can repair it. */
  readonly damagedAt: Slot | undefined;
  readonly writesOutstanding: number;
  readonly proposalsQueued: number;
  readonly proposalsForwarded: number;
  readonly readsWaiting: number;
  /** Entries that the leader has proposed and that are not decided. */
  readonly inFlight: number;
  /** For a leader: the last slot that each member has durably accepted. It may lack earlier ones. */
  readonly matched: readonly { readonly replica: ReplicaId; readonly through: Slot }[];
  /** For a leader: how many entries each other member has yet to accept, or to learn as decided. */
  readonly lags: readonly { readonly replica: ReplicaId; readonly entries: number }[];
  /** The received bytes and the size of a checkpoint that is being fetched. */
  readonly fetching: { readonly slot: Slot; readonly received: number; readonly size: number } | undefined;
  /** Ticks since this replica started. */
  readonly ticks: number;
  readonly fencedBecause: string | undefined;
}

/** The part of a status that callers need for every request. */
export interface BriefStatus extends Pick<Status, "leader" | "applied" | "replaying"> {
  /** Whether the role is "leader". */
  readonly leading: boolean;
}
