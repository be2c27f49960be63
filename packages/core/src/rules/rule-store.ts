/**
 * What the rules need from a transaction of one kind of store. No method applies a rule, or waits in a queue.
 */
import type { RecordBatch } from "apache-arrow";
import { type Flow, wait } from "../access/flow.ts";
import type { HeapGuard } from "../access/heap-use.ts";
import type { TableAccess } from "../access/table-access.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import type { Cells } from "../engine/cells/cell.ts";
import type { Savepoints } from "../engine/row-buffer.ts";
import type { TableDefinition } from "../table/definition.ts";
import { FIRST, type IndexQuery, type IndexRange, LAST } from "../table/index-range.ts";
import type { TableChange } from "../table/table-change.ts";
import { type ConflictPolicy, failOnConflict } from "../transaction/conflict-policy.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { WriteOptions } from "../transaction/transaction-context.ts";
import type { UndoableWrites } from "../transaction/transaction-state.ts";
import type { CascadeCounts } from "./cascade-counts.ts";
import { RuledTable, type SequenceFiller } from "./ruled-table.ts";

/** The sequences as one transaction uses them. @internal */
export interface SequenceUse {
  /** The first of `count` consecutive values. */
  draw(store: RuleStore, table: RuledTable, filler: SequenceFiller, count: number): MaybePromise<number>;
  /** No smaller value is drawn. */
  skipTo(filler: SequenceFiller, least: number): void;
  /** Takes note of a value that the transaction writes. */
  note(filler: SequenceFiller, cell: Cells[number]): void;
  /** @param old the row before, whose values are not explicit */
  noteChange(table: RuledTable, now: Cells, old: Cells): void;
  /** @param oldOf as `old` of `noteChange` */
  noteRows(table: RuledTable, rows: RecordBatch, oldOf?: (row: number) => Cells | undefined): void;
  /** Call it once the table has only rows of the transaction, and their values were noted or drawn. */
  noteAllKnown(store: RuleStore, filler: SequenceFiller): void;
  /** If so, no value that is drawn can be taken. */
  areAllKnown(filler: SequenceFiller): boolean;
  /** Call it if the transaction may take values out of the table. */
  noteRemoval(table: RuledTable): void;
  /** Call it if the transaction may change stored rows and keeps their keys. */
  noteOverwrite(table: RuledTable): void;
  /** Call it before the commit, while the committed tables still have the rows that it removes. */
  raiseMarks(store: RuleStore): MaybePromise<void>;
}

/** @internal */
export interface RuleStore {
  /** Whether the tables are in this thread, so that a lookup needs no request. */
  readonly isLocal: boolean;
  readonly writes: UndoableWrites & Savepoints;
  readonly policy: ConflictPolicy;
  readonly heap: HeapGuard | undefined;
  /** Undefined unless the transaction counts them. */
  readonly cascades?: CascadeCounts | undefined;
  readonly sequences: SequenceUse;
  /** A name that no other call in any store returns. */
  uniqueName(): string;
  /** The table for this transaction. It calls `guardRules`. */
  metadata(name: string): MaybePromise<TableMetadata | undefined>;
  /**
   * The commit fails unless the table then has the rules under which the transaction first wrote it (TB-19).
   */
  guardRules(name: string): void;
  /**
   * The commit fails if another one has changed rows in the range since now, at every isolation level
   * (TB-23).
   *
   * @param range undefined for only the columns and the definition
   * @param on the columns of its index, which may show that only one partition has such rows
   */
  guardRange(name: string, range: IndexRange | undefined, on?: readonly string[]): MaybePromise<void>;
  /**
   * Whether a row has these values in a unique index. If so, the commit fails only if none has them then.
   *
   * @param index the number of the index
   */
  hasParent(table: RuledTable, index: number, cells: Cells): MaybePromise<boolean>;
  /**
   * Whether a row is in the range. That is no read of the transaction, and its own new rows may not count.
   *
   * @param isGuarded whether the commit fails if another one has changed the range since now
   */
  hasRowIn(table: RuledTable, index: number, query: IndexQuery, isGuarded: boolean): MaybePromise<boolean>;
  /** Whether the transaction has written all rows of the key, so that it reads them without a conflict. */
  hasReplaced(name: string): boolean;
  /** Whether the transaction is certain to conflict with another commit of the key, having used all of it. */
  dependsOn(name: string): boolean;
  /** Runs a step on the rows. It may run again if a read was missing, so it does all its reads first. */
  use<T>(table: RuledTable, step: (open: TableAccess) => T): MaybePromise<T>;
  /** All rows, in at least one batch. The table must exist. */
  readAll(name: string): MaybePromise<readonly RecordBatch[]>;
  /** The size of the committed rows, if the store limits what a conversion may rewrite. */
  sizeToConvert?(name: string): MaybePromise<{ readonly rows: number; readonly bytes: number }> | undefined;
  add(name: string, rows: RecordBatch, policy: ConflictPolicy, isUpsert: boolean): MaybePromise<void>;
  /** @param rows undefined deletes the key */
  put(name: string, rows: RecordBatch | undefined, options: WriteOptions | undefined): MaybePromise<void>;
  replaceTable(
    name: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options: WriteOptions | undefined,
  ): MaybePromise<void>;
  changeDefinition(name: string, change: TableChange): MaybePromise<void>;
  /** Rejects unless every replica of the table can store rules. */
  requireRules(name: string): MaybePromise<void>;
  /** Records the reads that an error may depend on, and returns the error (RW-21). */
  noteRefusal(name: string, error: unknown): unknown;
}

/** @internal */
export const ALL_ROWS: IndexRange = { index: "", low: FIRST, high: LAST };

/** Undefined unless the table is declared. */
export function* tableIn(store: RuleStore, name: string): Flow<RuledTable | undefined> {
  const found = store.metadata(name);
  const metadata = found instanceof Promise ? yield* wait(found) : found;
  return metadata?.definition && RuledTable.of(name, metadata.schema, metadata.definition);
}

/** All rows, which no other commit may change before this one. */
export function* guardedRows(store: RuleStore, name: string): Flow<readonly RecordBatch[]> {
  yield* wait(store.guardRange(name, ALL_ROWS));
  return yield* wait(store.readAll(name));
}

/** Undoes the writes of a flow that fails (TB-7). */
export function* atomically<T>({ writes }: RuleStore, flow: Flow<T>): Flow<T> {
  const mark = writes.savepoint();
  try {
    return yield* flow;
  } catch (error) {
    writes.rollbackTo(mark);
    throw error;
  } finally {
    writes.release();
  }
}

/** TB-25: any other policy would change a write after it was verified. */
export function policyFor(table: RuledTable, policy: ConflictPolicy): ConflictPolicy {
  return table.isStrict && policy.onConflict !== "fail" ? failOnConflict(policy) : policy;
}
