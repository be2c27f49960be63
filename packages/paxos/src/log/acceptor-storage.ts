/**
 * The interface to the disk of one replica, for implementers of a storage.
 *
 * A storage holds one ordered stream of records (`durable-record.ts`) and checkpoint data. One instance
 * belongs to one replica at a time. An implementation that serves many groups of a node can combine their
 * writes into one synced batch. `@khonsu/paxos/testing` has a compliance suite and an in-memory reference.
 */
import type { Ballot } from "../ballot.ts";
import type { Checkpoint } from "../checkpoint/checkpoint.ts";
import type { WriteId } from "../effect.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { ReplicaId } from "../replica-id.ts";
import type { DurableRecord } from "./durable-record.ts";
import type { Entry } from "./entry.ts";
import type { Slot } from "./slot.ts";

/** The entry that the acceptor accepted in one slot, as read back from the disk. */
export interface RecoveredEntry {
  readonly slot: Slot;
  /**
   * The ballot under which the entry was accepted; `ZERO_BALLOT` for an entry that was learned as decided.
   */
  readonly ballot: Ballot;
  /**
   * Undefined when the record cannot be read, although its write was acknowledged or may have been. The
   * replica checks the checksum of every entry itself, so a storage without checksums of its own may return
   * what it reads.
   */
  readonly entry: Entry | undefined;
}

/** A checkpoint that has only been partly received. */
export interface StagedCheckpoint {
  readonly checkpoint: Checkpoint;
  /** How many bytes from the start of the checkpoint data are durable. */
  readonly received: number;
  /** CRC-32C of those bytes. */
  readonly running: number;
}

/** The durable state of a replica when it starts; `EMPTY_DISK` for a new one. */
export interface Recovered {
  /** Undefined on an empty disk. */
  readonly replica: ReplicaId | undefined;
  readonly genesis: Configuration | undefined;
  /** How many times the replica has been started on this disk. */
  readonly run: number;
  /**
   * Whether the replica may vote: it is a bootstrap member, or the group has admitted it since its disk was
   * empty.
   */
  readonly admitted: boolean;
  readonly promised: Ballot;
  readonly decided: Slot;
  /** The chain checksum at `decided`; 0 if the disk does not know it. */
  readonly chain: number;
  /** Entries up to here may be missing. Invariant: trimmed <= checkpoint.slot. */
  readonly trimmed: Slot;
  readonly checkpoint: Checkpoint | undefined;
  /**
   * The first `prefaceSize` bytes of the current checkpoint. Undefined if there is none or its checksum does
   * not match.
   */
  readonly preface: Uint8Array | undefined;
  /**
   * In slot order, above `trimmed`. Slots up to `decided` may be missing; the replica fetches them from its
   * peers.
   */
  readonly entries: readonly RecoveredEntry[];
  readonly staged: StagedCheckpoint | undefined;
}

/**
 * One write as it reaches the disk: the effect `persist` without its messages.
 *
 * Write numbers restart in each run of a replica, so numbers of different runs cannot be compared. A write
 * that `recover` truncated from the end of one run must not count as settled in the next.
 */
export interface WriteBatch {
  readonly write: WriteId;
  readonly settled: WriteId;
  readonly records: readonly DurableRecord[];
}

export interface RecoverOptions {
  /**
   * Whether a storage that has `readEntries` may return entries as `withoutCommand` makes them, so that the
   * log need not fit in memory. Default: false.
   */
  readonly omitsCommands?: boolean;
}

export interface AcceptorStorage {
  /**
   * Reads the durable state. The driver calls it once, before anything else.
   *
   * A torn tail is a write that was never acknowledged and reached the disk only in part. The storage
   * truncates it. It may keep whole records of that write as long as what it keeps is a prefix. A damaged
   * record whose write was acknowledged, or may have been, is reported: an entry as `entry: undefined`, a
   * checkpoint as `preface: undefined`.
   * @throws an error with code `KHONSU_STORAGE_CORRUPT` when the promise, the identity or the ballot of an
   * entry is unreadable.
   */
  recover(options?: RecoverOptions): Promise<Recovered>;

  /**
   * Appends the records of `batch` after those of every earlier call. Resolves once these records and all
   * earlier ones survive a power failure. Several calls may be in progress; they resolve in order.
   *
   * Rejects when the storage cannot tell whether the records are durable. Every later call then rejects too.
   */
  write(batch: WriteBatch): Promise<void>;

  /**
   * For a storage that batches the writes of an event loop turn: starts them now if the disk is free. The
   * driver calls it before long-running work, so that the disk does not have to wait for that work.
   */
  hurry?(): void;

  /**
   * Stores checkpoint data that this replica produced, and resolves once it is durable. It becomes current
   * with the `checkpoint` record of its slot.
   */
  saveImage(slot: Slot, checkpointData: Uint8Array): Promise<void>;

  /**
   * Like `saveImage`, but from a stream of chunks, which are not modified afterwards. If `pieces` fails, the
   * call rejects and the partial data is never read. Without this method the driver concatenates the chunks,
   * which takes as much memory as the checkpoint.
   */
  saveImageFrom?(slot: Slot, pieces: AsyncIterable<Uint8Array>): Promise<void>;

  /**
   * Returns up to `length` bytes at `offset` of the checkpoint at `slot`, or undefined if that is not the
   * current checkpoint. Rejects when the bytes cannot be read.
   */
  readImage(slot: Slot, offset: number, length: number): Promise<Uint8Array | undefined>;

  /**
   * Returns the last entry that was written to each slot from `first` to `last`, up to the first slot for
   * which it has none. It may lack writes that are in progress, and need not check what it reads. A
   * rejection counts as a disk failure, and fences the replica. Without this method the replica keeps all
   * entries since its checkpoint in memory.
   */
  readEntries?(first: Slot, last: Slot): Promise<readonly Entry[]>;

  /** Releases the disk. A second call is harmless. */
  close(): Promise<void>;
}
