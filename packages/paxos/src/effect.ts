/**
 * The actions that a replica asks its driver to perform. The effects of one step are ordered: at most one
 * `persist`, then the others.
 *
 * Paxos needs one guarantee from a disk: some messages may be sent only after a write is durable. The type
 * enforces this, since such messages are part of the `persist` effect (PX-3).
 */
import type { Ballot } from "./ballot.ts";
import type { Checkpoint } from "./checkpoint/checkpoint.ts";
import type { PaxosErrorCode, Refusal } from "./errors.ts";
import type { DurableRecord } from "./log/durable-record.ts";
import type { DecidedEntry, ProposalId } from "./log/entry.ts";
import type { Slot } from "./log/slot.ts";
import type { Configuration, MembershipChange } from "./membership/configuration.ts";
import type { Envelope } from "./message.ts";
import type { ReplicaId } from "./replica-id.ts";

declare const writeIdBrand: unique symbol;

/** Numbers the writes of one run of a replica, starting at 1. */
export type WriteId = number & { readonly [writeIdBrand]: true };

export interface PersistEffect {
  readonly kind: "persist";
  readonly write: WriteId;
  /**
   * Every write up to this one was durable when this effect was created. A storage that frames its writes
   * stores the number. A damaged frame up to this number was acknowledged. A later frame that is truncated
   * was not (a torn tail).
   */
  readonly settled: WriteId;
  /**
   * Records to append in order, after those of every earlier write. Without records the effect is a barrier:
   * `release` waits for the earlier writes. A driver may write and sync several `persist` effects as one
   * batch.
   */
  readonly records: readonly DurableRecord[];
  /**
   * Messages that may be sent only once this write and every earlier one is durable. If the write fails, they
   * are never sent.
   */
  readonly release: readonly Envelope[];
}

export type Effect =
  | PersistEffect
  /**
   * Sends a message that depends on no write. It may be lost, duplicated and reordered. Checkpoint chunks may
   * use a separate stream.
   */
  | { readonly kind: "send"; readonly envelope: Envelope }
  /**
   * Applies entries in order. The first is for slot `first`, which follows the slot applied last. Each slot
   * is delivered once per run.
   */
  | { readonly kind: "decided"; readonly first: Slot; readonly entries: readonly DecidedEntry[] }
  /** The proposal was already decided and applied before the client proposed it here again. */
  | { readonly kind: "alreadyDecided"; readonly proposal: ProposalId; readonly slot: Slot }
  /** The replica abandons this proposal. */
  | { readonly kind: "proposalRefused"; readonly proposal: ProposalId; readonly refusal: Refusal }
  /**
   * The read can be served now. Everything that was acknowledged before its request has been delivered by
   * `decided` effects.
   */
  | { readonly kind: "readReady"; readonly id: number; readonly index: Slot }
  | { readonly kind: "readRefused"; readonly id: number; readonly refusal: Refusal }
  /**
   * The replica follows a new leader, which may be itself, or knows none (`leader` is undefined). Used for
   * logging and routing.
   */
  | { readonly kind: "leaderChanged"; readonly leader: ReplicaId | undefined; readonly ballot: Ballot }
  | { readonly kind: "transferRefused"; readonly to: ReplicaId; readonly refusal: Refusal }
  | { readonly kind: "membershipRefused"; readonly change: MembershipChange; readonly refusal: Refusal }
  /** A membership entry was decided at `slot`. */
  | { readonly kind: "configured"; readonly slot: Slot; readonly configuration: Configuration }
  /**
   * Requests a checkpoint of the state machine with every slot up to `slot` applied. The driver puts
   * `preface` before the data, stores it and reports `checkpointTaken`. The driver may also ignore the
   * request, for example while it writes another checkpoint. While the replica waits for a report, it
   * requests another checkpoint only when a configured limit is reached. A report for an earlier checkpoint
   * also ends the wait.
   */
  | { readonly kind: "takeCheckpoint"; readonly slot: Slot; readonly preface: Uint8Array }
  /**
   * Requests up to `length` bytes at `offset` of the checkpoint at `slot`. The driver reports them with
   * `chunkRead`.
   */
  | {
      readonly kind: "readChunk";
      readonly to: ReplicaId;
      readonly slot: Slot;
      readonly offset: number;
      readonly length: number;
    }
  /**
   * Requests the stored entries from `first` to `last`, which the driver reports with `entriesRead`. Only a
   * replica with the option `cachedBytesMax` asks.
   */
  | { readonly kind: "readEntries"; readonly to: ReplicaId; readonly first: Slot; readonly last: Slot }
  /**
   * Restores the state machine from the stored data of `checkpoint`, which is durable and current. The driver
   * reports `restored`. No `decided` is emitted in between, and the next one begins after `checkpoint.slot`.
   */
  | { readonly kind: "restore"; readonly checkpoint: Checkpoint }
  /**
   * A decided configuration has removed this replica permanently. Its node may join again under a higher
   * incarnation, with an empty disk.
   */
  | { readonly kind: "retired" }
  /** The replica has stopped permanently. The driver must alert an operator. */
  | { readonly kind: "fenced"; readonly code: PaxosErrorCode; readonly message: string };

export type EffectKind = Effect["kind"];
export type EffectOf<K extends EffectKind> = Extract<Effect, { readonly kind: K }>;
