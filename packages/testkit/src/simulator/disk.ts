// A simulated disk: an ordered stream of writes to named records, as in a log that is synced.
//
// A batch is durable once a sync that began after it has ended. A crash keeps everything durable, a random
// prefix of the later batches, and possibly a torn part of the next one. The disk can also rot, misdirect
// reads, fail, be full, slow or stalled, or lose everything.
//
// Values are opaque. A codec damages them, so the disk works with bytes, text and objects.
//
// Invariants: batches become durable in the order in which they were written, and everything reported as
// synced survives a crash.

import type { Prng } from "./prng.ts";
import type { Scheduler, Timer } from "./scheduler.ts";

export type DiskOperation<V> =
  | { readonly kind: "put"; readonly key: string; readonly value: V }
  | { readonly kind: "delete"; readonly key: string };

export type DiskBatch<V> = readonly DiskOperation<V>[];

/** Damages values for a disk. */
export interface DiskCodec<V> {
  /** The part of a value that remains when a write is cut short. */
  tear(value: V, prng: Prng): V;
  /** The value with some part changed. It never equals the original. */
  rot(value: V, prng: Prng): V;
}

/** Why a write or a read failed. */
export type DiskError = "io-error" | "disk-full";

export type DiskRead<V> =
  | { readonly kind: "value"; readonly value: V }
  | { readonly kind: "missing" }
  | { readonly kind: "io-error" };

export interface DiskOptions<V> {
  readonly codec: DiskCodec<V>;
  /** The shortest duration of a sync, in microseconds. */
  readonly syncMinUs: number;
  /** The mean of the additional, exponentially distributed time, in microseconds. */
  readonly syncMeanUs: number;
  /** Whether a crash may leave part of a batch. False for stores that write a batch atomically. */
  readonly tearsBatches: boolean;
  /** Called with each batch as it becomes durable, in order. */
  readonly onDurable?: (batch: DiskBatch<V>) => void;
}

interface PendingWrite<V> {
  readonly batch: DiskBatch<V>;
  readonly done: (error?: DiskError) => void;
}

/** The disk of one node. It outlives the node's crashes. */
export class Disk<V> {
  readonly counts = {
    syncs: 0,
    failedSyncs: 0,
    lostBatches: 0,
    tornBatches: 0,
    rotted: 0,
    misdirected: 0,
    wipes: 0,
  };
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  readonly #options: DiskOptions<V>;
  readonly #durable = new Map<string, V>();
  readonly #rotten = new Set<string>();
  readonly #misdirections = new Map<string, string>();
  readonly #unreadable = new Set<string>();
  #queue: PendingWrite<V>[] = [];
  #syncing: PendingWrite<V>[] = [];
  #timer: Timer | undefined;
  #slowness = 1;
  #stalled = false;
  #writeError: DiskError | undefined;
  #broken: DiskError | undefined;
  #epoch = 0;

  constructor(scheduler: Scheduler, prng: Prng, options: DiskOptions<V>) {
    this.#scheduler = scheduler;
    this.#prng = prng;
    this.#options = options;
  }

  /**
   * Writes a batch after all earlier ones and syncs. `done` is called once the batch is durable, or with an
   * error. It is never called after a crash. Batches that wait during a sync share the next one (group
   * commit).
   */
  write(batch: DiskBatch<V>, done: (error?: DiskError) => void): void {
    this.#queue.push({ batch, done });
    this.#startSync();
  }

  /** The result of reading `key`, which faults may affect. */
  read(key: string): DiskRead<V> {
    if (this.#unreadable.has(key)) return { kind: "io-error" };
    const value = this.#durable.get(this.#misdirections.get(key) ?? key);
    if (value === undefined || !this.#durable.has(key)) return { kind: "missing" };
    return { kind: "value", value };
  }

  /** The names of the records on the disk, sorted. */
  keys(): string[] {
    return [...this.#durable.keys()].sort();
  }

  /** The durable records without faults. For checks from outside, not for the node. */
  get durable(): ReadonlyMap<string, V> {
    return this.#durable;
  }

  /**
   * The names of damaged records that have not been written again. Reads of them fail or return something
   * wrong.
   */
  get damagedKeys(): ReadonlySet<string> {
    return new Set([...this.#rotten, ...this.#misdirections.keys(), ...this.#unreadable]);
  }

  /** Whether batches wait for a sync. */
  get isBusy(): boolean {
    return this.#syncing.length > 0 || this.#queue.length > 0;
  }

  /**
   * Simulates a loss of power. A random prefix of the unsynced batches survives, and possibly a part of the
   * next one. A failing disk works again afterwards.
   */
  crash(): void {
    const unsynced = [...this.#syncing, ...this.#queue];
    this.#forgetQueue();
    if (this.#broken === undefined) this.#keepSome(unsynced);
    else this.counts.lostBatches += unsynced.length; // nothing after a failed write is kept
    this.#broken = undefined;
  }

  #keepSome(unsynced: readonly PendingWrite<V>[]): void {
    const survivors = unsynced.length === 0 ? 0 : this.#prng.integer(0, unsynced.length);
    for (const { batch } of unsynced.slice(0, survivors)) this.#apply(batch);
    this.counts.lostBatches += unsynced.length - survivors;
    const next = unsynced[survivors];
    if (next !== undefined && this.#options.tearsBatches && this.#prng.chance(0.5)) this.#tear(next.batch);
  }

  /** Deletes everything. */
  wipe(): void {
    this.#forgetQueue();
    this.#broken = undefined;
    this.#durable.clear();
    this.#rotten.clear();
    this.#misdirections.clear();
    this.#unreadable.clear();
    this.counts.wipes += 1;
  }

  /** Makes each later sync take `factor` times as long. */
  slowDown(factor: number): void {
    this.#slowness = factor;
  }

  /** Blocks all syncs until `resume`. */
  stall(): void {
    this.#stalled = true;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Ends a stall. The interrupted sync starts again. */
  resume(): void {
    this.#stalled = false;
    this.#schedule();
  }

  /**
   * Makes every sync fail with `error`, until the fault is cleared with `undefined`. After a failed sync the
   * disk holds an uncertain part of the batches, as after a crash. All later writes fail too until the node
   * restarts, so that no durable record follows a gap.
   */
  failWrites(error: DiskError | undefined): void {
    this.#writeError = error;
  }

  /** Damages one durable record. Returns false if there is none of that name. */
  rot(key: string): boolean {
    const value = this.#durable.get(key);
    if (value === undefined) return false;
    this.#durable.set(key, this.#options.codec.rot(value, this.#prng));
    this.#rotten.add(key);
    this.counts.rotted += 1;
    return true;
  }

  /** Makes reads of `key` return the record `other`, until `key` is written again. */
  misdirect(key: string, other: string): boolean {
    if (key === other || !this.#durable.has(key) || !this.#durable.has(other)) return false;
    this.#misdirections.set(key, other);
    this.counts.misdirected += 1;
    return true;
  }

  /** Makes reads of `key` fail, until it is written again. */
  makeUnreadable(key: string): boolean {
    if (!this.#durable.has(key)) return false;
    this.#unreadable.add(key);
    return true;
  }

  #startSync(): void {
    if (this.#syncing.length > 0 || this.#queue.length === 0) return;
    this.#syncing = this.#queue;
    this.#queue = [];
    this.#schedule();
  }

  #schedule(): void {
    if (this.#stalled || this.#syncing.length === 0) return;
    const { syncMinUs, syncMeanUs } = this.#options;
    const durationUs = (syncMinUs + this.#prng.exponential(syncMeanUs)) * this.#slowness;
    this.#timer?.cancel();
    this.#timer = this.#scheduler.after(durationUs, () => this.#endSync());
  }

  #endSync(): void {
    const synced = this.#syncing;
    const epoch = this.#epoch;
    this.#syncing = [];
    this.#timer = undefined;
    const error = this.#commit(synced);
    this.#startSync();
    for (const { done } of synced) {
      if (this.#epoch !== epoch) return; // the node crashed in the middle of these calls
      done(error);
    }
  }

  #commit(synced: readonly PendingWrite<V>[]): DiskError | undefined {
    if (this.#broken !== undefined) return this.#broken;
    if (this.#writeError === undefined) {
      this.counts.syncs += 1;
      for (const { batch } of synced) this.#apply(batch);
      return undefined;
    }
    this.counts.failedSyncs += 1;
    this.#broken = this.#writeError;
    this.#keepSome(synced);
    return this.#broken;
  }

  #apply(batch: DiskBatch<V>): void {
    for (const operation of batch) this.#applyOne(operation);
    this.#options.onDurable?.(batch);
  }

  #applyOne(operation: DiskOperation<V>): void {
    this.#rotten.delete(operation.key);
    this.#misdirections.delete(operation.key);
    this.#unreadable.delete(operation.key);
    if (operation.kind === "put") this.#durable.set(operation.key, operation.value);
    else this.#durable.delete(operation.key);
  }

  /** Stores a prefix of the batch, and a torn part of the next operation. */
  #tear(batch: DiskBatch<V>): void {
    if (batch.length === 0) return;
    this.counts.tornBatches += 1;
    const whole = this.#prng.integer(0, batch.length - 1);
    this.#apply(batch.slice(0, whole));
    const torn = batch[whole];
    if (torn?.kind !== "put") return;
    this.#applyOne({ ...torn, value: this.#options.codec.tear(torn.value, this.#prng) });
  }

  #forgetQueue(): void {
    this.#epoch += 1;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#syncing = [];
    this.#queue = [];
  }
}
