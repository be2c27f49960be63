/**
 * The commands in a shard's log: the records of two-phase commit, and changes of the shard's clock and
 * thresholds.
 */
import type { LogRecord, TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { KeyLayout } from "../placement/key-layout.ts";
import type { Refusal } from "./refusal.ts";
import type { Commitment, ShardTransaction, Write } from "./transaction.ts";
import type { UploadPiece } from "./uploads/uploads.ts";

export type ShardRecord = Exclude<LogRecord<ShardTransaction, Commitment, Refusal>, { kind: "floor" }>;

export type Command =
  | ShardRecord
  /** Many `acknowledge` records in one entry. */
  | {
      readonly kind: "acknowledgements";
      readonly items: readonly { readonly id: TransactionId; readonly participants: readonly number[] }[];
    }
  /** Raises the clock to at least `timestamp`, so that a read at that time can be served. */
  | { readonly kind: "advance"; readonly timestamp: CommitTimestamp }
  /**
   * Raises the thresholds. Reads below `gcFloor` are rejected from then on, and ids with a start timestamp at
   * or below `idFloor` have expired.
   */
  | { readonly kind: "floors"; readonly gcFloor: CommitTimestamp; readonly idFloor: number }
  /**
   * Switches the feature version, which selects the rules for all later entries. Nodes that do not know it
   * stop here, so all of them were checked beforehand.
   */
  | { readonly kind: "featureVersion"; readonly version: number }
  /** Stores a piece of an upload. */
  | ({ readonly kind: "piece"; readonly padding?: Uint8Array | undefined } & UploadPiece)
  /** Drops an upload, unless a prepared transaction refers to it. */
  | { readonly kind: "dropUpload"; readonly upload: number }
  /** Announces changes of a definition, whose indexes replicas build in advance. It changes no state. */
  | { readonly kind: "build"; readonly write: Write }
  | MigrationCommand;

/** A version of a key that is migrating to another shard. */
export interface ReceivedVersion {
  readonly key: string;
  readonly timestamp: CommitTimestamp;
  /**
   * How many chunks the value has before these: those of the previous version if the value grew from it, or
   * those that arrived in an earlier piece.
   */
  readonly chunksBefore: number;
  /** Undefined: the key was deleted. */
  readonly chunks: readonly Uint8Array[] | undefined;
}

/**
 * The steps of a key migration from a source shard to a target shard (docs/internals/spec/key-migration.md).
 */
export type MigrationCommand =
  /**
   * To the source shard: no new transaction may touch the keys. They are handed over once no prepared one
   * does.
   */
  | { readonly kind: "give"; readonly layout: KeyLayout; readonly round: number }
  /**
   * To the source shard: it continues as before unless the keys were handed over. To the target shard: it
   * drops the data it has received.
   */
  | { readonly kind: "withdraw"; readonly migrationNumber: number; readonly round: number }
  /** To the target shard: versions of keys that it does not own yet. */
  | {
      readonly kind: "receive";
      readonly migrationNumber: number;
      readonly attempt: number;
      /** Counts the pieces of the attempt, starting at 1. */
      readonly piece: number;
      /** The layout after the migration, sent with the first piece. */
      readonly layout: KeyLayout | undefined;
      readonly versions: readonly ReceivedVersion[];
      /** With the last piece of a pass: every version up to this timestamp has arrived. */
      readonly upTo: CommitTimestamp | undefined;
      /** Instead of versions: bytes of a chunk that a later piece completes. From `WIDENING_VERSION` on. */
      readonly fragment?: Uint8Array | undefined;
      /** The fragment, or else the first chunk, continues this many bytes of earlier fragments. */
      readonly afterBytes?: number | undefined;
    }
  /** To the target shard: everything has arrived, and it owns the keys from now on. */
  | {
      readonly kind: "take";
      readonly migrationNumber: number;
      readonly attempt: number;
      readonly pieces: number;
      /** The clock of the source shard after it handed over the keys, and its GC threshold. */
      readonly clock: CommitTimestamp;
      readonly gcFloor: CommitTimestamp;
    }
  /** To the source shard: it may remove the keys. */
  | { readonly kind: "forget"; readonly migrationNumber: number };
