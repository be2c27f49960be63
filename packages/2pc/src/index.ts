// biome-ignore-all assist/source/organizeImports: end-user symbols first, then those for implementers.

/**
 * `@khonsu/2pc`: two-phase commit as state machines, without network, disk or clock.
 *
 * Start at `coordinator.ts` for the steps of a commit, and at `outcome-table.ts` for what a participant
 * records. `recovery.ts` finishes transactions whose coordinator has crashed.
 */

// Coordinating a transaction, and finishing one that was found in doubt.
export type { CoordinatorEffect, CoordinatorState, Result, Task, Proposal } from "./coordinator-state.ts";
export type { PaceOptions } from "./options.ts";
export { type OutcomeClass, outcomeClass } from "./outcome-class.ts";
export { type Beginning, PacedCoordinator, type PacedCoordinatorOptions } from "./paced-coordinator.ts";
export { Recovery, type RecoveryOptions, type Rescue, type Unfinished } from "./recovery.ts";

// Participants: `OutcomeTable` for a replicated log, `DurableParticipant` for the log of a single store.
export { DurableParticipant, type DurableRecord, type ParticipantStore } from "./durable-participant.ts";
export type {
  Applied,
  Certify,
  Change,
  Entry,
  Packing,
  TableCheckpoint,
  TableSnapshot,
  Unfinished as UnfinishedTransaction,
} from "./outcome-entry.ts";
export { OutcomeTable } from "./outcome-table.ts";
export { checkRequest } from "./request-check.ts";

// Shared types.
export { InvariantViolation } from "./errors.ts";
export type { LogRecord, Request, TransactionRecord } from "./message.ts";
export type { AbortReason, Outcome, Status } from "./status.ts";
export type { ParticipantId, Timestamp, TransactionId } from "./transaction-id.ts";
export type { Merge, Vote } from "./vote.ts";

// For implementers of a log (its suite is in `@khonsu/2pc/testing`).
export type { DecisionLog } from "./decision-log.ts";
