/**
 * The records that a replica writes to its disk. They form one ordered stream, and the replica never updates
 * a record.
 *
 * After a crash the disk holds a prefix of the stream, with at least every record that was reported as
 * durable. The function `recover` alone defines what such a prefix means. A storage may keep the records by
 * key instead, such as one key for each slot and one for the promise. It must then read back the state that
 * `recover` derives from the stream.
 */
import type { Ballot } from "../ballot.ts";
import type { Checkpoint } from "../checkpoint/checkpoint.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { ReplicaId } from "../replica-id.ts";
import type { Entry } from "./entry.ts";
import type { Slot } from "./slot.ts";

export type DurableRecord =
  /**
   * The identity of the disk: its replica, the configuration that a bootstrap member started from (the same
   * in each run), and the number of this run. It is the first record of each run. The replica writes it again
   * when it is admitted.
   */
  | {
      readonly kind: "identity";
      readonly replica: ReplicaId;
      readonly genesis: Configuration | undefined;
      readonly run: number;
      /**
       * Whether the group has admitted a replica that joined (PX-12). By default true for a bootstrap member
       * and false for others.
       */
      readonly admitted?: boolean;
    }
  /** From here on the replica promises and accepts nothing below `ballot`. */
  | { readonly kind: "promised"; readonly ballot: Ballot }
  /**
   * Entries accepted under `ballot`, for the slots starting at `first`. They replace the entries accepted
   * there earlier.
   */
  | {
      readonly kind: "accepted";
      readonly ballot: Ballot;
      readonly first: Slot;
      readonly entries: readonly Entry[];
    }
  /**
   * Decided entries that came from another replica, for the slots starting at `first`. `first` is at most the
   * decided index + 1. The record also makes every slot up to its last one decided. It is one record, because
   * either half alone would misreport a vote.
   */
  | { readonly kind: "learned"; readonly first: Slot; readonly entries: readonly Entry[] }
  /** Every slot up to `slot` is decided. `chain` is the chain checksum there, or 0 if it is not known yet. */
  | { readonly kind: "decided"; readonly slot: Slot; readonly chain: number }
  /**
   * A chunk of a checkpoint that another replica sends. With `offset` 0 it discards the chunks of an earlier
   * checkpoint.
   */
  | {
      readonly kind: "chunk";
      readonly checkpoint: Checkpoint;
      readonly offset: number;
      readonly bytes: Uint8Array;
      /** CRC-32C of the checkpoint data up to the end of this chunk. */
      readonly running: number;
    }
  /**
   * Makes `checkpoint` the current one. Its data was stored locally or received in chunks. The storage may
   * delete the previous checkpoint and the entries up to `trimmed`.
   */
  | { readonly kind: "checkpoint"; readonly checkpoint: Checkpoint; readonly trimmed: Slot }
  /** The storage may delete the entries up to `slot`. */
  | { readonly kind: "trimmed"; readonly slot: Slot };
