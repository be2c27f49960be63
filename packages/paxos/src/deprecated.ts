/** Names that releases have exported, and that new code should not use. */
export {
  /** @deprecated Use `bootstrapConfiguration`. */
  bootstrapConfiguration as foundingConfiguration,
} from "./driver/log-admin.ts";
export type {
  /** @deprecated Use `ProposalOutcome`. */
  ProposalOutcome as Outcome,
} from "./driver/waiting.ts";
export {
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  acceptQuorumSize,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  chainAfter,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  compareReplicas,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  consecutiveQuorumsMeet,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  crc32c,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  entryChecksum,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  invariant,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  isAcceptQuorum,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  isPrepareQuorum,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  maxBallot,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  prepareQuorumSize,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  quorumsMeet,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  sameBallot,
  /** @deprecated Moved to `@khonsu/paxos/internal`. */
  type UnsealedEntry,
} from "./internal.ts";
export type {
  /** @deprecated Use `StagedCheckpoint`. */
  StagedCheckpoint as StagedImage,
} from "./log/acceptor-storage.ts";
export type {
  /** @deprecated Use `HeartbeatState`. */
  HeartbeatState as Standing,
} from "./message.ts";
