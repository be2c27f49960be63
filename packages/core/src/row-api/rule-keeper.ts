/**
 * How the handles of a transaction reach the folder `rules/`, to which they pass writes of tables with rules.
 */
import type { Data, Field, RecordBatch } from "apache-arrow";
import type { TableAccess } from "../access/table-access.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import type { CellBinding } from "../engine/cell-binding.ts";
import type { CellRow } from "../engine/cells/cell.ts";
import { sqlDefaultPositions } from "../engine/sql-defaults.ts";
import type { Table } from "../engine/table.ts";
import { isGuarded, type TableDefinition } from "../table/definition.ts";
import type { AlterOptions, Define, Wanted } from "../table/table-change.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { WriteOptions } from "../transaction/transaction-context.ts";

/** @internal */
export interface BatchChanges {
  readonly deleted: readonly KeyValue[];
  readonly puts: RecordBatch;
  /** Whether the rows may lack columns, which then keep their values. */
  readonly isPartial: boolean;
  readonly isInsert: (key: KeyValue | null) => boolean;
}

/** The rows of one table that cascades have reached. @internal */
export interface CascadeCount {
  readonly table: string;
  readonly deleted: number;
  readonly setToNull: number;
}

/**
 * Each method changes nothing if it fails. If it returns a promise, the transaction's later operations have
 * to wait for that. The methods for single rows take a declared table, and have read their arguments when
 * they return.
 *
 * @internal
 */
export interface RuleKeeper {
  /** Returns the key if one of its columns has a default. */
  insert(open: TableAccess, binding: CellBinding, row: object, policy: ConflictPolicy): MaybePromise<unknown>;
  upsert(table: Table, binding: CellBinding, row: object, policy: ConflictPolicy): MaybePromise<void>;
  update(
    open: TableAccess,
    binding: CellBinding,
    key: unknown,
    changes: object,
    policy: ConflictPolicy,
  ): MaybePromise<boolean>;
  delete(table: Table, binding: CellBinding, key: KeyValue, policy: ConflictPolicy): MaybePromise<void>;
  deleteFound(
    table: Table,
    binding: CellBinding,
    rows: readonly CellRow[],
    policy: ConflictPolicy,
  ): MaybePromise<void>;
  add(name: string, rows: RecordBatch, policy: ConflictPolicy, isUpsert: boolean): MaybePromise<void>;
  /** @param rows undefined drops the table */
  put(name: string, rows: RecordBatch | undefined, options: WriteOptions | undefined): MaybePromise<void>;
  /** As `BatchTable.replace`. @param changes have no rows to put if these are many */
  replaceRows(
    name: string,
    before: RecordBatch,
    after: RecordBatch,
    changes: BatchChanges,
  ): MaybePromise<void>;
  replaceTable(
    name: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options: WriteOptions | undefined,
    isRestore: boolean,
  ): MaybePromise<void>;
  define(name: string, change: Define, wanted: Wanted | undefined): MaybePromise<void>;
  /** The commit fails unless the key then has the rules and the partitioning that it has now. */
  guard(key: string): void;
  alter(name: string, options: AlterOptions): MaybePromise<void>;
  rewrite(name: string, rows: RecordBatch, key: readonly string[]): MaybePromise<void>;
  /** @param names at least one */
  truncate(names: readonly string[]): MaybePromise<void>;
  rename(from: string, to: string): MaybePromise<void>;
  /** Verifies the references that the writes so far have left open. */
  verify(skipsDeferred: boolean): MaybePromise<void>;
  /** Returns a function that tells what the writes since this call have cascaded to, even if they failed. */
  countCascades(): () => CascadeCount[];
  /** Verifies all open references, and raises the marks of sequences above the explicit values. */
  prepareCommit(): MaybePromise<void>;
  verifyRestored(name: string): MaybePromise<void>;
  /** Raises the sequences of a restored table above its rows. */
  raiseRestored(name: string): MaybePromise<void>;
  /** @param rows those that get the column, or only their number */
  generate(name: string, column: string, rows: RecordBatch | number): MaybePromise<Data>;
  nextValues(name: string, column: string, count: number): MaybePromise<number>;
  /** Makes a sequence continue above the values of these rows, and the stored ones that they could meet. */
  skipValues(name: string, column: string, rows: RecordBatch): MaybePromise<void>;
  /** The least value of a sequence above those of all rows. Undefined if the table has none with this id. */
  aboveStored(name: string, sequenceId: string): MaybePromise<number | undefined>;
}

/**
 * Whether a write has to pass the rules. That includes a write of a partitioned table, and rows which omit a
 * required column with a default of SQL, which a shard below feature version 9 would refuse.
 *
 * @internal
 */
export function needsRules(table: Omit<TableMetadata, "keyColumn"> | undefined, rows?: RecordBatch): boolean {
  if (table?.definition === undefined) return false;
  const { definition, schema } = table;
  if (isGuarded(definition)) return true;
  const isOmitted = (field: Field) =>
    isRequired(field, definition) && !rows!.schema.names.includes(field.name);
  return rows !== undefined && sqlDefaultPositions(schema).some((at) => isOmitted(schema.fields[at]!));
}

export function isRequired({ name, nullable }: Field, { key }: TableDefinition): boolean {
  return !nullable || key.includes(name);
}
