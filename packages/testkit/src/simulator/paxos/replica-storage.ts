// The storage of one simulated replica. It writes each record of a `persist` effect to the simulated disk, in
// order and under its own address. It deletes records that a later one replaces. After a crash it passes the
// remaining records to the package's own `recover`.
//
// A frame that was cut short and belongs to an unsettled write is a torn tail. It is left out with everything
// after it. Any other damaged frame may have been acknowledged. A damaged entry is reported as such, and a
// lost promise or identity ends this incarnation of the replica.

import {
  type Checkpoint,
  type DurableRecord,
  type Entry,
  PaxosError,
  type Recovered,
  recover,
  type StoredRecord,
} from "@khonsu/paxos";
import { crc32c, ZERO_BALLOT } from "@khonsu/paxos/internal";
import type { Disk, DiskError, DiskOperation } from "../disk.ts";
import { framesOf, type RecordFrame, recordOf, type StoredFrame, slotOf } from "./stored-frame.ts";

interface Addressed {
  readonly key: string;
  readonly frame: RecordFrame;
}

export class ReplicaStorage {
  readonly #disk: Disk<StoredFrame>;
  #nextAddress = 1;
  /** A replica numbers its writes from 1 in each run. On the disk the numbers continue from the last run. */
  #writesBefore = 0;
  /** The last write that was known to be settled when this run began. */
  #settledBefore = 0;
  /**
   * All written records that no later one replaces, durable or not. They determine which addresses a new
   * record replaces.
   */
  readonly #entries = new Map<number, string>();
  readonly #singles = new Map<string, string>();
  #chunks: { key: string; slot: number; offset: number; bytes: Uint8Array }[] = [];
  readonly #checkpointSlots = new Set<number>();
  /** The slots of checkpoints that this run has saved. */
  readonly #savedSlots = new Set<number>();

  constructor(disk: Disk<StoredFrame>) {
    this.#disk = disk;
  }

  /**
   * Reads the disk. @throws PaxosError `KHONSU_STORAGE_CORRUPT` when the promise or the identity is
   * unreadable.
   */
  open(): Recovered {
    const found = this.#scan();
    this.#writesBefore = found.reduce((highest, { frame }) => Math.max(highest, frame.write), 0);
    const settled = found.reduce((highest, { frame }) => Math.max(highest, frame.settled), 0);
    this.#settledBefore = settled;
    const torn = found.findIndex(({ frame }) => frame.state === "torn" && frame.write > settled);
    const useless = torn < 0 ? [] : found.splice(torn).map(({ key }) => key);
    const records: StoredRecord[] = [];
    for (const { key, frame } of found) {
      const readable = frame.state === "whole";
      if (!readable && slotOf(frame) === undefined) {
        throw new PaxosError(
          "KHONSU_STORAGE_CORRUPT",
          `Cannot read the ${frame.header.kind} record at ${key}`,
        );
      }
      useless.push(...this.#note(key, frame));
      records.push(recordOf(frame.header, readable ? frame.entry : undefined, ZERO_BALLOT));
    }
    const recovered = recover(records, (checkpoint) => this.#preface(checkpoint));
    this.#discard([...useless, ...this.#dropCheckpoints((slot) => slot !== recovered.checkpoint?.slot)]);
    return recovered;
  }

  write(
    write: number,
    settled: number,
    records: readonly DurableRecord[],
    done: (error?: DiskError) => void,
  ): void {
    const batch: DiskOperation<StoredFrame>[] = [];
    const numbered = this.#writesBefore + write;
    const settledThrough = settled === 0 ? this.#settledBefore : this.#writesBefore + settled;
    for (const record of records) {
      if (record.kind === "checkpoint") this.#assembleCheckpointData(record.checkpoint, batch);
      for (const frame of framesOf(numbered, settledThrough, record)) {
        const key = addressOf(this.#nextAddress);
        this.#nextAddress += 1;
        batch.push({ kind: "put", key, value: frame });
        for (const superseded of this.#note(key, frame)) batch.push({ kind: "delete", key: superseded });
      }
    }
    this.#disk.write(batch, done);
  }

  saveImage(slot: number, bytes: Uint8Array, done: (error?: DiskError) => void): void {
    this.#checkpointSlots.add(slot);
    this.#savedSlots.add(slot);
    const value: StoredFrame = { kind: "checkpoint-data", slot, bytes, state: "whole" };
    this.#disk.write([{ kind: "put", key: checkpointKey(slot), value }], done);
  }

  /** The checkpoint data at `slot` as the disk returns it; `undefined` if there is none. */
  readImage(slot: number): Uint8Array | "io-error" | undefined {
    const read = this.#disk.read(checkpointKey(slot));
    if (read.kind === "io-error") return "io-error";
    return read.kind === "value" && read.value.kind === "checkpoint-data" ? read.value.bytes : undefined;
  }

  /** See `AcceptorStorage.readEntries`. A misdirected read returns the entry of another slot. */
  readEntries(first: number, last: number): Entry[] {
    const entries: Entry[] = [];
    for (let slot = first; slot <= last && this.#entries.has(slot); slot++) {
      const read = this.#disk.read(this.#entries.get(slot)!);
      const frame = read.kind === "value" && read.value.kind === "record" ? read.value : undefined;
      if (frame?.entry === undefined || frame.state !== "whole") break;
      entries.push(frame.entry);
    }
    return entries;
  }

  /** Whether the disk has damaged the checkpoint data at `slot` since it was written. */
  isCheckpointDamaged(slot: number): boolean {
    return this.#disk.damagedKeys.has(checkpointKey(slot));
  }

  /**
   * All record frames in the order of their addresses. The headers are true, and the bodies are what a read
   * returns.
   */
  #scan(): Addressed[] {
    const found: Addressed[] = [];
    for (const key of this.#disk.keys()) {
      const stored = this.#disk.durable.get(key) as StoredFrame;
      if (stored.kind === "checkpoint-data") {
        this.#checkpointSlots.add(stored.slot);
        continue;
      }
      const read = this.#disk.read(key);
      const body = read.kind === "value" && read.value.kind === "record" ? read.value : undefined;
      const state =
        body === undefined ? "rotten" : body === stored ? stored.state : this.#misread(stored, body);
      found.push({ key, frame: { ...stored, entry: body?.entry, state } });
      this.#nextAddress = Number(key) + 1;
    }
    return found;
  }

  /**
   * The state of a record after a misdirected read. If the read returned another entry, the frame counts as
   * intact, and only the checksum of the entry can reveal the fault. The record itself was not cut short, so
   * it is not a torn tail, and the records after it stay.
   */
  #misread(stored: RecordFrame, body: RecordFrame): RecordFrame["state"] {
    const passes = slotOf(stored) !== undefined && body.entry !== undefined && body.state === "whole";
    return passes ? "whole" : "rotten";
  }

  #discard(keys: readonly string[]): void {
    const batch = keys.map((key): DiskOperation<StoredFrame> => ({ kind: "delete", key }));
    if (batch.length > 0) this.#disk.write(batch, () => {});
  }

  #preface(checkpoint: Checkpoint): Uint8Array | undefined {
    const checkpointData = this.readImage(checkpoint.slot);
    if (checkpointData === undefined || checkpointData === "io-error") return undefined;
    const isWhole =
      checkpointData.length === checkpoint.size && crc32c(checkpointData) === checkpoint.checksum;
    return isWhole ? checkpointData.slice(0, checkpoint.prefaceSize) : undefined;
  }

  /** Remembers a record. Returns the addresses that it replaces. */
  #note(key: string, { header }: RecordFrame): string[] {
    switch (header.kind) {
      case "accepted":
      case "learned": {
        const before = this.#entries.get(header.first);
        this.#entries.set(header.first, key);
        return before === undefined ? [] : [before];
      }
      case "chunk": {
        const superseded = header.offset === 0 ? this.#chunks.map((chunk) => chunk.key) : [];
        if (header.offset === 0) this.#chunks = [];
        const { checkpoint, offset, bytes } = header;
        this.#chunks.push({ key, slot: checkpoint.slot, offset, bytes });
        return superseded;
      }
      case "checkpoint":
        return [
          ...this.#replaceSingle("checkpoint", key),
          ...this.#removeSingle("trimmed"),
          ...this.#dropChunks(header.checkpoint.slot),
          ...this.#dropCheckpoints((slot) => slot < header.checkpoint.slot),
          ...this.#trim(header.trimmed),
        ];
      case "trimmed":
        return [...this.#replaceSingle("trimmed", key), ...this.#trim(header.slot)];
      default:
        return this.#replaceSingle(header.kind, key);
    }
  }

  #replaceSingle(kind: string, key: string): string[] {
    const before = this.#removeSingle(kind);
    this.#singles.set(kind, key);
    return before;
  }

  #removeSingle(kind: string): string[] {
    const before = this.#singles.get(kind);
    this.#singles.delete(kind);
    return before === undefined ? [] : [before];
  }

  #trim(through: number): string[] {
    const trimmed: string[] = [];
    for (const [slot, key] of this.#entries) {
      if (slot > through) continue;
      trimmed.push(key);
      this.#entries.delete(slot);
    }
    return trimmed;
  }

  #dropChunks(through: number): string[] {
    const dropped = this.#chunks.filter(({ slot }) => slot <= through);
    this.#chunks = this.#chunks.filter(({ slot }) => slot > through);
    return dropped.map(({ key }) => key);
  }

  #dropCheckpoints(isUseless: (slot: number) => boolean): string[] {
    const dropped = [...this.#checkpointSlots].filter(isUseless);
    for (const slot of dropped) this.#checkpointSlots.delete(slot);
    return dropped.map(checkpointKey);
  }

  /** Stores checkpoint data that was received in chunks, together with the record that makes it current. */
  #assembleCheckpointData({ slot, size }: Checkpoint, batch: DiskOperation<StoredFrame>[]): void {
    const chunks = this.#chunks.filter((chunk) => chunk.slot === slot);
    const received = chunks.reduce((sum, { bytes }) => sum + bytes.length, 0);
    if (received < size || this.#savedSlots.has(slot)) return;
    const bytes = new Uint8Array(size);
    for (const chunk of chunks)
      bytes.set(chunk.bytes.subarray(0, Math.max(0, size - chunk.offset)), chunk.offset);
    this.#checkpointSlots.add(slot);
    batch.push({
      kind: "put",
      key: checkpointKey(slot),
      value: { kind: "checkpoint-data", slot, bytes, state: "whole" },
    });
  }
}

/** An address for a number. Addresses sort as text in the order of their numbers. */
function addressOf(number: number): string {
  return String(number).padStart(9, "0");
}

function checkpointKey(slot: number): string {
  return `image/${String(slot).padStart(9, "0")}`;
}
