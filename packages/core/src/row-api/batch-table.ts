/**
 * Rows of a table as batches with their exact bits, for SQL. Reads and writes conflict by row, as those of
 * `tx.table` do, and the same code runs in every kind of store.
 */
import type { Data, RecordBatch, Schema } from "apache-arrow";
import { HEAP_BYTES } from "../access/heap-use.ts";
import { LOOKUPS_MAX } from "../access/table-access.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import type { TableStore } from "../access/table-store.ts";
import { toRecordBatch } from "../arrow/batch-input.ts";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { concatWidening } from "../arrow/concat.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import { keysIn } from "../engine/batch-keys.ts";
import { noteUniqueKeys, ROW_WRITES_MAX } from "../engine/batch-rows.ts";
import type { TableVersion } from "../engine/seen-versions.ts";
import { batchOfFound } from "../engine/table-reader.ts";
import { findInPartitions } from "../partitions/find-rows.ts";
import { SpreadTable } from "../partitions/spread-table.ts";
import { writeRows } from "../partitions/write-rows.ts";
import { columnsOfKey, keyNameOf } from "../row-codec/composite-key.ts";
import { decodeCursor, encodeCursor } from "../table/cursor.ts";
import {
  constraintViolated,
  entryColumns,
  type IndexDefinition,
  isGuarded,
  PRIMARY_KEY,
} from "../table/definition.ts";
import { FIRST, firstWith, type IndexQuery, LAST } from "../table/index-range.ts";
import { describeKey, keyColumnIndex } from "../table/key-column.ts";
import type { PartitionLayout } from "../table/partition-layout.ts";
import { type SortValue, sortValueAt } from "../table/sort-value.ts";
import type { Steps } from "../table/steps.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { Overwritten } from "../transaction/write-watch.ts";
import type { BatchAccess, WritingTransaction } from "./batch-access.ts";
import { CellTable } from "./cell-table.ts";
import { rowPolicy } from "./keyed-table.ts";

/** @internal */
export interface BatchPageOptions extends Pick<IndexQuery, "isReverse" | "limit"> {
  readonly from: RecordBatch | undefined;
  readonly after: string | undefined;
}

/** How the caller of `BatchTable.replace` runs its work. @internal */
export interface ReplaceControl {
  /** Gets the write once the rows are checked, and decides when to make it and whether to pause in it. */
  apply(overwritten: Overwritten, write: () => Steps<MaybePromise<void>>): MaybePromise<void>;
  /** Runs steps that write nothing. */
  run<T>(steps: Steps<T>): MaybePromise<T>;
}

/** Comparing or deleting this many keys takes a few milliseconds. */
const STEP_ROWS = 8192;

/** The primary key as an index. @internal */
export function keyIndexOf(keyColumn: string): IndexDefinition {
  return { name: "", on: columnsOfKey(keyColumn), unique: true };
}

/** @internal */
export class BatchTable {
  readonly #tx: WritingTransaction;
  readonly #name: string;
  readonly #store: TableStore;
  readonly #access: BatchAccess;

  constructor(tx: WritingTransaction, name: string, store: TableStore, access: BatchAccess) {
    this.#tx = tx;
    this.#name = name;
    this.#store = store;
    this.#access = access;
  }

  get heap(): TableStore["heap"] {
    return this.#store.heap;
  }

  /** Whether the table is in this thread, so that no shard has to be chosen. */
  get isLocal(): boolean {
    return this.#store.isLocal;
  }

  /** The store's `keyColumn`. */
  get defaultKey(): string | undefined {
    return this.#store.policy.keyColumn;
  }

  /** Whether the transaction has written the table. */
  get isWritten(): boolean {
    return this.#access.isWritten();
  }

  /** As far as the transaction knows. A client may have an outdated one, or none yet (PT-4). */
  get layout(): PartitionLayout | undefined {
    return this.#store.layoutOf(this.#name);
  }

  /**
   * The key of a partition that the transaction is about to use. A client asks that partition for `metadata`.
   *
   * @param number undefined for the nearest copy of a copied table
   */
  partition(layout: PartitionLayout, number: number | undefined): string {
    return this.#store.partition(layout, number);
  }

  /** It does not count as a read of the rows. */
  metadata(): MaybePromise<TableMetadata | undefined> {
    return this.#access.metadata();
  }

  /** A handle for single rows. @param metadata the result of `metadata`, if that has a key */
  cells(metadata: TableMetadata): CellTable {
    return new CellTable(this.#tx, this.#name, this.#store, this.#access, metadata);
  }

  /** Makes the result of `metadata` count as a read, unless the transaction has ended (RW-21). */
  noteHeadRead(): void {
    this.#access.noteMetadataRead();
  }

  /**
   * Counts as a read of the whole table, but fetches only the rows that have changed since an earlier call.
   *
   * @param since the version that the earlier call returned
   * @returns undefined if the table is absent, or if the caller has to read its rows
   */
  async changesSince(since: number | undefined): Promise<TableVersion | undefined> {
    return this.#access.changesSince(since, (keyColumn, keys) => this.#find(keyColumn, keys, true));
  }

  /**
   * Checks the transaction's new key or unique index against all rows, which the commit would do otherwise.
   *
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`
   */
  verify(): MaybePromise<void> {
    return this.#access.verify();
  }

  /** The first of `count` consecutive values from the sequence of a column. */
  async nextValues(column: string, count: number): Promise<number> {
    return this.#tx.withRules((rules) => rules.nextValues(this.#name, column, count));
  }

  /** Makes the sequence of a column continue above the values of these rows, and of those that they meet. */
  async skipValues(column: string, rows: RecordBatch): Promise<void> {
    return this.#tx.withRules((rules) => rules.skipValues(this.#name, column, toRecordBatch(rows)));
  }

  /** A column with the defaults of new rows. @param rows their other columns, or only their number */
  async generate(column: string, rows: RecordBatch | number): Promise<Data> {
    const own = typeof rows === "number" ? rows : toRecordBatch(rows);
    return this.#tx.withRules((rules) => rules.generate(this.#name, column, own));
  }

  /**
   * Replaces the columns, the rows and the primary key, and keeps the rest of the definition. Nothing
   * cascades, and all rules are verified.
   */
  rewrite(rows: RecordBatch, key: readonly string[]): MaybePromise<void> {
    return this.#tx.withRules((rules) => rules.rewrite(this.#name, toRecordBatch(rows), key));
  }

  /**
   * Removes all rows of the table and of some others. Nothing cascades.
   *
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` if a further table has a reference to one of them
   */
  truncate(others: readonly string[]): MaybePromise<void> {
    return this.#tx.withRules((rules) => rules.truncate([this.#name, ...others]));
  }

  /** Moves the table to an absent key, and updates the rules that name it. */
  rename(to: string): MaybePromise<void> {
    return this.#tx.withRules((rules) => rules.rename(this.#name, to));
  }

  /** The rows that equal a row of `values` in the columns of a unique index. The table must have a key. */
  matching(metadata: TableMetadata, index: IndexDefinition, given: RecordBatch): Promise<RecordBatch> {
    const values = toRecordBatch(given);
    this.heap?.checkHeap(values.numRows * HEAP_BYTES.comparedKey);
    const keys = keysIn(values, keyNameOf(index.on), this.#name);
    const wanted = new Map<KeyValue, number>();
    for (const [row, key] of keys.entries()) if (key !== null) wanted.set(key, row);
    return this.#lookUp(metadata, index, values, wanted, false);
  }

  /**
   * A page of a table that has a key, in the order of an index.
   *
   * @param from one row with the first columns of the index, at which the rows begin in their direction
   * @param after the cursor of the previous page, which replaces `from`
   * @throws KhonsuError `KHONSU_INVALID_RANGE` for the cursor of another index
   */
  async page(
    { keyColumn }: TableMetadata,
    index: IndexDefinition,
    { after, from, isReverse, limit }: BatchPageOptions,
  ): Promise<{ readonly rows: RecordBatch; readonly cursor: string | undefined }> {
    const on = entryColumns(columnsOfKey(keyColumn!), index.on);
    const start =
      after === undefined
        ? { values: from === undefined ? [] : valuesOf(toRecordBatch(from), index), isAfter: isReverse }
        : { values: decodeCursor(index.name, after, on.length), isAfter: !isReverse };
    const [low, high] = isReverse ? [FIRST, start] : [start, LAST];
    const query = { index: index.name, low, high, isReverse, limit: limit + 1 };
    const found = await this.#select(keyColumn!, query, false);
    if (found.numRows <= limit) return { rows: found, cursor: undefined };
    const last = valuesOf(found, { on }, limit - 1);
    return { rows: found.slice(0, limit), cursor: encodeCursor(index.name, last) };
  }

  /**
   * Replaces rows that the transaction has read with new rows, as one operation (TB-7). For the rules, each
   * row of `before` becomes the row of `after` at its position. The rows are deleted only if `after` is
   * empty.
   *
   * @param keyColumn the key of the table, or an `inferredKey` without duplicates
   * @param before complete rows, none with a null key
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`. The table is left unchanged.
   */
  async replace(
    metadata: TableMetadata,
    keyColumn: string,
    before: RecordBatch,
    after: RecordBatch,
    { apply, run }: ReplaceControl,
  ): Promise<void> {
    const name = this.#name;
    // The caller may have another copy of apache-arrow.
    const [old, rows] = [toRecordBatch(before), toRecordBatch(after)];
    this.heap?.checkHeap((old.numRows + rows.numRows) * HEAP_BYTES.comparedKey);
    const primary = keyIndexOf(keyColumn);
    const keepsKeys = shareColumns(before, after, primary);
    const keys = new Set<KeyValue | null>();
    if (!keepsKeys) await run(eachKey(rows, keyColumn, name, (key) => keys.add(key)));
    if (keys.has(null)) throw constraintViolated(name, PRIMARY_KEY, undefined);
    const unique = metadata.definition?.indexes.filter((index) => index.unique) ?? [];
    for (const index of [primary, ...unique])
      if (rows.numRows > 0 && !shareColumns(before, after, index))
        await this.#checkUnique({ ...metadata, keyColumn }, index, old, rows, run);
    const replaced = new Set<KeyValue | null>();
    const deleted: KeyValue[] = [];
    const sort = (key: KeyValue | null) => (keys.has(key) ? replaced.add(key) : deleted.push(key!));
    if (!keepsKeys && old.numRows > 0) await run(eachKey(old, keyColumn, name, sort));
    this.heap?.checkHeap(deleted.length * HEAP_BYTES.deletion);
    const isLarge = rows.numRows > ROW_WRITES_MAX;
    const none = () => emptyBatchOf(rows.schema);
    const puts = isLarge || rows.numRows === 0 ? none() : rows;
    const isInsert = (key: KeyValue | null) => !keepsKeys && !replaced.has(key);
    const allKeys = () => new Set(keysIn(old, keyColumn, name).concat([...keys]));
    const [access, store, tx] = [this.#access, this.#store, this.#tx];
    const write = (some: readonly KeyValue[], added: RecordBatch) => {
      const changes = { deleted: some, puts: added, isPartial: true, isInsert };
      const policy = rowPolicy(store.policy, undefined);
      const step = () => writeRows(store.reopen(name, keyColumn, rows.schema), changes, policy, store.writes);
      access.write(() => void store.use(step));
    };
    const overwritten = { key: name, rows: { keyColumn, keys: allKeys } };
    if (isGuarded(metadata.definition)) {
      if (isLarge) noteUniqueKeys(rows, keyColumn);
      const changes = { deleted, puts, isPartial: true, isInsert };
      return apply(overwritten, function* () {
        return tx.withRules((rules) => rules.replaceRows(name, old, rows, changes));
      });
    }
    await apply(overwritten, function* () {
      let start = 0;
      for (; start + STEP_ROWS < deleted.length; start += STEP_ROWS) {
        write(deleted.slice(start, start + STEP_ROWS), none());
        yield;
      }
      if (deleted.length + puts.numRows > 0) write(deleted.slice(start), puts);
      if (!isLarge) return;
      noteUniqueKeys(rows, keyColumn);
      if (old.numRows === 0) tx.append(name, rows);
      else tx.upsert(name, rows, { keyColumn });
    });
  }

  async #checkUnique(
    metadata: TableMetadata,
    index: IndexDefinition,
    old: RecordBatch,
    rows: RecordBatch,
    run: ReplaceControl["run"],
  ): Promise<void> {
    const [name, columns] = [this.#name, keyNameOf(index.on)];
    const violated = (key: KeyValue) => {
      const shown = describeKey(rows.schema, keyColumnIndex(rows.schema, columns, name), key);
      return constraintViolated(name, index.name || PRIMARY_KEY, shown);
    };
    const added = new Map<KeyValue, number>();
    const add = (key: KeyValue | null, row: number) => {
      if (key === null) return;
      if (added.has(key)) throw violated(key);
      added.set(key, row);
    };
    await run(eachKey(rows, columns, name, add));
    if (old.numRows > 0) await run(eachKey(old, columns, name, (key) => added.delete(key!)));
    if (added.size === 0) return;
    const taken = await this.#lookUp(metadata, index, rows, added, true);
    if (taken.numRows > 0) throw violated(keysIn(taken, columns, name)[0]!);
  }

  /** @param wanted the keys of the values, each with its row in `values` */
  async #lookUp(
    metadata: TableMetadata,
    index: IndexDefinition,
    values: RecordBatch,
    wanted: ReadonlyMap<KeyValue, number>,
    isLookup: boolean,
  ): Promise<RecordBatch> {
    if (wanted.size > LOOKUPS_MAX && !(this.isLocal && index.name === "")) {
      const value = await this.#access.readValue(isLookup);
      if (value === undefined) return emptyBatchOf(metadata.schema);
      return value.find(keyNameOf(index.on), [...wanted.keys()]);
    }
    if (index.name === "") return this.#find(metadata.keyColumn!, [...wanted.keys()], isLookup);
    const lookUp = (row: number) => {
      const query = { ...firstWith(index.name, valuesOf(values, index, row)), limit: Infinity };
      return this.#select(metadata.keyColumn!, query, isLookup);
    };
    const found = (await Promise.all([...wanted.values()].map(lookUp))).filter(({ numRows }) => numRows > 0);
    return found.length === 0 ? emptyBatchOf(metadata.schema) : concatWidening(found);
  }

  #find(keyColumn: string, keys: readonly KeyValue[], isLookup: boolean): MaybePromise<RecordBatch> {
    const store = this.#store;
    return this.#read((layout, schema) => {
      if (layout !== undefined) return findInPartitions(store, layout, { keyColumn, schema }, keys, isLookup);
      const open = store.open(this.#name, keyColumn, schema);
      const found = store
        .together(keys, (key) => open.find(key, isLookup))
        .filter((row) => row !== undefined);
      return batchOfFound(open, found);
    });
  }

  #select(keyColumn: string, query: IndexQuery, isLookup: boolean): MaybePromise<RecordBatch> {
    const store = this.#store;
    return this.#read((layout, schema) => {
      const open = layout
        ? SpreadTable.open(store, layout, keyColumn)
        : store.open(this.#name, keyColumn, schema);
      return batchOfFound(open, open.select(open.table.indexNumber(query.index), query, isLookup));
    });
  }

  #read(
    step: (layout: PartitionLayout | undefined, schema: Schema) => RecordBatch,
  ): MaybePromise<RecordBatch> {
    const [access, store] = [this.#access, this.#store];
    return access.read(() => {
      // Under read committed the step may find that the table was dropped, and then run again.
      const schema = access.schema();
      return store.use(() => step(store.layoutOf(this.#name), schema));
    });
  }
}

/** Visits the key of each row, in steps. @internal */
export function* eachKey(
  rows: RecordBatch,
  keyColumn: string,
  name: string,
  visit: (key: KeyValue | null, row: number) => unknown,
): Steps<void> {
  for (let start = 0; start < rows.numRows; start += STEP_ROWS) {
    if (start > 0) yield;
    const some =
      rows.numRows > STEP_ROWS ? rows.slice(start, Math.min(rows.numRows, start + STEP_ROWS)) : rows;
    for (const [row, key] of keysIn(some, keyColumn, name).entries()) visit(key, start + row);
  }
}

/** Whether both batches have the very same columns for an index, as after an UPDATE of other columns. */
function shareColumns(a: RecordBatch, b: RecordBatch, { on }: IndexDefinition): boolean {
  const columnOf = ({ data, schema }: RecordBatch, name: string) => data.children[schema.names.indexOf(name)];
  const isShared = (name: string) =>
    columnOf(a, name) !== undefined && columnOf(a, name) === columnOf(b, name);
  return a.numRows === b.numRows && on.every(isShared);
}

/** The values of those columns of the index that the batch has. */
function valuesOf({ schema, data }: RecordBatch, { on }: Pick<IndexDefinition, "on">, row = 0): SortValue[] {
  return on
    .map((name) => schema.fields.findIndex((field) => field.name === name))
    .filter((at) => at >= 0)
    .map((at) => sortValueAt(data.children[at]!, row));
}
