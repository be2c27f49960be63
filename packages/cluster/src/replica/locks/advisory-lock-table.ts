/**
 * The keys on which the transactions of one client or node hold or await an advisory lock. A transaction
 * without a lock that is about to commit such a key would conflict with the waiting ones, so it requests a
 * lock first.
 */
import type { Footprint } from "../../ports/advisory-lock-request.ts";

/** @internal */
export class AdvisoryLockTable {
  /** How many transactions write the key. */
  readonly #written = new Map<string, number>();
  /** How many transactions read the key. */
  readonly #read = new Map<string, number>();

  add({ written, read }: Footprint): void {
    for (const key of written) count(this.#written, key, 1);
    for (const key of read) count(this.#read, key, 1);
  }

  remove({ written, read }: Footprint): void {
    for (const key of written) count(this.#written, key, -1);
    for (const key of read) count(this.#read, key, -1);
  }

  get isEmpty(): boolean {
    return this.#written.size === 0 && this.#read.size === 0;
  }

  /** How many transactions hold or await a lock on the key. */
  wanted(key: string): number {
    if (this.isEmpty) return 0;
    return (this.#written.get(key) ?? 0) + (this.#read.get(key) ?? 0);
  }

  /** Whether a commit of these keys would conflict with a transaction in the table. */
  meets({ written, read }: Footprint): boolean {
    const isClaimed = (key: string) => this.#written.has(key);
    return read.some(isClaimed) || written.some((key) => isClaimed(key) || this.#read.has(key));
  }
}

function count(keys: Map<string, number>, key: string, by: number): void {
  const left = (keys.get(key) ?? 0) + by;
  if (left === 0) keys.delete(key);
  else keys.set(key, left);
}
