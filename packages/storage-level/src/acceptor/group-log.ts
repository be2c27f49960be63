/**
 * The storage of one replica: the stream of its log records, and its checkpoint data. All records that share
 * a batch are one LevelDB record. This class keeps the stream complete and in order; `recover` of the paxos
 * package interprets it. When the log is trimmed, a base record replaces the beginning of the stream (AL-4).
 */

import {
  type AcceptorStorage,
  type Checkpoint,
  type DurableRecord,
  type Entry,
  type Recovered,
  type RecoverOptions,
  recover,
  type Slot,
  type WriteBatch,
} from "@khonsu/paxos";
import type { LevelDatabase } from "../database.ts";
import { corrupt, quoted } from "../failures.ts";
import type { Totals } from "../totals.ts";
import type { BatchOperation } from "../write-batch.ts";
import { type Base, fold, highestSlot, isOvertaken, recordsOf, type Scalar, scalarsOf } from "./base.ts";
import { CheckpointPieces, type FoundPiece } from "./checkpoint-pieces.ts";
import { EntryLocations } from "./entry-locations.ts";
import { envelop, enveloped, open } from "./envelope.ts";
import type { FoundRecords, FoundWrite } from "./found-records.ts";
import { addAll, type GroupCommit } from "./group-commit.ts";
import { inPieces } from "./in-pieces.ts";
import { baseKey, logKeysOf } from "./log-keys.ts";
import { type PackedScalar, packRecords, packScalar, unpackRecords, unpackScalar } from "./record-codec.ts";

/** The metadata of a write in the stream that trimming needs. */
interface LoggedWrite {
  readonly sequence: number;
  readonly highest: number;
  scalars: readonly Scalar[];
  readonly checksum: number;
  readonly bytes: number;
}

/** The header of the base record. */
interface BaseHeader {
  /** The number of the first write that is still in the stream. */
  readonly next: number;
  readonly records: readonly PackedScalar[];
}

/** The size of the pieces in which checkpoint data is written. Other writes can be interleaved. */
const PIECE_BYTES = 2 ** 20;
/** So many pieces are made while earlier ones are being synced. */
const PIECES_AHEAD = 6;
const NO_SCALARS: readonly Scalar[] = [];

export class GroupLog implements AcceptorStorage {
  readonly #database: LevelDatabase;
  readonly #group: string;
  readonly #totals: Totals;
  readonly #commit: GroupCommit;
  readonly #found: FoundRecords;
  readonly #logKey: (sequence: number) => Uint8Array;
  readonly #checkpointData: CheckpointPieces;
  readonly #writes: LoggedWrite[] = [];
  readonly #locations = new EntryLocations();
  /** The records for the next batch; `#landing` resolves once they are durable. */
  #pending: DurableRecord[] = [];
  #landing: Promise<void> | undefined;
  #base: Base = {};
  /** The checksum and size of the base record, if there is one. */
  #baseRecord: { readonly checksum: number; readonly bytes: number } | undefined;
  #next = 1;
  #trimmed = 0;
  #current: Checkpoint | undefined;
  #staged: number | undefined;
  /** The write that was read last. A lagging replica fetches a large one in several parts. */
  #lastRead: { readonly sequence: number; readonly records: WeakRef<DurableRecord[]> } | undefined;
  #isOpen = false;
  readonly #onClose: () => void;

  constructor(
    database: LevelDatabase,
    group: string,
    totals: Totals,
    commit: GroupCommit,
    found: FoundRecords,
    onClose: () => void,
  ) {
    this.#database = database;
    this.#group = group;
    this.#totals = totals;
    this.#commit = commit;
    this.#found = found;
    this.#logKey = logKeysOf(group);
    this.#onClose = onClose;
    this.#checkpointData = new CheckpointPieces(database, group, totals);
  }

  async recover({ omitsCommands = false }: RecoverOptions = {}): Promise<Recovered> {
    if (this.#isOpen) throw new TypeError(`Cannot recover group ${quoted(this.#group)} twice`);
    this.#isOpen = true;
    const { writes, pieces } = await this.#found.take(this.#group, omitsCommands);
    const records = [...(await this.#readBase()), ...this.#readStream(writes)];
    for (const record of records) this.#notice(record);
    this.#checkpointData.restore(pieces);
    const preface = await this.#readPreface(pieces);
    return recover(records, () => preface);
  }

  write({ records }: WriteBatch): Promise<void> {
    if (!this.#isOpen) return Promise.reject(this.#notOpen());
    for (const record of records) this.#pending.push(record);
    // A write without records is a barrier. It resolves after all earlier writes.
    this.#landing ??= this.#commit.write((operations) => this.#land(operations));
    return this.#landing;
  }

  hurry(): void {
    this.#commit.start();
  }

  saveImage(slot: Slot, checkpointData: Uint8Array): Promise<void> {
    return this.saveImageFrom(slot, [checkpointData]);
  }

  async saveImageFrom(slot: Slot, pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    this.#requireOpen();
    const operations: BatchOperation[] = [];
    this.#checkpointData.remove((other) => other === slot, operations);
    // The totals have changed, so the next batch needs the deletions. A failure also fails the writes below.
    this.#commit.write(addAll(operations.splice(0))).catch(() => {});
    let offset = 0;
    const writes: Promise<void>[] = [];
    for await (const piece of inPieces(pieces, PIECE_BYTES)) {
      // A newer checkpoint has arrived from a peer in the meantime, and the stored part of this one is
      // deleted.
      if (this.#current !== undefined && this.#current.slot > slot) return;
      this.#checkpointData.put(slot, offset, piece, operations);
      offset += piece.byteLength;
      const write = this.#commit.write(addAll(operations.splice(0)));
      write.catch(() => {});
      if (writes.push(write) > PIECES_AHEAD) await writes.shift();
    }
    await this.#commit.write(addAll(operations));
  }

  async readImage(slot: Slot, offset: number, length: number): Promise<Uint8Array | undefined> {
    this.#requireOpen();
    if (this.#current?.slot !== slot) return undefined;
    try {
      return await this.#checkpointData.read(slot, offset, length);
    } catch (error) {
      if (this.#current.slot !== slot) return undefined; // a newer checkpoint has replaced this one
      throw error;
    }
  }

  async readEntries(first: Slot, last: Slot): Promise<readonly Entry[]> {
    this.#requireOpen();
    const entries = new Array<Entry | undefined>(last - first + 1).fill(undefined);
    for (const record of await this.#readWrites(this.#locations.writesOf(first, last))) {
      if (!("entries" in record)) continue;
      const end = Math.min(last + 1, record.first + record.entries.length);
      for (let at: number = Math.max(first, record.first); at < end; at++)
        entries[at - first] = record.entries[at - record.first];
    }
    const gap = entries.indexOf(undefined);
    return entries.slice(0, gap < 0 ? undefined : gap) as Entry[];
  }

  /** The records of these writes in order, without those that are pending, trimmed or damaged. */
  async #readWrites(sequences: readonly number[]): Promise<DurableRecord[]> {
    const isKnown = this.#lastRead?.sequence === sequences[0];
    const known = isKnown ? this.#lastRead?.records.deref() : undefined;
    const unread = sequences.slice(known === undefined ? 0 : 1);
    const keys = unread.map((sequence) => this.#logKey(sequence));
    const values = await this.#database.getMany(keys);
    const read = values.flatMap((value, i) => {
      const opened = value && open(keys[i]!, value);
      if (opened === undefined) return [];
      const records = unpackRecords(opened.header, opened.content);
      if (i === keys.length - 1) this.#lastRead = { sequence: unread[i]!, records: new WeakRef(records) };
      return records;
    });
    return [...(known ?? []), ...read];
  }

  async close(): Promise<void> {
    this.#isOpen = false;
    await this.#commit.idle();
    this.#onClose();
  }

  #land(operations: BatchOperation[]): void {
    const records = this.#pending;
    this.#pending = [];
    this.#landing = undefined;
    if (records.length === 0) return;
    const trimmed = this.#trimmed;
    this.#append(records, operations);
    for (const record of records) this.#store(record, operations);
    if (this.#trimmed > trimmed) this.#trim(operations);
  }

  #append(records: readonly DurableRecord[], operations: BatchOperation[]): void {
    const sequence = this.#next++;
    const key = this.#logKey(sequence);
    const { value, checksum } = enveloped(key, packRecords(records));
    operations.push({ type: "put", key, value });
    this.#totals.add(checksum, value.byteLength);
    this.#log(sequence, records, checksum, value.byteLength);
  }

  #log(sequence: number, records: readonly DurableRecord[], checksum: number, bytes: number): void {
    const [previous, scalars] = [this.#writes.at(-1), scalarsOf(records)];
    // Nearly every write has a decided index, which would be most of the memory of this list.
    if (previous !== undefined && isOvertaken(previous.scalars, scalars)) previous.scalars = NO_SCALARS;
    this.#locations.add(sequence, records);
    this.#writes.push({
      sequence,
      highest: highestSlot(records),
      scalars,
      checksum,
      bytes,
    });
  }

  /** Stores or deletes checkpoint data as `record` requires, in the same batch. */
  #store(record: DurableRecord, operations: BatchOperation[]): void {
    if (record.kind === "chunk") {
      const { slot } = record.checkpoint;
      if (record.offset === 0)
        this.#checkpointData.remove((other) => other === slot || other === this.#staged, operations);
      this.#checkpointData.put(slot, record.offset, record.bytes, operations);
    }
    this.#notice(record);
    if (record.kind === "checkpoint") {
      this.#checkpointData.remove((slot) => slot < record.checkpoint.slot, operations);
    }
  }

  #notice(record: DurableRecord): void {
    switch (record.kind) {
      case "chunk":
        this.#staged = record.checkpoint.slot;
        break;
      case "checkpoint":
        this.#current = record.checkpoint;
        this.#trimmed = Math.max(this.#trimmed, record.trimmed);
        if (this.#staged !== undefined && this.#staged <= record.checkpoint.slot) this.#staged = undefined;
        break;
      case "trimmed":
        this.#trimmed = Math.max(this.#trimmed, record.slot);
        break;
    }
  }

  /**
   * Deletes the writes at the beginning of the stream that have no entry above `#trimmed`, and adds them to
   * the base.
   */
  #trim(operations: BatchOperation[]): void {
    this.#locations.trim(this.#trimmed);
    const kept = this.#writes.findIndex((write) => write.highest > this.#trimmed);
    const count = kept < 0 ? this.#writes.length - 1 : kept;
    if (count <= 0) return;
    for (const { sequence, scalars, checksum, bytes } of this.#writes.splice(0, count)) {
      for (const scalar of scalars) this.#base = fold(this.#base, scalar);
      this.#totals.remove(checksum, bytes);
      operations.push({ type: "del", key: this.#logKey(sequence) });
    }
    this.#writeBase(operations);
  }

  #writeBase(operations: BatchOperation[]): void {
    const key = baseKey(this.#group);
    const header: BaseHeader = {
      next: this.#writes[0]!.sequence,
      records: recordsOf(this.#base).map(packScalar),
    };
    const { value, checksum } = envelop(key, JSON.stringify(header));
    if (this.#baseRecord !== undefined)
      this.#totals.remove(this.#baseRecord.checksum, this.#baseRecord.bytes);
    this.#baseRecord = { checksum, bytes: value.byteLength };
    this.#totals.add(checksum, value.byteLength);
    operations.push({ type: "put", key, value });
  }

  async #readBase(): Promise<DurableRecord[]> {
    const key = baseKey(this.#group);
    const [value] = await this.#database.getMany([key]);
    if (value === undefined) return [];
    const opened = open(key, value);
    if (opened === undefined) throw corrupt(`the base of group ${quoted(this.#group)} is damaged`);
    const { next, records }: BaseHeader = JSON.parse(opened.header.toString());
    const scalars = records.map(unpackScalar);
    this.#next = next;
    this.#baseRecord = { checksum: opened.checksum, bytes: value.byteLength };
    for (const scalar of scalars) this.#base = fold(this.#base, scalar);
    return scalars;
  }

  #readStream(writes: readonly FoundWrite[]): DurableRecord[] {
    const all: DurableRecord[] = [];
    for (const { sequence, records, checksum, bytes } of writes) {
      if (sequence !== this.#next) {
        throw corrupt(`write ${this.#next} of group ${quoted(this.#group)} is missing: found ${sequence}`);
      }
      this.#log(sequence, records, checksum, bytes);
      this.#next++;
      for (const record of records) all.push(record);
    }
    return all;
  }

  /** The first bytes of the current checkpoint; undefined if any part of it is damaged. */
  async #readPreface(pieces: readonly FoundPiece[]): Promise<Uint8Array | undefined> {
    if (this.#current === undefined) return undefined;
    const { slot, size, prefaceSize } = this.#current;
    if (pieces.some((piece) => piece.slot === slot && piece.isDamaged)) return undefined;
    if (this.#checkpointData.size(slot) !== size) return undefined;
    try {
      return await this.#checkpointData.read(slot, 0, prefaceSize);
    } catch {
      return undefined; // the replica fetches a damaged checkpoint from its peers again
    }
  }

  #requireOpen(): void {
    if (!this.#isOpen) throw this.#notOpen();
  }

  #notOpen(): TypeError {
    return new TypeError(`Cannot use the log of group ${quoted(this.#group)}: it is not open`);
  }
}
