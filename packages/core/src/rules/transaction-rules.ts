/**
 * The writes of one transaction to tables with rules, in every kind of store (TB-19). The rules are applied
 * by the writer, through ordinary reads and writes. A transaction that writes no such table has no such
 * object.
 */

import type { Data, RecordBatch } from "apache-arrow";
import { type Flow, run, wait } from "../access/flow.ts";
import type { TableAccess } from "../access/table-access.ts";
import type { TableGuards } from "../access/table-guards.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import { isDeclaredAs, type TableStore } from "../access/table-store.ts";
import type { CellRow, Cells } from "../cells/cell.ts";
import type { CellBinding } from "../engine/cell-binding.ts";
import type { Table } from "../engine/table.ts";
import { KhonsuError } from "../errors.ts";
import type { BatchChanges } from "../partitions/write-rows.ts";
import type { RowKey } from "../row-codec/row-key.ts";
import { assertKeyedBy, type TableDefinition } from "../table/definition.ts";
import type { AlterOptions, Define, Wanted } from "../table/table-change.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { WriteOptions } from "../transaction/transaction-context.ts";
import { addBatch, conformGiven, putBatch, replaceBatch } from "./batch-writes.ts";
import { type CascadeCount, CascadeCounts } from "./cascade-counts.ts";
import { cellsOfRows, generatedColumn, withDefaults } from "./defaults.ts";
import { type Obligation, Obligations } from "./references.ts";
import {
  addRow,
  deleteRow,
  deleteRows,
  editRows,
  type RowEdit,
  type RowWrite,
  updateRow,
  upsertRow,
} from "./row-writes.ts";
import { alterRules, defineRules } from "./rule-changes.ts";
import { atomically, policyFor, RuleStore, type SequenceUse, tableIn } from "./rule-store.ts";
import { type Filler, RuledTable } from "./ruled-table.ts";
import { drawFree, skipTaken } from "./sequences/free-values.ts";
import { largestIn, largestStored } from "./sequences/largest-values.ts";
import {
  dropTable,
  raiseRestored,
  renameTable,
  replaceTable,
  restoreTable,
  rewriteTable,
  truncateTables,
  verifyRestored,
} from "./whole-tables.ts";

/**
 * Each method changes nothing if it fails. If it returns a promise, the transaction's later operations have
 * to wait for that. The methods for single rows take a declared table or one of its partitions, and have read
 * their arguments when they return.
 *
 * @internal
 */
export class TransactionRules {
  readonly store: RuleStore;
  /**
   * Whether the transaction runs the migrations of an app. Its row types may then have rules that their
   * tables lack, because these are added and verified once the migrations have repaired the rows (TB-33).
   */
  isMigration = false;
  readonly #obligations: Obligations;
  /** If so, no reference has changed since its obligations were added. */
  #hasOnlyRowWrites = true;

  constructor(stored: TableStore, guards: TableGuards, sequences: SequenceUse) {
    this.store = new RuleStore(stored, guards, sequences);
    this.#obligations = new Obligations(this.store);
  }

  /** Returns the key if one of its columns has a default. */
  insert(
    open: TableAccess,
    binding: CellBinding,
    row: object,
    policy: ConflictPolicy,
  ): MaybePromise<unknown> {
    const { table } = open;
    const write = this.#rowWrite(table, binding, policy, undefined);
    const { fillers, mayOmit, hasKeyDefault } = write.table.defaultsFor(binding.type);
    const cells = binding.cellsOfGiven(row, table.name, mayOmit);
    try {
      const added = addRow(write, cells, fillers, true, this.store.stored.isLocal ? open : undefined);
      if (added instanceof Promise)
        return keyOnceAdded(this.#noting(table.name, added), binding, hasKeyDefault);
      return hasKeyDefault ? binding.givenKeyOf(added) : undefined;
    } catch (error) {
      throw this.store.stored.noteRefusal(table.name, error);
    }
  }

  upsert(table: Table, binding: CellBinding, row: object, policy: ConflictPolicy): MaybePromise<void> {
    const write = this.#rowWrite(table, binding, policy, binding.extraFields);
    const { fillers, mayOmit } = write.table.defaultsFor(binding.type);
    return this.#run(table.name, upsertRow(write, binding.cellsOfGiven(row, table.name, mayOmit), fillers));
  }

  update(
    open: TableAccess,
    binding: CellBinding,
    key: unknown,
    changes: object,
    policy: ConflictPolicy,
  ): MaybePromise<boolean> {
    const { table } = open;
    const write = this.#rowWrite(table, binding, policy, binding.extraFieldsIn(changes));
    const cells = binding.cellsOfChanges(changes, key, table.name);
    const wanted = binding.keyOf(key);
    try {
      const updated = updateRow(write, wanted, cells, open);
      return updated instanceof Promise ? this.#noting(table.name, updated) : updated;
    } catch (error) {
      throw this.store.stored.noteRefusal(table.name, error);
    }
  }

  delete(table: Table, binding: CellBinding, key: RowKey, policy: ConflictPolicy): MaybePromise<void> {
    return this.#run(table.name, deleteRow(this.#rowWrite(table, binding, policy, undefined), key));
  }

  deleteFound(
    table: Table,
    binding: CellBinding,
    rows: readonly CellRow[],
    policy: ConflictPolicy,
  ): MaybePromise<void> {
    return this.#atomically(table.name, deleteRows(this.#rowWrite(table, binding, policy, undefined), rows));
  }

  add(name: string, rows: RecordBatch, policy: ConflictPolicy, isUpsert: boolean): MaybePromise<void> {
    const plain = () => this.store.add(name, rows, policy, isUpsert);
    return this.#write(name, policy, (write) => addBatch(write, rows, isUpsert), plain, rows);
  }

  /** @param rows undefined drops the table */
  put(name: string, rows: RecordBatch | undefined, options: WriteOptions | undefined): MaybePromise<void> {
    if (rows === undefined) return this.#atomically(name, dropTable(this.store, name, options));
    const plain = () => this.store.put(name, rows, options);
    return this.#write(name, this.store.stored.policy, (write) => putBatch(write, rows, options), plain);
  }

  /** Replaces the rows that a statement has read. @param changes have no rows to put if these are many */
  replaceRows(
    name: string,
    before: RecordBatch,
    after: RecordBatch,
    changes: BatchChanges,
  ): MaybePromise<void> {
    return this.#write(
      name,
      this.store.stored.policy,
      (write) => replaceBatch(write, before, after, changes),
      () => {
        throw new KhonsuError(
          "KHONSU_SCHEMA_MISMATCH",
          `Cannot change ${JSON.stringify(name)}: it was dropped`,
        );
      },
      after.numRows > 0 ? after : before,
    );
  }

  /**
   * Like `replaceRows`, for a few rows that are given as cells.
   *
   * @returns false unless the table is still as `expected`
   */
  editRows(name: string, expected: TableMetadata, edits: readonly RowEdit[]): MaybePromise<boolean> {
    return this.#run(name, atomically(this.store, this.#editing(name, expected, edits)));
  }

  *#editing(name: string, expected: TableMetadata, edits: readonly RowEdit[]): Flow<boolean> {
    const [store, obligations] = [this.store, this.#obligations];
    const table = yield* tableIn(store, name);
    if (table === undefined || !isDeclaredAs(table, expected)) return false;
    const policy = policyFor(table, store.stored.policy);
    const from = obligations.size;
    yield* editRows({ store, obligations, table, holder: name, policy, nullFields: undefined }, edits);
    if (obligations.size > from) yield* obligations.verify(from, true);
    return true;
  }

  replaceTable(
    name: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options: WriteOptions | undefined,
    isRestore: boolean,
  ): MaybePromise<void> {
    return this.#atomically(
      name,
      (isRestore ? restoreTable : replaceTable)(this.store, name, rows, definition, options),
    );
  }

  define(name: string, change: Define, wanted: Wanted | undefined): MaybePromise<void> {
    return this.#atomically(name, defineRules(this.store, name, change, wanted));
  }

  alter(name: string, options: AlterOptions): MaybePromise<void> {
    return this.#atomically(name, alterRules(this.store, name, options));
  }

  rewrite(name: string, rows: RecordBatch, key: readonly string[]): MaybePromise<void> {
    return this.#atomically(name, rewriteTable(this.store, name, rows, key));
  }

  /** @param names at least one */
  truncate(names: readonly string[]): MaybePromise<void> {
    return this.#atomically(names[0]!, truncateTables(this.store, names));
  }

  rename(from: string, to: string): MaybePromise<void> {
    const [store, obligations] = [this.store, this.#obligations];
    function* rename(): Flow<void> {
      // Open obligations name their tables.
      yield* obligations.verify(0, false);
      yield* renameTable(store, from, to);
    }
    return this.#atomically(from, rename());
  }

  /** Verifies the references that the writes so far have left open. */
  verify(skipsDeferred: boolean): MaybePromise<void> {
    const obligations = this.#obligations;
    const isVerified = obligations.size === 0 || (this.#hasOnlyRowWrites && obligations.verifyAtOnce());
    return isVerified ? undefined : run(obligations.verify(0, skipsDeferred));
  }

  /** Returns a function that tells what the writes since this call have cascaded to, even if they failed. */
  countCascades(): () => CascadeCount[] {
    const counts = new CascadeCounts();
    this.store.cascades = counts;
    return () => counts.list();
  }

  /** Verifies all open references, and raises the marks of sequences above the explicit values. */
  prepareCommit(): MaybePromise<void> {
    const verifying = this.verify(false);
    const { store } = this;
    if (verifying === undefined) return store.sequences.raiseMarks(store);
    return verifying.then(() => store.sequences.raiseMarks(store));
  }

  verifyRestored(name: string): MaybePromise<void> {
    return this.#atomically(name, verifyRestored(this.store, name));
  }

  /** Raises the sequences of a restored table above its rows. */
  raiseRestored(name: string): MaybePromise<void> {
    return run(raiseRestored(this.store, name));
  }

  /** @param rows those that get the column, or only their number */
  generate(name: string, column: string, rows: RecordBatch | number): MaybePromise<Data> {
    return this.#withDefault(name, column, (table, filler) =>
      generatedColumn(this.store, table, filler, rows),
    );
  }

  nextValues(name: string, column: string, count: number): MaybePromise<number> {
    return this.#withDefault(name, column, (table, filler) =>
      filler.sequence === undefined ? undefined : drawFree(this.store, table, filler, count),
    );
  }

  /** Makes a sequence continue above the values of these rows, and the stored ones that they could meet. */
  skipValues(name: string, column: string, rows: RecordBatch): MaybePromise<void> {
    return this.#withDefault(name, column, (table, filler) => {
      if (filler.sequence === undefined) return undefined;
      const largest = largestIn(rows, filler);
      if (largest !== undefined)
        this.store.sequences.skipTo(this.store, table, filler, largest + 1, undefined);
      return skipTaken(this.store, table, filler, () => cellsOfRows(table, rows), undefined);
    });
  }

  /** The least value of a sequence above those of all rows. Undefined if the table has none with this id. */
  aboveStored(name: string, sequenceId: string): MaybePromise<number | undefined> {
    const { store } = this;
    function* search(): Flow<number | undefined> {
      const table = yield* tableIn(store, name);
      const filler = table?.sequences.find(({ sequence }) => sequence.id === sequenceId);
      if (filler === undefined) return undefined;
      const largest = yield* largestStored(store, table!, filler);
      return largest === undefined ? filler.sequence.start : largest + 1;
    }
    return run(search());
  }

  /** For an upload: the rows as they are written to the table, with their defaults. */
  complete(table: RuledTable, rows: RecordBatch): MaybePromise<RecordBatch> {
    return this.#run(table.name, withDefaults(this.store, table, conformGiven(table, rows)));
  }

  /** For an upload, whose rows were checked as they were sent. */
  oblige(obligations: readonly Obligation[]): void {
    for (const obligation of obligations) this.#obligations.add(obligation);
  }

  #withDefault<T>(
    name: string,
    column: string,
    flowOf: (table: RuledTable, filler: Filler) => Flow<T> | undefined,
  ): MaybePromise<T> {
    const { store } = this;
    function* use(): Flow<T> {
      const table = yield* tableIn(store, name);
      const filler = table?.fillers.find(({ position }) => table.schema.names[position] === column);
      const flow = filler && flowOf(table!, filler);
      if (flow !== undefined) return yield* flow;
      const message = `The column ${JSON.stringify(column)} of ${JSON.stringify(name)} has no such default`;
      throw new KhonsuError("KHONSU_SCHEMA_MISMATCH", message);
    }
    return this.#run(name, use());
  }

  #rowWrite(
    stored: Table,
    { type }: CellBinding,
    policy: ConflictPolicy,
    nullFields: RowWrite["nullFields"],
  ): RowWrite {
    const { store } = this;
    const { name, definition } = stored;
    const table = RuledTable.ofStored(stored);
    assertKeyedBy(definition, table.keyColumn, type.keyColumn, name);
    // A `SpreadTable` guards the partitions that it opens.
    if (name !== table.name || definition!.partitioning === undefined) store.guards.guardRules(name);
    return {
      store,
      obligations: this.#obligations,
      table,
      holder: name,
      policy: policyFor(table, policy),
      nullFields,
    };
  }

  /**
   * @param undeclared makes the write if the table turns out to have no definition
   * @param rows some that the write concerns
   */
  #write(
    name: string,
    policy: ConflictPolicy,
    flowOf: (write: RowWrite) => Flow<void>,
    undeclared: () => MaybePromise<void>,
    rows?: RecordBatch,
  ): MaybePromise<void> {
    const [store, obligations] = [this.store, this.#obligations];
    function* write(): Flow<void> {
      if (rows !== undefined) store.expect(name, rows);
      const table = yield* tableIn(store, name);
      if (table === undefined) yield* wait(undeclared());
      else
        yield* flowOf({
          store,
          obligations,
          table,
          holder: name,
          policy: policyFor(table, policy),
          nullFields: undefined,
        });
    }
    return this.#atomically(name, write());
  }

  #atomically<T>(name: string, flow: Flow<T>): MaybePromise<T> {
    this.#hasOnlyRowWrites = false;
    return this.#run(name, atomically(this.store, flow));
  }

  #run<T>(name: string, flow: Flow<T>): MaybePromise<T> {
    try {
      const result = run(flow);
      return result instanceof Promise ? this.#noting(name, result) : result;
    } catch (error) {
      throw this.store.stored.noteRefusal(name, error);
    }
  }

  #noting<T>(name: string, result: Promise<T>): Promise<T> {
    return result.catch((error: unknown) => Promise.reject(this.store.stored.noteRefusal(name, error)));
  }
}

function keyOnceAdded(added: Promise<Cells>, binding: CellBinding, hasKeyDefault: boolean): Promise<unknown> {
  return added.then((cells) => (hasKeyDefault ? binding.givenKeyOf(cells) : undefined));
}
