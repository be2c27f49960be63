/**
 * Runs a step of `TableStore`, which is synchronous, on tables whose rows have to be fetched. A read that is
 * missing ends the attempt, and the step runs again once the result has arrived. Most attempts need no
 * request, because the transaction has read the row before.
 */
import type { MaybePromise } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import { silence } from "@khonsu/core/internal";
import type { PartitionLayout, TableMetadata } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import type { ClusterState } from "../cluster-state.ts";

/** Thrown to end an attempt. It is no `Error`, since a stack trace would cost more than the attempt. */
export class MissingRead {
  /** Resolves when the operation can run again. */
  readonly arrival: Promise<unknown>;

  constructor(arrival: Promise<unknown>) {
    // An operation on several partitions may fail before it waits for all of them.
    this.arrival = silence(arrival);
  }
}

/** A row goes by its key. Other names are a fixed word, or a query. */
type ReadName = KeyValue;

export class TableOperation {
  readonly state: ClusterState;
  /** Set if the rows that were read have other columns than the transaction expected. */
  schema: Schema | undefined = undefined;
  /** Stands for the table's metadata until a response shows that. */
  assumed: TableMetadata | undefined = undefined;
  #results: Map<ReadName, unknown> | undefined = undefined;
  /** Its parts, by the keys of their partitions. Each has its own reads. */
  #parts: Map<string, TableOperation> | undefined = undefined;
  /** Set in such a part. */
  #whole: { readonly operation: TableOperation; readonly layout: PartitionLayout } | undefined = undefined;

  constructor(state: ClusterState) {
    this.state = state;
  }

  /** The keys of the partitions that it has opened as a client. */
  get partitions(): Iterable<string> {
    return this.#parts?.keys() ?? [];
  }

  inPartition(layout: PartitionLayout, key: string): TableOperation {
    this.#parts ??= new Map();
    let part = this.#parts.get(key);
    if (part === undefined) {
      part = new TableOperation(this.state);
      this.#parts.set(key, part);
    }
    part.#whole = { operation: this, layout };
    return part;
  }

  /**
   * PT-4: starts again if the reads have shown a marker, or a partition that is absent or has another layout.
   *
   * @throws MissingRead
   */
  checkLayout(key: string, isMissing = false): void {
    const { state } = this;
    if (this.#whole === undefined) {
      if (state.layoutOf(key) === undefined) return;
      this.forgetReads();
      throw new MissingRead(Promise.resolve());
    }
    const { operation, layout } = this.#whole;
    if (!isMissing && state.layouts.mayFit(layout, key)) return;
    throw new MissingRead(state.layouts.refresh(layout, key).then(() => operation.forgetReads()));
  }

  /**
   * The result of a read.
   *
   * @param name identifies the read in later attempts
   * @throws MissingRead
   */
  awaited<T>(name: ReadName, read: () => MaybePromise<T>): T {
    if (this.#results?.has(name) === true) return this.#results.get(name) as T;
    const result = read();
    if (!(result instanceof Promise)) return result;
    const keep = (value: T) => {
      // The earlier results may have been forgotten while this one was awaited.
      this.#results = (this.#results ?? new Map()).set(name, value);
    };
    throw new MissingRead(result.then(keep));
  }

  /** Called when the operation has changed the table's definition. */
  forgetReads(): void {
    this.#results = this.#parts = this.schema = undefined;
  }

  /** @throws MissingRead */
  restartWith(schema: Schema): never {
    // Under read committed two reads may be of different versions, so both are repeated.
    if (this.schema !== undefined) this.#results = undefined;
    this.schema = schema;
    throw new MissingRead(Promise.resolve());
  }

  attempt<T>(run: () => T): T | MissingRead {
    const { state } = this;
    const outer = state.runningOperation;
    state.runningOperation = this;
    try {
      return run();
    } catch (error) {
      if (error instanceof MissingRead) return error;
      throw error;
    } finally {
      state.runningOperation = outer;
    }
  }

  /** Repeats `run` until it has a result. @param first the outcome of an attempt that was already made */
  async finish<T>(run: () => T, first?: MissingRead): Promise<T> {
    for (let result = first ?? this.attempt(run); ; result = this.attempt(run)) {
      if (!(result instanceof MissingRead)) return result;
      await result.arrival;
    }
  }
}
