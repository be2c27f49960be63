/**
 * A storage whose n-th write fails after some or none of its commits have reached the medium, as on a full or
 * failing disk.
 */
import type { CommitRecord, CommitTimestamp, LoadOptions, Storage, StoredEntry } from "@khonsu/core";

export interface StorageFault {
  /** The number of the write that fails, from 1. */
  readonly write: number;
  /** How many commits of that write reach the medium anyway. Any prefix may. Default: 0. */
  readonly landing?: number;
}

export class FaultyStorage implements Storage {
  readonly #inner: Storage;
  readonly #fault: StorageFault | undefined;
  /** The number of commits in each write so far. */
  readonly groups: number[] = [];

  /** @param fault undefined for a storage that only counts writes */
  constructor(inner: Storage, fault?: StorageFault) {
    this.#inner = inner;
    this.#fault = fault;
  }

  get takesDefinitions(): boolean {
    return this.#inner.takesDefinitions === true;
  }

  get takesRows(): boolean {
    return this.#inner.takesRows === true;
  }

  async write(commits: readonly CommitRecord[]): Promise<void> {
    this.groups.push(commits.length);
    const fault = this.#fault;
    if (fault === undefined || this.groups.length < fault.write) return this.#inner.write(commits);
    if (this.groups.length > fault.write) throw new Error("the store wrote after a write had failed");
    const landing = commits.slice(0, fault.landing ?? 0);
    if (landing.length > 0) await this.#inner.write(landing);
    throw Object.assign(new Error("injected: input/output error"), { code: "EIO" });
  }

  async load(visit: (entry: StoredEntry) => void, options?: LoadOptions): Promise<CommitTimestamp> {
    if (this.#inner.load === undefined) throw new TypeError("the underlying storage does not implement load");
    return this.#inner.load(visit, options);
  }

  async close(): Promise<void> {
    await this.#inner.close?.();
  }
}
