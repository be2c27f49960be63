/** A member's number, its status, and requests for checkpoints. */
import { ThreadsError } from "../errors.ts";
import { type HeldLock, isAlive, lockMember } from "./member-locks.ts";
import { Control, Field, OPENER, type SharedMemory, Status } from "./shared-memory.ts";

export class Membership {
  readonly store: string;
  readonly memory: SharedMemory;
  readonly member: number;
  readonly #record: Int32Array;
  readonly #lock: HeldLock;

  private constructor(store: string, memory: SharedMemory, member: number, lock: HeldLock) {
    this.store = store;
    this.memory = memory;
    this.member = member;
    this.#record = memory.records[member]!;
    this.#lock = lock;
    this.#clear();
  }

  static async open(store: string, memory: SharedMemory): Promise<Membership> {
    return new Membership(store, memory, OPENER, (await lockMember(store, OPENER))!);
  }

  /** Takes the first number that no live member has. */
  static async join(store: string, memory: SharedMemory): Promise<Membership> {
    const { maxThreads } = memory.layout;
    for (let member = OPENER + 1; member < maxThreads; member++) {
      const lock = await lockMember(store, member);
      if (lock !== undefined) return new Membership(store, memory, member, lock);
    }
    const message = `Cannot join the store: it has ${maxThreads} members. Close one, or raise maxThreads`;
    throw new ThreadsError("KHONSU_TOO_MANY_THREADS", message, { retryable: true });
  }

  /** A plain read is enough, since an eviction may also follow it at any time. */
  get isActive(): boolean {
    return this.#record[Field.status] === Status.active;
  }

  /** After this call, writers send the member the data that it needs for `position` and later. */
  activate(member: number, position: number): void {
    const record = this.memory.records[member]!;
    Atomics.store(record, Field.position, position);
    Atomics.store(record, Field.backlog, 0);
    Atomics.store(record, Field.status, Status.active);
  }

  requestCheckpoint(): void {
    Atomics.store(this.#record, Field.hasReplica, 0);
    Atomics.store(this.#record, Field.wantsCheckpoint, 1);
    this.memory.callAttention();
  }

  noteReplica(): void {
    Atomics.store(this.#record, Field.wantsCheckpoint, 0);
    Atomics.store(this.#record, Field.hasReplica, 1);
  }

  /** The members that request a checkpoint. No other member will answer these requests. */
  takeRequests(): number[] {
    Atomics.store(this.memory.control, Control.attention, 0);
    return this.#others((record) => Atomics.exchange(record, Field.wantsCheckpoint, 0) === 1);
  }

  /** Whether another live member has a replica, or may have one. */
  async isReplicaElsewhere(): Promise<boolean> {
    const holders = this.#others((record) => Atomics.load(record, Field.hasReplica) === 1);
    return (await this.#living(holders)).length > 0;
  }

  livingEvicted(): Promise<number[]> {
    return this.#living(this.#others((record) => Atomics.load(record, Field.status) === Status.evicted));
  }

  isOpenerAlive(): Promise<boolean> {
    return isAlive(this.store, OPENER);
  }

  leave(): Promise<void> {
    this.#clear();
    return this.#lock.release();
  }

  #clear(): void {
    for (const field of [Field.status, Field.wantsCheckpoint, Field.hasReplica]) {
      Atomics.store(this.#record, field, 0);
    }
  }

  #others(matches: (record: Int32Array) => boolean): number[] {
    return this.memory.records.flatMap((record, member) =>
      member !== this.member && matches(record) ? [member] : [],
    );
  }

  async #living(members: readonly number[]): Promise<number[]> {
    const areAlive = await Promise.all(members.map((member) => isAlive(this.store, member)));
    return members.filter((_, i) => areAlive[i]);
  }
}
