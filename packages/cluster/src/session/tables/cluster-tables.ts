/**
 * The keys of a transaction on a cluster, for the handles of its tables and for its rules. This is the one
 * place that chooses between a replica's own table in this process and one whose rows have to be fetched.
 */
import type { MaybePromise, WantedPartitioning, WriteOptions } from "@khonsu/core";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { andThen } from "@khonsu/core/internal";
import {
  type HandleStore,
  type HeapGuard,
  isSameKeyName,
  layoutOf,
  ownKeyOf,
  PARTITION_PREFIX,
  type PartitionLayout,
  type SomeRowType,
  selectionOf,
  type TableAccess,
  type TableChange,
  type TableDefinition,
  type TableMetadata,
  type TableStore,
  type TransactionRules,
} from "@khonsu/core/tables";
import { type ConflictPolicy, scanPlan } from "@khonsu/core/transactions";
import { ClusterError } from "../../errors.ts";
import { chunksOf } from "../../values/stored-value.ts";
import type { ClusterState } from "../cluster-state.ts";
import { waitingFor } from "../confinement.ts";
import { valueOfTable } from "../partitions/table-values.ts";
import { onlyRowsOf } from "../write-intent.ts";
import { addRows } from "./added-rows.ts";
import { committedTables } from "./list-tables.ts";
import { awaitLocalSnapshot, localTable } from "./local-table.ts";
import { ownMetadata } from "./own-metadata.ts";
import { prepareDefinition } from "./own-tables.ts";
import { ShardTable } from "./shard-table.ts";
import { MissingRead, TableOperation } from "./table-operation.ts";
import { declaredValue, putOf } from "./whole-writes.ts";

/** The result of `useLocally` for a step that needs a table outside this process. */
export const NOT_LOCAL: unique symbol = Symbol("not local");

/** It has no state of its own, so a transaction may have any number of them. */
export class ClusterTables implements TableStore, HandleStore {
  readonly #state: ClusterState;

  constructor(state: ClusterState) {
    this.#state = state;
  }

  get isLocal(): boolean {
    return false;
  }

  get writes(): TableStore["writes"] {
    return this.#state.writes;
  }

  get policy(): ConflictPolicy {
    return this.#state.policy;
  }

  get heap(): HeapGuard {
    return this.#state.host;
  }

  get leaveUntil(): TableStore["leaveUntil"] {
    const onWait = this.#state.confinement?.onWait;
    return onWait && ((pending) => onWait(waitingFor(pending)));
  }

  get rules(): TransactionRules {
    return this.#state.rules;
  }

  /** The scope of a handle was checked at the call. It may have ended since, if that was not awaited. */
  checkUsable(): void {
    this.#state.checkUsable(this.#state.scope);
  }

  checkWritable(): void {
    this.#state.checkWritable(this.#state.scope);
  }

  layoutOf(name: string, wanted?: WantedPartitioning): PartitionLayout | undefined {
    return this.#state.layoutOf(name, wanted);
  }

  partition(layout: PartitionLayout, number: number | undefined): string {
    return this.#state.layouts.partition(layout, number);
  }

  nearby(layout: PartitionLayout): string | undefined {
    return this.#state.layouts.nearby(layout);
  }

  use<T>(step: () => T): MaybePromise<T> {
    const operation = new TableOperation(this.#state);
    const first = operation.attempt(step);
    return first instanceof MissingRead ? operation.finish(step, first) : first;
  }

  /** Like `use`, but it gives the step up before anything is fetched. */
  useLocally<T>(step: () => T): T | typeof NOT_LOCAL {
    const state = this.#state;
    if (!state.hasFinalSnapshot || state.host.shards.readLocally === undefined) return NOT_LOCAL;
    const outer = state.runningOperation;
    state.runningOperation = undefined;
    try {
      return step();
    } catch (error) {
      if (error === NOT_LOCAL) return NOT_LOCAL;
      throw error;
    } finally {
      state.runningOperation = outer;
    }
  }

  /** A blind write to a table without rules fetches nothing, since the commit checks the layout. */
  open(key: string, keyColumn: string, schema: Schema, layout?: PartitionLayout): TableAccess {
    const state = this.#state;
    awaitLocalSnapshot(state, key);
    const local = this.#local(key, keyColumn, layout);
    if (local !== undefined) return local;
    const operation = this.#operationOn(key, layout);
    if (state.mayHaveRules(key) || (layout !== undefined && !state.layouts.isConfirmed(layout)))
      this.declared(key, layout);
    operation.checkLayout(key);
    return new ShardTable(operation, key, keyColumn, schema);
  }

  reopen(key: string, keyColumn: string, schema: Schema, layout?: PartitionLayout): TableAccess {
    const local = this.#local(key, keyColumn, layout);
    return local ?? new ShardTable(this.#operationOn(key, layout), key, keyColumn, schema);
  }

  #local(key: string, keyColumn: string, layout: PartitionLayout | undefined): TableAccess | undefined {
    const local = localTable(this.#state, key);
    if (local === undefined || layout?.fits(local.table.definition) === false) return undefined;
    return isSameKeyName(local.table.keyColumn, keyColumn) ? local : undefined;
  }

  declared(key: string, layout?: PartitionLayout, isForRange = false): TableMetadata | undefined {
    const state = this.#state;
    awaitLocalSnapshot(state, key);
    const local = localTable(state, key)?.metadata;
    if (local !== undefined && layout?.fits(local.definition) !== false) return local;
    const operation = this.#operationOn(key, layout);
    operation.assumed = isForRange && layout !== undefined ? this.#declaredNearby(key, layout) : undefined;
    if (operation.assumed !== undefined) return operation.assumed;
    const metadata = operation.awaited("metadata", () => ownMetadata(state, key));
    operation.checkLayout(key, layout?.fits(metadata?.definition) === false);
    return metadata?.definition === undefined ? undefined : metadata;
  }

  /** All partitions of a table have one definition, so that of the transaction's route spares a request. */
  #declaredNearby(key: string, layout: PartitionLayout): TableMetadata | undefined {
    const state = this.#state;
    const { confinement, tables, writes } = state;
    if (confinement?.partition === undefined || tables.hasSeen(key) || writes.get(key) !== undefined)
      return undefined;
    const nearby = state.layouts.nearby(layout)!;
    const metadata = localTable(state, nearby)?.metadata;
    if (nearby === key || !layout.fits(metadata?.definition)) return undefined;
    tables.noteDefinitionRead(nearby);
    return metadata;
  }

  needsDeclaration(name: string, { hasOnlyKey, keyColumn }: SomeRowType): boolean {
    const { host, tables, writes } = this.#state;
    const write = writes.get(name);
    if (!tables.isKnown(name) && write?.ownsDefinition !== true) {
      // If the table was dropped, its shard refuses rows by a primary key, but not those that follow a batch.
      const followsBatch = write !== undefined && onlyRowsOf(write.intent)?.keyColumn !== keyColumn;
      if (!host.known.declared.has(name) || (followsBatch && !tables.hasSeen(name)))
        this.#operation.awaited("peek", () => tables.peek(name));
      if (host.known.declared.has(name)) return false;
    }
    if (this.declared(name) !== undefined) return false;
    if (!hasOnlyKey) return true;
    // TB-34: a working key serves changes of rows as it is. Declaring it within this transaction would fetch
    // all rows, and conflict with every other writer.
    return ownKeyOf(tables.known(name)) !== keyColumn || write?.ownsDefinition === true;
  }

  declare(change: () => MaybePromise<void>): void {
    const operation = this.#operation;
    // The step has read the table as it was before.
    const changing = andThen(change(), () => operation.forgetReads());
    if (changing instanceof Promise) throw new MissingRead(changing);
  }

  together<I, T>(items: readonly I[], read: (item: I) => T): T[] {
    const operation = this.#operation;
    const results = items.map((item) => operation.attempt(() => read(item)));
    const missing = results.filter((result) => result instanceof MissingRead);
    if (missing.length > 0) throw new MissingRead(Promise.all(missing.map(({ arrival }) => arrival)));
    return results as T[];
  }

  get #operation(): TableOperation {
    const operation = this.#state.runningOperation as TableOperation | undefined;
    if (operation === undefined) throw NOT_LOCAL;
    return operation;
  }

  #operationOn(key: string, layout: PartitionLayout | undefined): TableOperation {
    return layout === undefined ? this.#operation : this.#operation.inPartition(layout, key);
  }

  metadata(key: string): MaybePromise<TableMetadata | undefined> {
    const state = this.#state;
    // A replica in this process has it without a request.
    if (!state.tables.isKnown(key)) localTable(state, key);
    return ownMetadata(state, key);
  }

  async readAll(key: string, isLookup: boolean): Promise<readonly RecordBatch[] | undefined> {
    const value = await valueOfTable(this.#state, key, isLookup);
    return value && chunksOf(value);
  }

  batchesOf(name: string, wanted?: WantedPartitioning): readonly RecordBatch[] | undefined {
    // With a layout the read does not need the shard of the marker.
    this.layoutOf(name, wanted);
    return this.#operation.awaited("all", () => this.readAll(name, false));
  }

  async sizeToConvert(name: string): Promise<{ readonly rows: number; readonly bytes: number }> {
    const layout = this.layoutOf(name);
    const isWhole = layout === undefined || layout.isCopied;
    const selection = isWhole
      ? { key: layout?.keys[0] ?? name }
      : { prefix: `${PARTITION_PREFIX}${name}\u0000` };
    const stored = await committedTables(this.#state, scanPlan(selectionOf(selection)).range, 0);
    const sum = (of: "rows" | "bytes") => stored.reduce((total, each) => total + each[of], 0);
    return { rows: sum("rows"), bytes: sum("bytes") };
  }

  add(key: string, rows: RecordBatch, policy: ConflictPolicy, isUpsert: boolean): void {
    addRows(this.#state, key, rows, isUpsert ? policy.keyColumn : undefined, policy);
  }

  put(key: string, rows: RecordBatch | undefined, options: WriteOptions | undefined): void {
    putOf(this.#state, key, rows, options)();
  }

  replaceTable(
    key: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options: WriteOptions | undefined,
  ): void {
    const state = this.#state;
    const { layouts } = state.host.known;
    if (layoutOf(key, definition) !== undefined && !layouts.has(key))
      layouts.set(key, { layout: undefined, isConfirmed: true });
    this.put(key, undefined, options);
    putOf(state, key, declaredValue(key, rows, definition), options)();
  }

  async changeDefinition(key: string, change: TableChange): Promise<void> {
    (await prepareDefinition(this.#state, key, change))();
  }

  noteRefusal(key: string, error: unknown): unknown {
    return this.#state.tables.noteRefusal(key, error);
  }

  misplaced(layout: PartitionLayout, key: string): unknown {
    return this.#state.layouts.misplaced(layout, key);
  }

  redefined(key: string): ClusterError {
    const message = `Another transaction has changed the definition of ${JSON.stringify(key)}`;
    return new ClusterError("KHONSU_WRITE_CONFLICT", message, { retryable: true });
  }
}
