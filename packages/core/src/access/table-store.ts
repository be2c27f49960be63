/**
 * The one interface through which a kind of store gives a transaction its keys. The embedded store and the
 * client of a cluster implement it, and partitions, rules and the handles of tables are built on it. It takes
 * keys as they are stored, applies no rule, and waits in no queue.
 *
 * Rows are read and written in _steps_, which are synchronous. If a client lacks something that a step reads,
 * it fetches that and runs the step again. A step therefore does all its reads before its first write.
 */
import type { RecordBatch, Schema } from "apache-arrow";
import { doRowsFit } from "../arrow/schema.ts";
import type { Savepoints } from "../engine/row-buffer.ts";
import { tableOfKey } from "../partition-key.ts";
import type { WantedPartitioning } from "../schema/partitioning.ts";
import { encodeDefinition, type TableDefinition } from "../table/definition.ts";
import { layoutOf, type PartitionLayout } from "../table/partition-layout.ts";
import type { TableChange } from "../table/table-change.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { WriteOptions } from "../transaction/transaction-context.ts";
import type { UndoableWrites } from "../transaction/transaction-state.ts";
import type { HeapGuard } from "./heap-use.ts";
import type { TableAccess } from "./table-access.ts";
import type { TableMetadata } from "./table-metadata.ts";

/** @internal */
export interface TableStore {
  /** Whether all tables are in this thread, so that no method returns a promise. */
  readonly isLocal: boolean;
  readonly writes: UndoableWrites & Savepoints;
  readonly policy: ConflictPolicy;
  /** Undefined in an embedded store. */
  readonly heap: HeapGuard | undefined;
  /** Defined while a call of an app runs that has to leave its batch instead of waiting for this (TX-72). */
  readonly leaveUntil?: ((pending: Promise<unknown>) => never) | undefined;

  /**
   * Undefined unless the table is partitioned. A client may have an outdated layout (PT-4).
   *
   * @param wanted by a row type, which a client follows until it has seen the table
   */
  layoutOf(name: string, wanted?: WantedPartitioning): PartitionLayout | undefined;
  /**
   * The key of a partition that the transaction is about to use.
   *
   * @param number undefined for any one, and if possible that of `nearby`
   */
  partition(layout: PartitionLayout, number: number | undefined): string;
  /** A partition in a shard that the transaction uses. Undefined if it uses none, or there are no shards. */
  nearby(layout: PartitionLayout): string | undefined;

  /** Runs a step. The following five methods may be called only within one. */
  use<T>(step: () => T): MaybePromise<T>;
  /**
   * Opens a key. A client first makes sure of the layout, and of the rules that the key may have.
   *
   * @param schema the columns of the table if the key is absent
   * @param layout that of the table if the key is one of its partitions
   */
  open(key: string, keyColumn: string, schema: Schema, layout?: PartitionLayout): TableAccess;
  /** Like `open`, for a key whose metadata the caller has checked. It never ends the step. */
  reopen(key: string, keyColumn: string, schema: Schema, layout?: PartitionLayout): TableAccess;
  /**
   * Undefined unless the key is declared. @param layout as for `open`
   *
   * @param isForRange whether a read of a range of the key follows, which shows the definition too
   */
  declared(key: string, layout?: PartitionLayout, isForRange?: boolean): TableMetadata | undefined;
  /** Changes the definition of a table that the step has found undeclared. The step reads it again. */
  declare(change: () => MaybePromise<void>): void;
  /** The result of `read` for each item. A client sends the requests of all of them at once. */
  together<I, T>(items: readonly I[], read: (item: I) => T): T[];

  /** The columns and the definition of a key. A caller that relies on them has to guard the key. */
  metadata(key: string): MaybePromise<TableMetadata | undefined>;
  /**
   * All rows in at least one batch, or undefined if the key is absent. The name of a partitioned table gives
   * the rows of its partitions, since a client may have to correct its layout while it reads them.
   *
   * @param isLookup as for `TableAccess.find`
   */
  readAll(key: string, isLookup: boolean): MaybePromise<readonly RecordBatch[] | undefined>;
  /** The size of a table's committed rows, if the store limits what a conversion may rewrite. */
  sizeToConvert?(name: string): Promise<{ readonly rows: number; readonly bytes: number }>;

  add(key: string, rows: RecordBatch, policy: ConflictPolicy, isUpsert: boolean): void;
  /** @param rows undefined deletes the key */
  put(key: string, rows: RecordBatch | undefined, options: WriteOptions | undefined): void;
  /** Replaces the rows and the definition. */
  replaceTable(
    key: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options: WriteOptions | undefined,
  ): MaybePromise<void>;
  changeDefinition(key: string, change: TableChange): MaybePromise<void>;

  /** Records the reads that an error may depend on, and returns the error (RW-21). */
  noteRefusal(key: string, error: unknown): unknown;
  /** The error for a partition that does not have the layout which the transaction has found. */
  misplaced(layout: PartitionLayout, key: string): unknown;
  /** The conflict with a commit that has changed a definition since the transaction saw it. */
  redefined(key: string): unknown;
}

/** What decides the positions of a table's cells, and the numbers of its indexes. @internal */
export interface DeclaredTable {
  readonly schema: Schema;
  readonly definition: TableDefinition;
  readonly keyColumn: string;
}

/**
 * Opens a key within a step, for a caller that has made cells for the table.
 *
 * @throws the conflict of `redefined` if the key has another definition by now. Under read committed, any
 *   read may bring one.
 * @internal
 */
export function openDeclared(store: TableStore, key: string, table: DeclaredTable): TableAccess {
  const { definition, keyColumn, schema } = table;
  // PT-4: a partition that a conversion has removed or refilled must not read as empty.
  const layout = definition.partitioning && layoutOf(tableOfKey(key), definition);
  const open = store.reopen(key, keyColumn, schema, layout);
  if (!isDeclaredAs(open.table, table)) throw store.redefined(key);
  return open;
}

/** Whether cells and the numbers of indexes mean the same in both. */
export function isDeclaredAs(
  found: Omit<TableMetadata, "keyColumn">,
  { definition, schema }: Omit<TableMetadata, "keyColumn">,
): boolean {
  return haveSameText(found.definition, definition) && doRowsFit(schema, found.schema);
}

export function haveSameText(a: TableDefinition | undefined, b: TableDefinition | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && encodeDefinition(a) === encodeDefinition(b));
}
