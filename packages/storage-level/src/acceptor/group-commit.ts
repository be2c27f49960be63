/**
 * Group commit: combines the writes of all groups of a node into synced batches. Writes that arrive while one
 * batch is being written form the next. A batch is submitted at the end of a turn of the event loop. So a
 * group whose write has just become durable can add its next one in time, and shares the sync. Batches are
 * written in call order, each of them atomically, and each ends with the head record (AL-1, AL-3).
 */
import type { LevelDatabase } from "../database.ts";
import { failed, isLackOfSpace } from "../failures.ts";
import { HEAD_KEY } from "../key-codec.ts";
import { encodeHead } from "../record.ts";
import type { Totals } from "../totals.ts";
import type { BatchOperation } from "../write-batch.ts";

/** Adds operations to a batch that is about to be written, and updates the totals for them. */
export type AddOperations = (operations: BatchOperation[]) => void;

/**
 * Adds operations whose totals are already updated. The caller must not await between the update and this
 * call.
 */
export function addAll(made: readonly BatchOperation[]): AddOperations {
  return (operations) => {
    for (const operation of made) operations.push(operation);
  };
}

interface Waiting {
  readonly add: AddOperations;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class GroupCommit {
  readonly #database: LevelDatabase;
  readonly #totals: Totals;
  #waiting: Waiting[] = [];
  /** Resolves once the batch in progress is durable or failed. */
  #landing: Promise<void> | undefined;
  #isScheduled = false;
  #failure: Error | undefined;
  #batches: number;
  #begunAt: number | undefined;

  readonly #onSync: ((milliseconds: number) => void) | undefined;

  /**
   * @param batches the number of batches written so far, across restarts
   * @param onSync called with the duration of each synced write in milliseconds
   */
  constructor(
    database: LevelDatabase,
    totals: Totals,
    batches: number,
    onSync?: ((milliseconds: number) => void) | undefined,
  ) {
    this.#onSync = onSync;
    this.#database = database;
    this.#totals = totals;
    this.#batches = batches;
  }

  /** How long the batch in progress has taken so far; 0 if there is none. */
  get writingMs(): number {
    return this.#begunAt === undefined ? 0 : performance.now() - this.#begunAt;
  }

  get isOutOfSpace(): boolean {
    return isLackOfSpace(this.#failure);
  }

  /**
   * Calls `add` once, when the next batch is made, and resolves when that batch and all earlier ones are
   * durable. If `add` adds nothing, the call only waits for the writes before it.
   */
  write(add: AddOperations): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ add, resolve, reject });
      this.#schedule();
    });
  }

  /** Writes the next batch now, unless one is in progress. */
  start(): void {
    if (this.#landing !== undefined || this.#waiting.length === 0) return;
    const group = this.#waiting;
    this.#waiting = [];
    this.#landing = this.#land(group).then(
      () => {
        this.#landing = undefined;
        for (const one of group) one.resolve();
        this.#schedule();
      },
      (error: unknown) => this.#fail(group, error),
    );
  }

  /** Resolves once no write is pending. */
  async idle(): Promise<void> {
    for (this.start(); this.#landing !== undefined; this.start()) await this.#landing;
  }

  #schedule(): void {
    if (this.#isScheduled || this.#landing !== undefined || this.#waiting.length === 0) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.start();
    });
  }

  async #land(group: readonly Waiting[]): Promise<void> {
    const operations: BatchOperation[] = [];
    for (const one of group) one.add(operations);
    if (operations.length === 0) return;
    const { records, bytes, digest } = this.#totals;
    const head = { timestamp: ++this.#batches, records, bytes, digest };
    operations.push({ type: "put", key: HEAD_KEY, value: encodeHead(HEAD_KEY, head) });
    this.#begunAt = performance.now();
    try {
      await this.#database.batch(operations, { sync: true });
      this.#onSync?.(this.writingMs);
    } finally {
      this.#begunAt = undefined;
    }
  }

  #fail(group: readonly Waiting[], error: unknown): void {
    this.#failure = failed(
      "Cannot write to the acceptor log; it accepts no more writes until it is reopened",
      error,
    );
    this.#landing = undefined;
    const refused = [...group, ...this.#waiting];
    this.#waiting = [];
    for (const one of refused) one.reject(this.#failure);
  }
}
