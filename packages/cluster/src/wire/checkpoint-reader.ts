/** Reads the records of a checkpoint, and checks that all are present and in order. */

import type { Entry } from "@khonsu/2pc";
import { compareTransactionIds } from "@khonsu/2pc/internal";
import { ClusterError } from "../errors.ts";
import { ByteQueue } from "../protobuf/byte-queue.ts";
import { decode } from "../protobuf/fields.ts";
import { FrameReader } from "../protobuf/frames.ts";
import { HELD_ROWS_VERSION, MERGE_VERSION } from "../shard/feature-versions.ts";
import type { Refusal } from "../shard/refusal.ts";
import type { CheckpointEntry, ResolvedConflicts, ShardCheckpoint } from "../shard/state-machine.ts";
import type { Commitment, ShardTransaction } from "../shard/transaction.ts";
import type { UploadPiece } from "../shard/uploads/uploads.ts";
import { ShardValue } from "../shard/values/shard-value.ts";
import {
  type CheckpointEnd,
  type CheckpointHeader,
  CheckpointRecord,
  type OutcomeEntry,
  type SavedRows,
  type SavedUndo,
  type VersionEntry,
} from "./gen/checkpoint.ts";
import { TableLoader } from "./saved-tables.ts";

export type TableEntry = Entry<ShardTransaction, Commitment, Refusal>;

/** A version that is not a deletion. The bytes of its value follow it. */
type ValueRecord = VersionEntry & { readonly value: { readonly kind: "chunks" } };

/** The checkpoint without its versions. */
export type CheckpointRest = Omit<ShardCheckpoint, "entries">;

/** Reads a checkpoint as its bytes arrive, and emits each version as soon as it is complete. */
export class CheckpointReader {
  readonly #incoming = new ByteQueue();
  readonly #frames = new FrameReader(this.#incoming, corrupt);
  /** The payloads of complete frames that have not been consumed yet. */
  readonly #bytes = new ByteQueue();
  readonly #format: number;
  readonly #onVersion: (entry: CheckpointEntry) => void;
  readonly #outcomes: TableEntry[] = [];
  readonly #resolved: ResolvedConflicts[] = [];
  readonly #pieces: UploadPiece[] = [];
  readonly #tables = new TableLoader();
  #header: CheckpointHeader | undefined;
  #versions = 0;
  #last: CheckpointEntry | undefined;
  /** The length of the next record, once it has arrived. */
  #length: number | undefined;
  /** A record that waits for the bytes which follow it. */
  #waiting: ValueRecord | SavedRows | SavedUndo | undefined;
  #isComplete = false;

  /** @param format the highest format that is accepted */
  constructor(format: number, onVersion: (entry: CheckpointEntry) => void) {
    this.#format = format;
    this.#onVersion = onVersion;
  }

  /**
   * Accepts the next bytes, however they are split. They must not change afterwards.
   *
   * @throws ClusterError `KHONSU_CHECKPOINT_CORRUPT` if they are corrupt or out of order
   */
  push(bytes: Uint8Array): void {
    try {
      this.#incoming.push(bytes);
      for (const { payload } of this.#frames.frames()) this.#bytes.push(payload);
      while (!this.#isComplete && this.#next());
    } catch (cause) {
      if (cause instanceof Error && "code" in cause && cause.code === "KHONSU_CHECKPOINT_CORRUPT")
        throw cause;
      throw corrupt(cause instanceof Error ? cause.message : "it is not a checkpoint", cause);
    }
  }

  /**
   * @throws ClusterError `KHONSU_CHECKPOINT_CORRUPT` if the checkpoint is not complete or does not end here
   */
  end(): CheckpointRest {
    if (this.#header === undefined || !this.#isComplete) throw corrupt("it is cut short");
    if (this.#bytes.length > 0 || !this.#frames.isEmpty) throw corrupt("there is data after its end");
    const { format, shard, clock, gcFloor, idFloor = -1, migration, fragments } = this.#header;
    return {
      shard,
      clock,
      gcFloor,
      table: { floor: idFloor, entries: this.#outcomes },
      resolved: this.#resolved,
      featureVersion: format === MERGE_VERSION ? undefined : format,
      migration,
      fragments: fragments.length === 0 ? undefined : fragments,
      uploads: this.#pieces.length === 0 ? undefined : this.#pieces,
    };
  }

  /** Reads the next record or value. @returns false if it is incomplete */
  #next(): boolean {
    const waiting = this.#waiting;
    if (waiting !== undefined)
      return waiting.kind === "version" ? this.#takeValue(waiting) : this.#takePart(waiting);
    if (this.#length === undefined) {
      const prefix = this.#bytes.take(4);
      if (prefix === undefined) return false;
      this.#length = new DataView(prefix.buffer, prefix.byteOffset).getUint32(0, true);
    }
    const bytes = this.#bytes.take(this.#length);
    if (bytes === undefined) return false;
    this.#length = undefined;
    this.#takeRecord(decode(CheckpointRecord, bytes));
    return true;
  }

  #takeRecord(record: CheckpointRecord): void {
    if ((record.kind === "header") !== (this.#header === undefined)) {
      throw corrupt("its header is misplaced");
    }
    switch (record.kind) {
      case "header":
        this.#takeHeader(record);
        break;
      case "piece":
        this.#pieces.push({ upload: record.upload, piece: record.piece, parts: record.parts });
        break;
      case "outcome":
        this.#takeOutcome(record);
        break;
      case "version":
        this.#takeVersion(record);
        break;
      case "rows":
      case "undo":
        this.#waiting = record;
        break;
      case "table":
        this.#tables.end(record);
        break;
      case "end":
        this.#hand(undefined);
        this.#checkComplete(record);
        break;
    }
  }

  #takeHeader(record: CheckpointHeader): void {
    if (record.format < MERGE_VERSION || record.format > this.#format) {
      throw corrupt(`its format is ${record.format}, and this version reads formats up to ${this.#format}`);
    }
    this.#header = record;
  }

  #takeOutcome(record: OutcomeEntry): void {
    if (this.#versions > 0) throw corrupt("an outcome appears after versions");
    const { id, state } = record;
    const last = this.#outcomes.at(-1);
    if (last !== undefined && compareTransactionIds(last.id, id) >= 0)
      throw corrupt("outcomes are not ascending");
    this.#outcomes.push(toTableEntry(record));
    if (state.kind !== "prepared") return;
    const { conflicts: keys, dropped: rows } = state;
    if (rows.length > 0) this.#resolved.push({ id, keys, rows });
    else if (keys.length > 0) this.#resolved.push({ id, keys });
  }

  #takeVersion({ key, timestamp, value }: VersionEntry): void {
    const last = this.#last;
    const isRising = last === undefined || last.key < key || (last.key === key && last.timestamp < timestamp);
    const isContinued =
      this.#header!.format >= HELD_ROWS_VERSION &&
      last?.key === key &&
      last.timestamp === timestamp &&
      value.kind === "chunks" &&
      value.extendsOlder;
    if (!isRising && !isContinued) throw corrupt("versions are not ascending");
    if (value.kind === "tombstone") this.#hand({ key, timestamp, value: undefined });
    else this.#waiting = { kind: "version", key, timestamp, value };
  }

  #takePart(record: SavedRows | SavedUndo): boolean {
    if (this.#bytes.length < record.length) return false;
    this.#waiting = undefined;
    this.#tables.add(record, this.#bytes.takeCopy(record.length));
    return true;
  }

  #takeValue({ key, timestamp, value }: ValueRecord): boolean {
    if (this.#bytes.length < value.lengths.reduce((sum, length) => sum + length, 0)) return false;
    this.#waiting = undefined;
    const base = value.extendsOlder && this.#last?.key === key ? this.#last.value : undefined;
    if (value.extendsOlder && base === undefined) throw corrupt("a value extends nothing");
    const chunks = value.lengths.map((length) => this.#bytes.takeCopy(length));
    const { changes, replaced, size } = value;
    const rows = changes === undefined ? undefined : this.#tables.rowsAfter(changes, size!);
    const isContinued = base !== undefined && this.#last!.timestamp === timestamp;
    let restored: ShardValue;
    if (replaced !== undefined && rows !== undefined)
      restored = ShardValue.holding({ ...replaced, rows }, replaced.count);
    else restored = isContinued ? base.continuedBy(chunks) : ShardValue.ofChunks(chunks, base);
    if (size !== undefined) restored.restoreSize(size);
    if (rows !== undefined) restored.restoreRows(rows);
    const entry: CheckpointEntry = { key, timestamp, value: restored, ...(rows && { isSettled: true }) };
    if (isContinued) this.#last = entry;
    else this.#hand(entry);
    return true;
  }

  /** Passes on the version before this one, which no record can continue any more. */
  #hand(entry: CheckpointEntry | undefined): void {
    if (this.#last !== undefined) this.#onVersion(this.#last);
    this.#last = entry;
    if (entry !== undefined) this.#versions++;
  }

  #checkComplete({ outcomes, pieces, versions }: CheckpointEnd): void {
    const isComplete =
      outcomes === this.#outcomes.length && versions === this.#versions && pieces === this.#pieces.length;
    if (!isComplete) throw corrupt("records are missing");
    this.#isComplete = true;
  }
}

function toTableEntry({ id, state }: OutcomeEntry): TableEntry {
  switch (state.kind) {
    case "prepared": {
      const { participants, request, value } = state;
      return { state: "prepared", id, participants, request, value };
    }
    case "committed":
      return { state: "committed", id, value: state.value, unacknowledged: state.unacknowledged };
    case "aborted":
      return { state: "aborted", id, reason: state.reason };
  }
}

function corrupt(what: string, cause?: unknown): ClusterError {
  return new ClusterError("KHONSU_CHECKPOINT_CORRUPT", `Cannot read the checkpoint: ${what}`, { cause });
}
