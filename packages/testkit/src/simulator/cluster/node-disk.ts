// The disk of a simulated node. It holds the log of each of its groups, which is an ordered stream of synced
// writes, and the record of the node. All of them share one device, so a slow, stalled or failing device
// affects them all.

import type { RecordStore } from "@khonsu/cluster";
import type { AcceptorStorage } from "@khonsu/paxos";
import { PaxosError } from "@khonsu/paxos";
import { Disk, type DiskBatch, type DiskError } from "../disk.ts";
import type { FaultyDisk } from "../fault-injector.ts";
import { ReplicaStorage } from "../paxos/replica-storage.ts";
import { FRAME_CODEC, type StoredFrame } from "../paxos/stored-frame.ts";
import type { Prng } from "../prng.ts";
import type { Scheduler } from "../scheduler.ts";
import type { NodeProcess } from "./node-machine.ts";

const SAVE_MS = 1;

export interface NodeDiskOptions {
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  /** The mean time that a sync takes above 50 µs, in microseconds. */
  readonly syncMeanUs: number;
  readonly onDurable: (group: number, batch: DiskBatch<StoredFrame>) => void;
}

export class NodeDisk implements FaultyDisk {
  readonly #options: NodeDiskOptions;
  readonly #groups = new Map<number, Disk<StoredFrame>>();
  /** The current state of the device, for groups that are opened later. */
  #slowness = 1;
  #isStalled = false;
  #error: DiskError | undefined;
  #record: string | undefined;
  /** The groups whose logs are refused, as by the storage of a real node whose journal was cut (AL-9). */
  readonly #cut = new Set<number>();
  #made = 0;

  constructor(options: NodeDiskOptions) {
    this.#options = options;
  }

  get groups(): ReadonlyMap<number, Disk<StoredFrame>> {
    return this.#groups;
  }

  /** Opens the log of a group for the replica that `process` runs. */
  open(group: number, process: NodeProcess): AcceptorStorage {
    if (this.#cut.has(group)) throw new PaxosError("KHONSU_STORAGE_CORRUPT", "The journal was cut");
    return openAcceptorStorage(new ReplicaStorage(this.#group(group)), process);
  }

  delete(group: number): void {
    this.#groups.get(group)?.wipe();
    this.#groups.delete(group);
    this.#cut.delete(group);
  }

  /** Cuts the journal that all logs share, while the node is down. */
  cut(): void {
    for (const group of this.#groups.keys()) this.#cut.add(group);
  }

  /** Whether writes fail for lack of space. */
  get isExhausted(): boolean {
    return this.#error === "disk-full";
  }

  /** The record as `process` sees it. A save that has not finished when the process ends is lost. */
  record(process: NodeProcess): RecordStore {
    return {
      load: async () => this.#record,
      save: (text) =>
        new Promise((resolve) => {
          process.schedule(SAVE_MS, () => {
            this.#record = text;
            resolve();
          });
        }),
    };
  }

  /** Simulates a loss of power. */
  crash(): void {
    for (const disk of this.#groups.values()) disk.crash();
  }

  wipe(): void {
    for (const disk of this.#groups.values()) disk.wipe();
    this.#groups.clear();
    this.#cut.clear();
    this.#record = undefined;
  }

  slowDown(factor: number): void {
    this.#slowness = factor;
    for (const disk of this.#groups.values()) disk.slowDown(factor);
  }

  stall(): void {
    this.#isStalled = true;
    for (const disk of this.#groups.values()) disk.stall();
  }

  resume(): void {
    this.#isStalled = false;
    for (const disk of this.#groups.values()) disk.resume();
  }

  failWrites(error: DiskError | undefined): void {
    this.#error = error;
    for (const disk of this.#groups.values()) disk.failWrites(error);
  }

  keys(): string[] {
    return [...this.#groups].flatMap(([group, disk]) => disk.keys().map((key) => `${group}:${key}`));
  }

  rot(key: string): boolean {
    const [disk, own] = this.locate(key);
    return disk?.rot(own) ?? false;
  }

  /**
   * Makes reads of a record return another record of the same log. A record of another group would be
   * detected at once.
   */
  misdirect(key: string, other: string): boolean {
    const [disk, own] = this.locate(key);
    const [otherDisk, otherOwn] = this.locate(other);
    return disk !== undefined && disk === otherDisk && disk.misdirect(own, otherOwn);
  }

  makeUnreadable(key: string): boolean {
    const [disk, own] = this.locate(key);
    return disk?.makeUnreadable(own) ?? false;
  }

  /** The log that contains `key`, and the key's name in that log. */
  locate(key: string): [Disk<StoredFrame> | undefined, string] {
    const [group] = key.split(":", 1) as [string];
    return [this.#groups.get(Number(group)), key.slice(group.length + 1)];
  }

  get counts(): { lost: number; torn: number; failed: number } {
    const sum = { lost: 0, torn: 0, failed: 0 };
    for (const { counts } of this.#groups.values()) {
      sum.lost += counts.lostBatches;
      sum.torn += counts.tornBatches;
      sum.failed += counts.failedSyncs;
    }
    return sum;
  }

  #group(group: number): Disk<StoredFrame> {
    const known = this.#groups.get(group);
    if (known !== undefined) return known;
    const { onDurable, prng, scheduler, syncMeanUs } = this.#options;
    this.#made += 1;
    const disk = new Disk<StoredFrame>(scheduler, prng.split(`${group}/${this.#made}`), {
      codec: FRAME_CODEC,
      syncMinUs: 50,
      syncMeanUs,
      tearsBatches: true,
      onDurable: (batch) => onDurable(group, batch),
    });
    disk.slowDown(this.#slowness);
    if (this.#isStalled) disk.stall();
    disk.failWrites(this.#error);
    this.#groups.set(group, disk);
    return disk;
  }
}

/** The storage behind the interface that drivers use. A process that has ended gets no more responses. */
function openAcceptorStorage(storage: ReplicaStorage, process: NodeProcess): AcceptorStorage {
  /** Begins a write. The promise settles when the process learns how the write ended. */
  const written = (begin: (done: (error?: DiskError) => void) => void): Promise<void> =>
    new Promise((resolve, reject) => {
      if (process.isOver) return;
      begin((error) =>
        process.run(() => {
          if (error === undefined) resolve();
          else reject(new PaxosError("KHONSU_STORAGE_FAILED", `Cannot write: ${error}`));
        }),
      );
    });
  return {
    recover: async () => storage.open(),
    write: ({ write, settled, records }) => written((done) => storage.write(write, settled, records, done)),
    saveImage: (slot, checkpointData) =>
      written((done) => storage.saveImage(slot, checkpointData.slice(), done)),
    readImage: async (slot, offset, length) => {
      const checkpointData = storage.readImage(slot);
      if (checkpointData === "io-error")
        throw new PaxosError("KHONSU_STORAGE_FAILED", `Cannot read the checkpoint at ${slot}`);
      return checkpointData?.slice(offset, offset + length);
    },
    readEntries: async (first, last) => storage.readEntries(first, last),
    close: async () => {},
  };
}
