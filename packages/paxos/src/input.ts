/**
 * The events that a driver feeds to a replica. The driver passes one input at a time to `Replica.step`, and
 * executes all effects of one input, in order, before the next. Asynchronous work, such as a write or a
 * checkpoint read, reports its result as a later input.
 */

import type { WriteId } from "./effect.ts";
import type { Entry, Proposal } from "./log/entry.ts";
import type { Slot } from "./log/slot.ts";
import type { MembershipChange } from "./membership/configuration.ts";
import type { Message } from "./message.ts";
import type { ReplicaId } from "./replica-id.ts";

export type Input =
  /**
   * Time has passed, by default one tick. The driver decides how long a tick is. A round trip to any member
   * should take fewer than `electionTimeoutTicks / 2`. After a pause the driver feeds the missed ticks in one
   * input, before any other. `missed` is how many of `ticks` elapsed while the process could not run, by
   * default none. Leases count them, but elections and retries do not. `number` is the number of the last
   * tick on a clock that several replicas share; the leaders among them then send their heartbeats in the
   * same tick.
   */
  | { readonly kind: "tick"; readonly ticks?: number; readonly missed?: number; readonly number?: number }
  /**
   * A message has arrived. The network may lose, duplicate, delay and reorder messages, but not forge them.
   */
  | { readonly kind: "received"; readonly from: ReplicaId; readonly to: ReplicaId; readonly message: Message }
  /**
   * Clients propose commands. The driver should combine the proposals of one turn into one input, so that
   * they are sent and written as one batch.
   */
  | { readonly kind: "proposed"; readonly proposals: readonly Proposal[] }
  /** Every write up to `write` is durable. Reports may skip numbers and repeat, but never decrease. */
  | { readonly kind: "persisted"; readonly write: WriteId }
  /** A necessary write or read has failed. The replica fences itself and does nothing from then on. */
  | { readonly kind: "storageFailed"; readonly message: string }
  /** A client requests a linearizable read. The driver chooses `id`, unique among the pending reads. */
  | { readonly kind: "readRequested"; readonly id: number }
  /** Transfers leadership to `to`. Only the leader can do this. */
  | { readonly kind: "transferRequested"; readonly to: ReplicaId }
  /**
   * Changes the membership. Only the leader can do this. The response is `membershipRefused`, or `configured`
   * once the change is decided.
   */
  | { readonly kind: "membershipRequested"; readonly change: MembershipChange }
  /**
   * The application needs a long time for the delivered entry `at`, and has applied none from there on.
   * Without `at`, it has applied them all. A driver that applies entries on delivery never feeds it.
   * `isFull` says that the driver lets the replica take no more entries meanwhile (PX-7).
   */
  | { readonly kind: "paused"; readonly at: Slot | undefined; readonly isFull?: boolean }
  /** Requests a `takeCheckpoint` now, for example to replace one that the driver has ignored. */
  | { readonly kind: "checkpointRequested" }
  /**
   * The checkpoint that `takeCheckpoint` requested at `slot` is durable. It has `size` bytes, preface first,
   * and the CRC-32C `checksum`.
   */
  | {
      readonly kind: "checkpointTaken";
      readonly slot: Slot;
      readonly size: number;
      readonly checksum: number;
    }
  /** The response to `readChunk`. `bytes` is undefined when the storage no longer has that checkpoint. */
  | {
      readonly kind: "chunkRead";
      readonly to: ReplicaId;
      readonly slot: Slot;
      readonly offset: number;
      readonly bytes: Uint8Array | undefined;
    }
  /** The response to `readEntries`: the result of `AcceptorStorage.readEntries`. */
  | {
      readonly kind: "entriesRead";
      readonly to: ReplicaId;
      readonly first: Slot;
      readonly entries: readonly Entry[];
    }
  /**
   * The response to `restore`. The state machine now holds the checkpoint at `slot`, whose first
   * `prefaceSize` bytes are `preface`.
   */
  | { readonly kind: "restored"; readonly slot: Slot; readonly preface: Uint8Array };

export type InputKind = Input["kind"];
export type InputOf<K extends InputKind> = Extract<Input, { readonly kind: K }>;
