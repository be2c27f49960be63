/**
 * Keeps writers of rows from starving a transaction that reads their whole table (TX-33). They never conflict
 * with it themselves, so they never request an advisory lock. Once such a reader is refused twice in a row,
 * the leader holds back the row writes of the table until a reader commits, or for a bounded time.
 */
import type { Runtime } from "@khonsu/core";
import type { ShardStatus } from "../shard/state-machine.ts";
import { keysReadWhole } from "../shard/tables/whole-table.ts";
import type { ShardTransaction } from "../shard/transaction.ts";

/** The maximum delay of a write, in milliseconds. Refusals that are further apart count as unrelated. */
const HOLD_MAX_MS = 1000;
/** A hold lasts this long beyond twice the reader's last attempt, in milliseconds. */
const SLACK_MS = 50;

interface ContendedTable {
  attemptedAt: number;
  /** Whether a writer that does not read the table has come since the first refusal. */
  hasRowWriters: boolean;
  /** Undefined until writes are held back. */
  heldSince: number | undefined;
  readonly waiting: (() => void)[];
  cancelExpiry: () => void;
}

/** @internal */
export class ReaderPriority {
  readonly #runtime: Runtime;
  readonly #tables = new Map<string, ContendedTable>();

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** @returns undefined if the transaction may be proposed immediately */
  admit(transaction: ShardTransaction): Promise<void> | undefined {
    if (this.#tables.size === 0) return undefined;
    // A reader of any contended table is never held, so that two readers cannot wait for each other.
    if (keysReadWhole(transaction).some((key) => this.#tables.has(key))) return undefined;
    for (const { key, operation } of transaction.writes) {
      const table = this.#tables.get(key);
      if (table === undefined || (operation.kind !== "rows" && operation.kind !== "merge")) continue;
      table.hasRowWriters = true;
      if (table.heldSince !== undefined) return new Promise((resolve) => table.waiting.push(resolve));
    }
    return undefined;
  }

  /** Records the result of a certification. */
  note(transaction: ShardTransaction, status: ShardStatus): void {
    if (status.kind === "committed" || status.kind === "prepared") {
      if (this.#tables.size === 0) return;
      for (const key of keysReadWhole(transaction)) {
        // Another shard may still refuse a prepared reader, whose next attempt needs the hold here too.
        const isHeld = this.#tables.get(key)?.heldSince !== undefined;
        if (status.kind === "prepared" && isHeld) this.#noteAttempt(key);
        else this.#release(key);
      }
      return;
    }
    const refusal = status.kind === "aborted" && "reason" in status.reason ? status.reason.reason : undefined;
    if (refusal?.kind !== "conflict" || refusal.conflict !== "read-write") return;
    if (keysReadWhole(transaction).includes(refusal.key)) this.#noteAttempt(refusal.key);
  }

  #noteAttempt(key: string): void {
    const now = this.#runtime.now();
    const table = this.#tables.get(key) ?? {
      attemptedAt: now,
      hasRowWriters: false,
      heldSince: undefined,
      waiting: [],
      cancelExpiry: () => {},
    };
    this.#tables.set(key, table);
    let expiryMs = HOLD_MAX_MS;
    if (table.hasRowWriters) {
      table.heldSince ??= now;
      expiryMs = Math.min(2 * (now - table.attemptedAt) + SLACK_MS, table.heldSince + HOLD_MAX_MS - now);
    }
    table.attemptedAt = now;
    table.cancelExpiry();
    table.cancelExpiry = this.#runtime.schedule(Math.max(expiryMs, 0), () => this.#release(key));
  }

  #release(key: string): void {
    const table = this.#tables.get(key);
    if (table === undefined) return;
    this.#tables.delete(key);
    table.cancelExpiry();
    for (const resolve of table.waiting) resolve();
  }
}
