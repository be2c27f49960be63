/**
 * The messages between replicas. Every message may be lost, duplicated, delayed and reordered.
 *
 * Messages and their contents are immutable, so a driver may pass the same object to several receivers. Terms
 * follow *Paxos Made Simple* and OmniPaxos.
 */
import type { Ballot } from "./ballot.ts";
import type { Checkpoint } from "./checkpoint/checkpoint.ts";
import type { RefusalCode } from "./errors.ts";
import type { Entry, Proposal, ProposalId } from "./log/entry.ts";
import type { Slot } from "./log/slot.ts";
import type { ReplicaId } from "./replica-id.ts";

/**
 * A message with its addresses. A replica ignores messages for another replica id, even if only the
 * incarnation differs.
 */
export interface Envelope {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly message: Message;
}

/** The state that a replica reports in each heartbeat. */
export interface HeartbeatState {
  /** The ballot under which the sender leads after phase 1; `ZERO_BALLOT` if it does not lead. */
  readonly leading: Ballot;
  /** The highest ballot that the sender has promised. */
  readonly promised: Ballot;
  /** Whether the sender is a leader that reaches a quorum, or hears from one. */
  readonly healthy: boolean;
  /**
   * Whether the sender could lead: it votes, its disk and its application keep up, and its last round
   * reached a quorum.
   */
  readonly electable: boolean;
  /**
   * Whether the sender's oldest outstanding write has taken longer than an election timeout, plus an
   * allowance for its size. Then no quorum counts it.
   */
  readonly stalled: boolean;
  readonly priority: number;
  /**
   * The sender's decided index. `chain` is the chain checksum there, or 0 if the sender does not know it at
   * the moment.
   */
  readonly decided: Slot;
  readonly chain: number;
}

/** An entry as an acceptor holds it. */
export interface AcceptedEntry {
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly entry: Entry;
}

export type Message =
  // leader election: each replica pings every member once per round
  | { readonly kind: "ping"; readonly round: number; readonly standing: HeartbeatState }
  | { readonly kind: "pong"; readonly round: number; readonly standing: HeartbeatState }
  // phase 1
  | {
      readonly kind: "prepare";
      readonly ballot: Ballot;
      /**
       * The first slot requested. It is the sender's decided index + 1, or follows the end of a partial
       * response.
       */
      readonly from: Slot;
      /**
       * Whether the previous leader deliberately transferred leadership. If so, leases granted to it do not
       * forbid a promise.
       */
      readonly transfer: boolean;
    }
  | {
      readonly kind: "promise";
      readonly ballot: Ballot;
      /** The acceptor's decided index. The proposer must learn everything up to there before it proposes. */
      readonly decided: Slot;
      readonly from: Slot;
      /** The last slot that this response covers; 0 when it covers all slots starting at `from`. */
      readonly through: Slot;
      /** The entries that the acceptor accepted in the covered slots above `decided`, in slot order. */
      readonly entries: readonly AcceptedEntry[];
      /** Covered slots whose accepted entry the acceptor can no longer read (PX-14). */
      readonly doubtful: readonly Slot[];
      /** No entry in a doubtful slot was accepted under a higher ballot than this. */
      readonly doubtBound: Ballot;
    }
  /** Rejects a prepare or an accept of `ballot`. */
  | { readonly kind: "nack"; readonly ballot: Ballot; readonly promised: Ballot }
  // phase 2
  | {
      readonly kind: "accept";
      readonly ballot: Ballot;
      readonly first: Slot;
      /** For the slots starting at `first`. Empty when the message only carries the decided index. */
      readonly entries: readonly Entry[];
      /** The leader's decided index. */
      readonly decided: Slot;
    }
  | {
      readonly kind: "accepted";
      readonly ballot: Ballot;
      /** Every slot up to here is durable at the sender, and is decided or was accepted under `ballot`. */
      readonly through: Slot;
      readonly decided: Slot;
    }
  // linearizable reads and leases
  | { readonly kind: "confirm"; readonly ballot: Ballot; readonly sequence: number }
  | { readonly kind: "confirmed"; readonly ballot: Ballot; readonly sequence: number }
  | { readonly kind: "readRequest"; readonly sequence: number }
  /**
   * The read may be served once `index` is applied. 0 means that the receiver could not confirm its
   * leadership.
   */
  | { readonly kind: "readResponse"; readonly sequence: number; readonly index: Slot }
  // catching up, from any member
  | { readonly kind: "fetch"; readonly from: Slot; readonly through: Slot }
  | {
      readonly kind: "learn";
      readonly first: Slot;
      /** Decided entries. */
      readonly entries: readonly Entry[];
      /** The sender's decided index. */
      readonly decided: Slot;
      /** The chain checksum at the last of `entries`; 0 when the sender does not know it at the moment. */
      readonly chain: number;
    }
  /** The response to a fetch below the trimmed index, or to a request for a chunk of a deleted checkpoint. */
  | { readonly kind: "checkpointOffer"; readonly checkpoint: Checkpoint; readonly decided: Slot }
  | { readonly kind: "fetchChunk"; readonly slot: Slot; readonly offset: number }
  | {
      readonly kind: "chunk";
      readonly checkpoint: Checkpoint;
      readonly offset: number;
      readonly bytes: Uint8Array;
      /** The checksum of `bytes`. */
      readonly checksum: number;
    }
  // proposals
  | { readonly kind: "forward"; readonly proposals: readonly Proposal[] }
  | { readonly kind: "forwardRefused"; readonly proposals: readonly ProposalId[]; readonly code: RefusalCode }
  // leadership transfer: the receiver campaigns immediately if it has durably accepted everything up to
  // `through`
  | { readonly kind: "takeOver"; readonly ballot: Ballot; readonly through: Slot }
  /** Notifies the receiver that a decided configuration has retired it. */
  | { readonly kind: "retired" };

export type MessageKind = Message["kind"];
export type MessageOf<K extends MessageKind> = Extract<Message, { readonly kind: K }>;
