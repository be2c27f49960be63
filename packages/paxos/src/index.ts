/**
 * Multi-Paxos as a state machine without I/O. A group of replicas decides one log of commands.
 *
 * Applications use `ReplicatedLog`, which proposes commands until they are applied. `Driver` is the layer
 * below it and runs one `Replica`. To write your own driver, start with `Replica.step`, `Input` and `Effect`.
 * To write your own storage, start with `AcceptorStorage`.
 *
 * A replica plays several roles: `leader-election.ts` decides when a replica campaigns, `campaign.ts` and
 * `phase-1-proposer.ts` prepare a leadership, `phase-2-leader.ts` proposes commands, `acceptor.ts` votes, and
 * `learner.ts` delivers decided entries.
 */

export type { Ballot } from "./ballot.ts";
export type { Checkpoint } from "./checkpoint/checkpoint.ts";
export { Driver, type DriverOptions } from "./driver/driver.ts";
export type { DriverClock, DriverTransport, StateMachine } from "./driver/interfaces.ts";
export { LogAdmin, type LogMembership, type LogReplica } from "./driver/log-admin.ts";
export {
  ReplicatedLog,
  type ReplicatedLogOptions,
  type ReplicatedLogStatus,
} from "./driver/replicated-log.ts";
export type { ProposalOutcome, Waiter } from "./driver/waiting.ts";
export type { Effect, PersistEffect, WriteId } from "./effect.ts";
export { PaxosError, type PaxosErrorCode, type Refusal, type RefusalCode } from "./errors.ts";
export type { Input } from "./input.ts";
export type {
  AcceptorStorage,
  Recovered,
  RecoveredEntry,
  RecoverOptions,
  StagedCheckpoint,
  WriteBatch,
} from "./log/acceptor-storage.ts";
export type { DurableRecord } from "./log/durable-record.ts";
export type {
  CommandEntry,
  DecidedEntry,
  DuplicateEntry,
  Entry,
  MembershipEntry,
  NoOpEntry,
  Proposal,
  ProposalId,
} from "./log/entry.ts";
export { type DamagedRecord, EMPTY_DISK, recover, type StoredRecord } from "./log/recovery.ts";
export type { Slot } from "./log/slot.ts";
export type { Configuration, Learner, MembershipChange, QuorumSizes } from "./membership/configuration.ts";
export type { AcceptedEntry, Envelope, HeartbeatState, Message } from "./message.ts";
export type { LeaseOptions, ReplicaLimits, ReplicaOptions, StartMode } from "./options.ts";
export { Replica } from "./replica.ts";
export { type NodeId, nodeOf, type ReplicaId, replicaId } from "./replica-id.ts";
export type { BriefStatus, Role, Status } from "./status.ts";
