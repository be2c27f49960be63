/**
 * Workloads on records, which are plain objects by key. The same transactions run over Arrow batches in
 * Khonsu, over a table of SQLite, and over objects in lmdb.
 */
import type { TransactionContext, TransactOptions } from "@khonsu/core";
import type { Prng } from "@khonsu/testkit/simulator";
import type { RecordBatch } from "apache-arrow";
import type { Column, RecordOf, RecordType } from "./record-type.ts";

export type Columns = Record<string, Column>;
type MaybePromise<T> = T | Promise<T>;

export interface Records<S extends Columns> {
  get(key: string): MaybePromise<RecordOf<S> | undefined>;
  put(key: string, record: RecordOf<S>): void;
  /** Puts a record under a key that does not exist yet. */
  add(key: string, record: RecordOf<S>): void;
  /** At most `limit` records from the key `from` on, in key order. */
  scan(from: string, limit: number): Iterable<RecordOf<S>> | AsyncIterable<RecordOf<S>>;
}

export interface RecordStore<S extends Columns> {
  transact<R>(body: (records: Records<S>) => Promise<R>, options?: TransactOptions): Promise<R>;
}

/** One transaction with its drawn parameters. */
export type RecordUnit<S extends Columns> = (store: RecordStore<S>) => Promise<void>;

export interface RecordWorkload<S extends Columns> {
  readonly name: string;
  readonly type: RecordType<S>;
  load(store: RecordStore<S>): Promise<void>;
  next(random: Prng): RecordUnit<S>;
  /**
   * Compares the store with the results that the callers got. Nothing else may run at the same time.
   * @throws Error if the two contradict each other
   */
  check(store: RecordStore<S>): Promise<void>;
}

/** An embedded store, or a session of a cluster. */
export interface TransactionStore {
  transact<R>(body: (tx: TransactionContext) => Promise<R>, options?: TransactOptions): Promise<R>;
}

/** Keeps each record as an Arrow batch of one row. */
export function batchStore<S extends Columns>(type: RecordType<S>, store: TransactionStore): RecordStore<S> {
  return { transact: (body, options) => store.transact((tx) => body(new BatchRecords(type, tx)), options) };
}

class BatchRecords<S extends Columns> implements Records<S> {
  readonly #type: RecordType<S>;
  readonly #tx: TransactionContext;

  constructor(type: RecordType<S>, tx: TransactionContext) {
    this.#type = type;
    this.#tx = tx;
  }

  /** Returns the record itself, without a promise, if the store has it at once. */
  get(key: string): MaybePromise<RecordOf<S> | undefined> {
    const found = this.#tx.read(key);
    return found instanceof Promise ? found.then((batch) => this.#row(batch)) : this.#row(found);
  }

  #row(batch: RecordBatch | undefined): RecordOf<S> | undefined {
    return batch === undefined ? undefined : this.#type.row(batch);
  }

  put(key: string, record: RecordOf<S>): void {
    this.#tx.write(key, this.#type.batch(record));
  }

  add(key: string, record: RecordOf<S>): void {
    // The cluster need not be asked for the value that this write replaces.
    this.#tx.write(key, this.#type.batch(record), { ifAbsent: true });
  }

  async *scan(from: string, limit: number): AsyncIterable<RecordOf<S>> {
    for await (const [, batch] of this.#tx.scan({ from, limit })) yield this.#type.row(batch);
  }
}
