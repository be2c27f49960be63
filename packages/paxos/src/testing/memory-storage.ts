/**
 * The in-memory reference implementation of `AcceptorStorage`: a list of records that `recover` evaluates.
 *
 * The disk outlives the storages that are opened on it. A test can make it lose writes that were not synced,
 * keep a prefix of them (a torn tail), damage durable records, or fail. By default a write becomes durable at
 * the end of the current turn, together with the others of that turn. Otherwise the test calls `sync`.
 */

import type { Checkpoint } from "../checkpoint/checkpoint.ts";
import { PaxosError } from "../errors.ts";
import type { AcceptorStorage, Recovered, RecoverOptions, WriteBatch } from "../log/acceptor-storage.ts";
import { crc32c } from "../log/checksum.ts";
import type { DurableRecord } from "../log/durable-record.ts";
import type { Entry } from "../log/entry.ts";
import { withoutCommand } from "../log/omitted-command.ts";
import { recover, type StoredRecord } from "../log/recovery.ts";
import type { Slot } from "../log/slot.ts";

interface PendingWrite {
  readonly records: readonly DurableRecord[];
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class MemoryDisk {
  private records: StoredRecord[] = [];
  private pending: PendingWrite[] = [];
  private readonly checkpoints = new Map<Slot, Uint8Array>();
  private staged: Uint8Array[] = [];
  private failAfter = Number.POSITIVE_INFINITY;
  private broken = false;
  private opened = 0;
  private readonly autoSync: boolean;

  /**
   * @param autoSync whether writes are synced automatically; otherwise the test calls `sync`. Default true.
   */
  constructor(autoSync = true) {
    this.autoSync = autoSync;
  }

  /** Opens a storage on this disk. Earlier ones can no longer write. */
  open(): AcceptorStorage {
    this.opened++;
    this.broken = false;
    return new MemoryAcceptorStorage(this, this.opened);
  }

  /** Makes every write so far durable. */
  sync(): void {
    for (const write of this.pending.splice(0)) {
      for (const record of write.records) this.store(record);
      write.resolve();
    }
  }

  /**
   * Simulates a power failure. Of the records that were not synced only the first `kept` remain, by default
   * none.
   */
  crash(kept = 0): void {
    const lost = this.pending.splice(0);
    for (const record of lost.flatMap(({ records }) => records).slice(0, kept)) this.store(record);
    for (const write of lost)
      write.reject(new PaxosError("KHONSU_STORAGE_FAILED", "Cannot write: the power failed"));
    this.opened++;
  }

  /** Makes the `count`-th write from now on fail, and every later one until the disk is reopened. */
  failWrites(count: number): void {
    this.failAfter = count;
  }

  /** Damages the stored entry of `slot`, so that its checksum does not match. */
  corruptEntry(slot: Slot): void {
    this.records = this.records.flatMap((record) => damaged(record, slot));
  }

  /** Flips a bit in the checkpoint at `slot`. */
  corruptImage(slot: Slot): void {
    const checkpointData = this.checkpoints.get(slot)?.slice();
    if (checkpointData === undefined)
      throw new RangeError(`Cannot corrupt the checkpoint at slot ${slot}: there is none`);
    checkpointData[checkpointData.length - 1]! ^= 1;
    this.checkpoints.set(slot, checkpointData);
  }

  /** Deletes everything. */
  wipe(): void {
    this.records = [];
    this.pending = [];
    this.checkpoints.clear();
    this.staged = [];
    this.opened++;
  }

  /** @internal */
  isCurrent(opening: number): boolean {
    return opening === this.opened && !this.broken;
  }

  /** @internal */
  write(records: readonly DurableRecord[]): Promise<void> {
    if (--this.failAfter <= 0) {
      this.failAfter = Number.POSITIVE_INFINITY;
      this.broken = true;
      return Promise.reject(new PaxosError("KHONSU_STORAGE_FAILED", "Cannot write: the disk failed"));
    }
    const written = new Promise<void>((resolve, reject) => {
      this.pending.push({ records, resolve, reject });
    });
    if (this.autoSync && this.pending.length === 1) void Promise.resolve().then(() => this.sync());
    return written;
  }

  private store(record: DurableRecord): void {
    this.records.push(record);
    if (record.kind === "chunk") {
      if (record.offset === 0) this.staged = [];
      this.staged.push(record.bytes);
    } else if (record.kind === "checkpoint") this.makeCurrent(record.checkpoint);
  }

  /**
   * Makes the checkpoint's data current, whether it was saved or received in chunks. Deletes older
   * checkpoints.
   */
  private makeCurrent({ slot, size }: Checkpoint): void {
    const received = join(this.staged);
    if (!this.checkpoints.has(slot) && received.length === size) this.checkpoints.set(slot, received);
    for (const other of this.checkpoints.keys()) if (other < slot) this.checkpoints.delete(other);
  }

  /** @internal */
  saveImage(slot: Slot, checkpointData: Uint8Array): void {
    this.checkpoints.set(slot, checkpointData.slice());
  }

  /** @internal */
  checkpointData(slot: Slot): Uint8Array | undefined {
    return this.checkpoints.get(slot);
  }

  /** The durable state that a newly opened storage would recover. */
  recover(): Recovered {
    return recover(this.records, (checkpoint) => {
      const checkpointData = this.checkpoints.get(checkpoint.slot);
      if (checkpointData === undefined || crc32c(checkpointData) !== checkpoint.checksum) return undefined;
      return checkpointData.slice(0, checkpoint.prefaceSize);
    });
  }
}

class MemoryAcceptorStorage implements AcceptorStorage {
  private readonly disk: MemoryDisk;
  private readonly opening: number;
  private closed = false;

  constructor(disk: MemoryDisk, opening: number) {
    this.disk = disk;
    this.opening = opening;
  }

  private requireOpen(): void {
    if (!this.closed && this.disk.isCurrent(this.opening)) return;
    throw new PaxosError("KHONSU_STORAGE_FAILED", "Cannot use the storage: it is closed, or a write failed");
  }

  async recover({ omitsCommands = false }: RecoverOptions = {}): Promise<Recovered> {
    this.requireOpen();
    const recovered = this.disk.recover();
    if (!omitsCommands) return recovered;
    const entries = recovered.entries.map((each) => ({
      ...each,
      entry: each.entry && withoutCommand(each.entry, each.slot),
    }));
    return { ...recovered, entries };
  }

  async write(batch: WriteBatch): Promise<void> {
    this.requireOpen();
    await this.disk.write(batch.records);
  }

  async saveImage(slot: Slot, checkpointData: Uint8Array): Promise<void> {
    this.requireOpen();
    this.disk.saveImage(slot, checkpointData);
  }

  async readImage(slot: Slot, offset: number, length: number): Promise<Uint8Array | undefined> {
    this.requireOpen();
    const isCurrent = this.disk.recover().checkpoint?.slot === slot;
    return isCurrent ? this.disk.checkpointData(slot)?.slice(offset, offset + length) : undefined;
  }

  async readEntries(first: Slot, last: Slot): Promise<readonly Entry[]> {
    this.requireOpen();
    const stored = this.disk.recover().entries.filter(({ slot }) => slot >= first && slot <= last);
    const gap = stored.findIndex(({ slot, entry }, i) => slot !== first + i || entry === undefined);
    return stored.slice(0, gap < 0 ? undefined : gap).map(({ entry }) => entry!);
  }

  async close(): Promise<void> {
    this.closed = true;
  }
}

/** Makes the entry for `slot` in `record` unreadable, which splits the record. */
function damaged(record: StoredRecord, slot: Slot): StoredRecord[] {
  if (record.kind !== "accepted" || slot < record.first || slot >= record.first + record.entries.length)
    return [record];
  const { ballot, first, entries } = record;
  const at = slot - first;
  const parts: StoredRecord[] = [];
  if (at > 0) parts.push({ ...record, entries: entries.slice(0, at) });
  parts.push({ kind: "damaged", ballot, first: slot, count: 1 });
  if (at + 1 < entries.length)
    parts.push({ ...record, first: (slot + 1) as Slot, entries: entries.slice(at + 1) });
  return parts;
}

function join(pieces: readonly Uint8Array[]): Uint8Array {
  const joined = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
  let offset = 0;
  for (const piece of pieces) {
    joined.set(piece, offset);
    offset += piece.length;
  }
  return joined;
}
