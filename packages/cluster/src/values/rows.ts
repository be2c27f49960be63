/**
 * A table as an immutable value, whose rows are found and changed by key. It is a view of a revision of the
 * engine's table, which takes and returns rows as batches. A shard makes one for each commit that it reads,
 * and a client of a cluster for the rows that it has read or written.
 *
 * The next version is the result of a change record, or the table of a finished `Draft`.
 */

import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { isKhonsuError, KhonsuError } from "@khonsu/core/errors";
import {
  adoptingIndexes,
  type BatchValue,
  type CellRow,
  CHUNK_ROWS,
  type ChangeRecord,
  cellsOf,
  continueHistory,
  countInRange,
  Draft,
  deletionsOf,
  entryOf,
  type Found,
  filledBuffer,
  firstDuplicate,
  growthOf,
  hiddenRunsIn,
  isBulkBatch,
  isOrdered,
  type KeyColumns,
  keyNameAt,
  measureSize,
  NEWEST,
  OFFSET_MAX,
  PendingRow,
  plainSize,
  preparingCopies,
  type Replaced,
  ROW_IDS_MAX,
  type RowBuffer,
  RowStore,
  type RunsByIndex,
  replaceRows,
  resolveChanges,
  rewindHistory,
  rowsOfBatch,
  selectRows,
  sizeOfCell,
  Table,
  type TablePlan,
  type TableReader,
  uniformSizeBounds,
} from "@khonsu/core/internal";
import {
  type Bound,
  encodeDefinition,
  finish,
  type IndexQuery,
  type IndexRange,
  isBulk,
  keyNameAfter,
  keyNameOf,
  type SortValue,
  type Steps,
  type TableDefinition,
} from "@khonsu/core/tables";
import {
  assertRowsFit,
  checkRows,
  concatWidening,
  type KeyValue,
  keysIn,
  type RowTable,
  retypeBatch,
  type SizeBounds,
  type TableChunk,
} from "@khonsu/core/values";
import type { ChangePart } from "./change-part.ts";
import { changedEntries } from "./changed-entries.ts";
import { Revision } from "./revision.ts";

/** New rows with this many bytes go into a copy of the table, because an undo log keeps them in the heap. */
const UNLOGGED_BYTES_MIN = 2 ** 20;
/** The copy has about this many bytes for each index entry. */
const BYTES_PER_COPIED_ROW = 32;

/** The tables over single batches: a batch becomes the same table each time, so that it is indexed once. */
const tablesOfBatch = new WeakMap<RecordBatch, Rows>();

/** The same table under the other name of its key. */
const renamed = new WeakMap<Rows, Rows>();

let lastId = 0;

const readsOfBuffer = new WeakMap<RowBuffer, { readonly revision: Revision; readonly runs: RunsByIndex }>();

/** @internal */
export type AddedRows = RecordBatch | readonly CellRow[];

/** In each method, `name` is the key of the table, for messages. */
export class Rows implements RowTable {
  /** The name of the key, which is plain or inferred. */
  readonly keyColumn: string;
  readonly #revision: Revision;
  /** Shared by the tables that derive from each other by adding rows. */
  #lineage: number;
  /** Set if the table is nothing but this batch. */
  #batch: RecordBatch | undefined = undefined;
  /** Whether two rows are known to have the same key. Only an append to an undeclared table allows that. */
  #hasDuplicates = false;
  #byteLength: number | undefined = undefined;
  #sizeBound: number | undefined = undefined;
  /** Whether changes go to a copy, so that they leave the table to its owner. */
  #isBorrowed = false;

  private constructor(revision: Revision, keyColumn: string, lineage = ++lastId) {
    this.keyColumn = keyColumn;
    this.#revision = revision;
    this.#lineage = lineage;
  }

  /**
   * The rows of a batch as a table, without a copy. The id of each row is its position.
   *
   * @param column the position of the key column, which has a key type
   * @throws KhonsuError `KHONSU_INVALID_BATCH`
   */
  static over(batch: RecordBatch, column: KeyColumns): Rows {
    const known = tablesOfBatch.get(batch);
    if (known !== undefined && known.column === column) return known;
    // Cells are read without a check of their bounds (AV-3).
    checkRows(batch);
    const rows = Rows.of(new Table("", RowStore.over(batch), keyNameAt(batch.schema, column), undefined));
    rows.#batch = batch;
    tablesOfBatch.set(batch, rows);
    return rows;
  }

  /**
   * Like `over`, for batches without dictionaries. Each starts a chunk, so that no row is copied.
   *
   * @internal
   * @throws KhonsuError as `append`
   */
  static overAll(batches: readonly RecordBatch[], column: KeyColumns, name: string): Rows {
    const rows = new RowStore(batches[0]!);
    for (const batch of batches) {
      assertRowsFit(rows.schema, batch.schema, name);
      checkRows(batch);
      rows.startChunk();
      rows.append(retypeBatch(batch, rows));
    }
    const table = new Table(name, rows, keyNameAt(rows.schema, column), undefined);
    table.sizeBound = measureSize(rows);
    return Rows.of(table);
  }

  /**
   * The rows of a private table, which the caller no longer uses.
   *
   * @internal
   */
  static of(table: Table): Rows {
    return new Rows(Revision.of(table), table.keyColumn);
  }

  /** @internal */
  static at(revision: Revision, keyColumn: string, byteLength: number): Rows {
    const rows = new Rows(revision, keyColumn);
    rows.#byteLength = byteLength;
    return rows;
  }

  /** @internal */
  get revision(): Revision {
    return this.#revision;
  }

  /** With the declared index types. A read has wider ones if its rows need them (AV-24). */
  get schema(): Schema {
    return this.#revision.table.schema;
  }

  get numRows(): number {
    return this.#revision.numRows;
  }

  /** The position of the key column. */
  get column(): KeyColumns {
    return this.#revision.table.keyColumns;
  }

  /**
   * Undefined unless the table is declared.
   *
   * @internal
   */
  get declaration(): TableDefinition | undefined {
    return this.#revision.table.definition;
  }

  get definition(): string | undefined {
    return this.declaration && encodeDefinition(this.declaration);
  }

  get places(): number {
    return this.#revision.nextRowId;
  }

  get chunkPlaces(): number {
    return this.#revision.table.storedChunkRows;
  }

  /**
   * Whether `verify` has nothing left to build.
   *
   * @internal
   */
  get isIndexed(): boolean {
    return this.#revision.table.indexes.every(({ isBuilt, hasTree }) => isBuilt && hasTree);
  }

  /**
   * Whether `indexingKeys` has nothing left to build.
   *
   * @internal
   */
  get hasKeyIndex(): boolean {
    return this.#revision.table.primary.isBuilt;
  }

  /**
   * The approximate size of the values. It is measured once, and later versions follow their changes.
   *
   * @internal
   */
  get byteLength(): number {
    this.#byteLength ??= this.batches().reduce((sum, batch) => sum + plainSize(batch), 0);
    return this.#byteLength;
  }

  /** An upper bound on the bytes or items in each size-limited part. */
  get load(): SizeBounds {
    // Once this version has a successor, the table would have to be copied to measure it.
    if (this.#sizeBound === undefined) {
      const table = this.#revision.current();
      this.#sizeBound = table.sizeBound ??= measureSize(table.rows);
    }
    return uniformSizeBounds(this.schema, this.#sizeBound);
  }

  /** @internal */
  get hasOrderedDictionaries(): boolean {
    return this.#revision.ordered !== undefined;
  }

  /**
   * Whether a row lacks a key, or has a unique value of another row: of the table, or among those seen.
   *
   * @internal
   * @param isUpsert whether a row may replace the one with its key
   * @param seen the values of each unique index in earlier calls. It gets those of these rows.
   */
  mayViolate(batch: RecordBatch, isUpsert: boolean, seen: Set<KeyValue>[], name: string): boolean {
    const table = this.#revision.current();
    const keys = keysIn(batch, table.keyColumn, name);
    if (keys.includes(null)) return true;
    const replaced = keys.map((key) => (isUpsert ? table.primary.find(key!) : -1));
    return [0, ...table.uniqueIndexes].some((number) => {
      const index = table.indexes[number]!;
      const values = number === 0 ? keys : keysIn(batch, keyNameOf(index.layout.definition.on), name);
      const earlier = seen[number] ?? new Set();
      seen[number] = earlier;
      return values.some((value, row) => {
        if (value === null) return false;
        const holder = index.find(value);
        return (holder >= 0 && holder !== replaced[row]) || earlier.size === earlier.add(value).size;
      });
    });
  }

  /**
   * The same version with its key under this name, which is plain or inferred.
   *
   * @internal
   */
  keyedAs(keyColumn: string): Rows {
    if (keyColumn === this.keyColumn || this.declaration !== undefined) return this;
    if (renamed.get(this)?.keyColumn !== keyColumn) renamed.set(this, this.#another(keyColumn));
    return renamed.get(this)!;
  }

  /**
   * The same version, for a client in the process of its replica. If the client changed the replica's table,
   * the replica would have to copy that at its next commit.
   *
   * @internal
   */
  borrowed(): Rows {
    const rows = this.#another(this.keyColumn);
    rows.#isBorrowed = true;
    return rows;
  }

  #another(keyColumn: string): Rows {
    const rows = new Rows(this.#revision, keyColumn, this.#lineage);
    rows.#batch = this.#batch;
    rows.#byteLength = this.#byteLength;
    rows.#hasDuplicates = this.#hasDuplicates;
    rows.#isBorrowed = this.#isBorrowed;
    return rows;
  }

  /**
   * Applies the change that has made this version now, instead of at its first use.
   *
   * @internal
   */
  install(): void {
    this.#revision.apply();
  }

  /**
   * Frees the undo records that only earlier versions need. These stay readable, at the cost of a copy.
   *
   * @internal
   * @param changes counts from a version that is this many changes later
   */
  expireEarlier(changes = 0): void {
    this.#revision.expireEarlier(changes);
  }

  /**
   * The number of changes since an earlier version with the same key. Undefined as for `changesRange`.
   *
   * @internal
   */
  changeCountSince(earlier: Rows): number | undefined {
    const isAlike = this.keyColumn === earlier.keyColumn && !this.#hasDuplicates && !earlier.#hasDuplicates;
    return isAlike ? this.#revision.changesSince(earlier.#revision) : undefined;
  }

  /**
   * Frees the versions between this one and a later one. `between` makes them again.
   *
   * @internal
   */
  skipTo(later: Rows): void {
    this.#revision.skipTo(later.#revision);
  }

  /**
   * A version that `skipTo(later)` has freed, this many changes after this one.
   *
   * @internal
   */
  between(later: Rows, changes: number, byteLength: number): Rows {
    const rows = Rows.at(this.#revision.after(changes), this.keyColumn, byteLength);
    rewindHistory(later, rows, later.changeCountSince(rows) ?? Number.POSITIVE_INFINITY);
    return rows;
  }

  /**
   * The result of `Draft.redefine`, for a plan with the same key. New indexes are built by `verify`.
   *
   * @internal
   */
  redefined(plan: TablePlan, copiesIndexes = true): Rows {
    const draft = this.#draft(this.#revision.table.name);
    draft.redefine(plan, copiesIndexes);
    return this.#resultOf(draft);
  }

  /**
   * The table after a write to a draft of it, with all indexes built if it is declared.
   *
   * @internal
   * @throws KhonsuError as `write` and `verify`
   */
  *drafting(name: string, write: (draft: Draft) => Steps<void>): Steps<Rows> {
    const draft = this.#draft(name);
    yield* write(draft);
    const next = this.#resultOf(draft);
    yield* next.verifying(name);
    return next;
  }

  /**
   * The result of the engine's `replaceRows`, with all indexes built if it is a new table.
   *
   * @internal
   */
  replacedBy(rows: BatchValue | Rows, name: string): BatchValue | Rows {
    const given = rows instanceof Rows ? rows.#revision.current() : rows;
    const result = replaceRows(this.#revision.table, given, name);
    return result === given ? rows : Rows.of(result as Table).verify(name);
  }

  /** Its first write makes the copy, and must come before another version is used. */
  #draft(name: string): Draft {
    const table = this.#revision.current();
    return new Draft(name, table, NEWEST, table);
  }

  /** Wraps the table of a finished draft. It has a derivation only if it has kept all rows and their ids. */
  #resultOf(draft: Draft): Rows {
    const table = draft.value as Table;
    const keyColumn = table.definition === undefined ? this.keyColumn : table.keyColumn;
    if (table.derivation === undefined) return new Rows(Revision.of(table), keyColumn);
    const next = new Rows(Revision.of(table), keyColumn, this.#lineage);
    if (next.numRows === this.numRows) {
      next.#byteLength = this.#byteLength;
    } else {
      continueHistory(this, next, next.places, { changed: [] });
    }
    return next;
  }

  /**
   * Shortens a call of `redefined`, on this version or a later one, that follows the last step at once.
   *
   * @internal
   */
  preparingIndexCopies(): Steps<void> {
    return preparingCopies(this.#revision.table.indexes.flatMap(({ arrays }) => arrays));
  }

  /**
   * Checks the key and builds all indexes of a declared table. Later versions then share them.
   *
   * @internal
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`
   */
  verify(name: string): this {
    if (!this.isIndexed) finish(this.verifying(name));
    return this;
  }

  /**
   * Like `verify`, in steps. It also builds the trees that the first range read would, without a pause.
   *
   * @internal
   */
  *verifying(name: string): Steps<void> {
    if (this.declaration === undefined) return;
    yield* this.#revision.building(function* (table) {
      table.name = name;
      yield* table.buildIndexes();
      for (const index of table.indexes) yield* index.buildTree();
    });
  }

  /**
   * Takes over indexes from an earlier result of `redefined`, which loses them. `verify` builds the rest.
   *
   * @internal
   */
  adoptingIndexesOf(earlier: Rows): Steps<void> {
    return adoptingIndexes(this.#revision.current(), earlier.#revision.current());
  }

  /** @throws KhonsuError `KHONSU_KEY_COLUMN_DUPLICATE` if two rows have the same key */
  assertUniqueKeys(name: string): void {
    if (!this.hasKeyIndex) finish(this.indexingKeys(name));
  }

  /**
   * Like `assertUniqueKeys`, in steps.
   *
   * @internal
   */
  indexingKeys(name: string): Steps<void> {
    return this.#revision.building((table) => {
      table.name = name;
      return table.primary.build();
    });
  }

  /**
   * Builds the tree that a read of the range would, in steps.
   *
   * @internal
   * @throws KhonsuError as `select`
   */
  sortingFor(range: IndexRange): Steps<void> {
    return this.#revision.building((table) => table.indexes[checkedRange(table, range)[0]]!.buildTree());
  }

  /** The id of the row with this key, or -1. @throws KhonsuError as `assertUniqueKeys` */
  find(key: KeyValue, name: string): number {
    const { table, snapshot } = this.reader(name);
    return table.rowIdAt(key, snapshot);
  }

  /**
   * The rows with these keys, in their order.
   *
   * @internal
   * @throws KhonsuError as `assertUniqueKeys`
   */
  lookUp(keys: readonly (KeyValue | null)[], name: string): Replaced {
    // A watch asks for no rows of versions whose undo records have expired, which is not worth a copy.
    if (keys.length === 0) return { rows: this.#batchOf([]), positions: [] };
    const { table, snapshot } = this.reader(name);
    const rows: CellRow[] = [];
    const positions = keys.map((key) => {
      const found = key === null ? undefined : table.rowAt(key, snapshot);
      return found === undefined ? -1 : rows.push(cellsOf(table, found)) - 1;
    });
    return { rows: this.#batchOf(rows), positions };
  }

  /**
   * @internal
   * @throws KhonsuError as `assertUniqueKeys`
   */
  cellsAt(key: KeyValue, name: string): CellRow | undefined {
    const { table, snapshot } = this.reader(name);
    const found = table.rowAt(key, snapshot);
    return found === undefined ? undefined : cellsOf(table, found);
  }

  /**
   * The rows of a partial record, with the cells that they lack taken from this table.
   *
   * @internal
   * @throws KhonsuError as `assertUniqueKeys`
   */
  completed(list: ChangePart["list"], name: string): CellRow[] {
    const keys = list.keys(this.keyColumn, name);
    return list.changes!.map((cells, row) => {
      const key = keys[row]!;
      const stored = key !== null && cells.includes(undefined) ? this.cellsAt(key, name) : undefined;
      return cells.map((cell, i) => (cell === undefined ? (stored?.[i] ?? null) : cell));
    });
  }

  /**
   * The entries that the rows with these keys have in an index, as far as they exist.
   *
   * @internal
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the table has no such index
   */
  entriesOf(index: string, keys: Iterable<KeyValue>, name: string): SortValue[][] {
    const { table, snapshot } = this.reader(name);
    const number = table.indexNumber(index);
    const entries: SortValue[][] = [];
    for (const key of keys) {
      const found = table.rowAt(key, snapshot);
      if (found !== undefined) entries.push(entryOf(table, number, found));
    }
    return entries;
  }

  /**
   * The entries that rows with the columns of this table would have in an index.
   *
   * @internal
   * @throws KhonsuError as `entriesOf`
   */
  entriesFor(index: string, added: AddedRows, name: string): SortValue[][] {
    const { table } = this.#revision;
    table.name = name;
    const { layout } = table.indexes[table.indexNumber(index)]!;
    if (!("schema" in added)) return added.map((cells) => layout.entryOf(cells));
    const cells = table.noCells();
    return Array.from({ length: added.numRows }, (_, row) => {
      for (const at of layout.positions)
        cells[at] = table.rows.types[at]!.read(added.data.children[at]!, row);
      return layout.entryOf(cells);
    });
  }

  /**
   * Whether a change since an earlier version had a row in the range before or after it (TB-8). Undefined if
   * the undo log does not reach that version, because the table was copied in between.
   *
   * @internal
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the table has no such index
   */
  changesRange(earlier: Rows, range: IndexRange, name: string): boolean | undefined {
    const { table } = this.#revision;
    table.name = name;
    const { layout } = table.indexes[table.indexNumber(range.index)]!;
    return changedEntries(earlier.#revision, this.#revision, layout)?.hasAnyIn(range);
  }

  /**
   * Tests whether a row was put or deleted by `changeAll` since an earlier version, even if it was absent.
   * Undefined as for `changesRange`.
   *
   * @internal
   */
  writesSince(earlier: Rows): ((key: KeyValue) => boolean) | undefined {
    return this.#revision.writesSince(earlier.#revision);
  }

  /**
   * Like `writesSince`, for the version this many changes earlier.
   *
   * @internal
   */
  writesOfLast(changes: number): ((key: KeyValue) => boolean) | undefined {
    return this.#revision.writesOfLast(changes);
  }

  /**
   * The rows that a query selects, in its order.
   *
   * @internal
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_UNSUPPORTED_TYPE`
   */
  select(query: IndexQuery, name: string): RecordBatch {
    const [table, found] = this.#select(query, name, undefined);
    const areStored =
      found.length > CHUNK_ROWS &&
      !table.rows.hasDictionaries &&
      found.every((row) => typeof row === "number");
    const gathered = areStored ? table.rows.gatherRows(found) : undefined;
    if (gathered !== undefined) return gathered;
    // The cells of all rows at once could fill the heap.
    const parts = Array.from({ length: Math.ceil(found.length / CHUNK_ROWS) || 1 }, (_, i) =>
      this.#batchOf(found.slice(i * CHUNK_ROWS, (i + 1) * CHUNK_ROWS).map((row) => cellsOf(table, row))),
    );
    return parts.length === 1 ? parts[0]! : concatWidening(parts);
  }

  /**
   * Like `select`, as cells.
   *
   * @internal
   * @param buffer changes on top of the table, with its columns
   */
  selectCells(query: IndexQuery, name: string, buffer?: RowBuffer): CellRow[] {
    const [table, found] = this.#select(query, name, buffer);
    return found.map((row) => cellsOf(table, row));
  }

  #select(given: IndexQuery, name: string, buffer: RowBuffer | undefined): [Table, Found[]] {
    const reader = this.reader(name, buffer);
    const { table } = reader;
    const [number, query] = checkedRange(table, given);
    return [table, selectRows(reader, number, query, table.indexes[number]!.exactKeyOf(query))];
  }

  /**
   * @internal
   * @param buffer as for `selectCells`
   * @throws KhonsuError as `select`
   */
  count(range: IndexRange, name: string, buffer?: RowBuffer): number {
    const reader = this.reader(name, buffer);
    return countInRange(reader, ...checkedRange(reader.table, range));
  }

  /**
   * The table with rows merged in: each replaces the row with the same key, at that row's position. The
   * others, including rows without a key, are appended in order.
   *
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the rows do not fit
   * @throws KhonsuError `KHONSU_KEY_COLUMN_DUPLICATE` if two of the rows, or two rows of the table, have the
   * same key
   * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if the rows would no longer fit into one batch
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`
   */
  upsert(batch: RecordBatch, name: string): Rows {
    return finish(this.upserting(batch, name));
  }

  /**
   * Like `upsert`, in steps if the table is indexed again.
   *
   * @internal
   */
  *upserting(batch: RecordBatch, name: string): Steps<Rows> {
    assertRowsFit(this.schema, batch.schema, name);
    if (batch.numRows === 0) return this;
    checkRows(batch);
    if (isBulkBatch(batch, this.numRows) && this.#firstTaken(batch, name) < 0)
      return yield* this.drafting(name, (draft) => draft.loading(batch));
    const { table } = this.#revision;
    table.name = name;
    return this.apply(rowsOfBatch(table, batch).rows, [batch], name);
  }

  /**
   * The table with some rows changed.
   *
   * @param rows at most one for each key, with the columns of the table. The caller no longer uses them.
   * @param sources the batches that the rows came from
   * @param isLogged whether to make a new version even if only absent rows are deleted
   * @throws KhonsuError as `upsert`
   * @internal
   */
  apply(rows: readonly PendingRow[], sources: readonly RecordBatch[], name: string, isLogged = false): Rows {
    // Indexes are built before the first change, so that they hold for every revision of the table.
    if (this.declaration === undefined) this.assertUniqueKeys(name);
    else this.verify(name);
    return this.#withRoomFor(rows.length, name).#write(rows, sources, isLogged);
  }

  /**
   * The table after the parts, as one change record. Undefined if that might differ from `upsert` and `apply`
   * of each part in turn, in its result or in its error.
   *
   * @internal
   * @throws KhonsuError as `upsert`
   */
  changeAll(parts: readonly ChangePart[], name: string): Rows | undefined {
    const rows = this.#rowsOf(parts, name);
    // An `upsert` of no rows does not check the table for duplicate keys.
    if (rows === undefined || rows.length === 0) return undefined;
    if (!areIndependent(rows)) return undefined;
    const { ordered } = this.#revision;
    if (parts.length > 1) {
      // An empty table starts its ordered dictionaries again, and a part may overflow before the next one.
      const size = rows.reduce((sum, { cells }) => sum + sizeOfCell(cells as CellRow | undefined), 0);
      const mayEmpty = ordered !== undefined && this.numRows <= rows.length;
      if (mayEmpty || Math.max(0, ...this.load) + size > OFFSET_MAX) return undefined;
    }
    // Measuring the result instead would apply the record.
    this.#byteLength = this.byteLength;
    const sources = ordered && parts.flatMap(({ isDeletion, list }) => (isDeletion ? [] : [list.batch]));
    return this.apply(rows, sources ?? [], name, true);
  }

  /**
   * TX-39: like `changeAll`, although there are later versions, which have changed other rows. The table
   * takes the changes once, and keeps the later ones.
   *
   * @internal
   * @param later at least one, in order, each made from the one before by `changeAll`
   * @returns the result, and then the later versions with its changes; undefined if they must be made again
   */
  changeBefore(later: readonly Rows[], parts: readonly ChangePart[], name: string): Rows[] | undefined {
    const head = later.at(-1)!;
    if (later.some((each) => each.#revision.table !== this.#revision.table)) return undefined;
    const changed = head.changeAll(parts, name);
    if (changed === undefined || changed === head) return undefined;
    const growth = changed.byteLength - head.byteLength;
    const olds: Rows[] = [this, ...later];
    const results: Rows[] = [];
    let rowIds: number[] = [];
    const isApplied = changed.#revision.applyAfter(this.#revision, (replaced, revision, records) => {
      for (const { before, rowId } of records) if (before !== undefined) rowIds.push(rowId);
      const wanted = replaced === changed.#revision ? this.#revision : replaced;
      while (results.length < olds.length && olds[results.length]!.#revision === wanted) {
        const [old, last] = [olds[results.length]!, results.at(-1) ?? this];
        const next = new Rows(revision, keyNameAfter(last.keyColumn, old.keyColumn));
        if (old.#byteLength !== undefined) next.#byteLength = Math.max(0, old.#byteLength + growth);
        continueHistory(last, next, next.places, { changed: rowIds });
        results.push(next);
        rowIds = [];
      }
    });
    return isApplied && results.length === olds.length ? results : undefined;
  }

  /** Undefined if some rows are faulty, need a conversion, or are too many for cells. */
  #rowsOf(parts: readonly ChangePart[], name: string): PendingRow[] | undefined {
    const { primary, rows: store, schema } = this.#revision.table;
    const rows: PendingRow[] = [];
    try {
      for (const { isDeletion, list } of parts) {
        if (isDeletion) {
          for (const row of deletionsOf(list.keys(this.keyColumn, name))) rows.push(row);
          continue;
        }
        const { changes } = list;
        if (!list.fits(schema) || (!changes && isBulkBatch(list.batch, this.numRows))) return undefined;
        const keys = changes && list.keys(this.keyColumn, name);
        for (let row = 0; row < (changes?.length ?? list.batch.numRows); row++) {
          const cells = changes?.[row] ?? store.cellsOf(list.batch, row);
          rows.push(new PendingRow(keys ? keys[row]! : primary.layout.keyOf(cells), cells, -1, "fail"));
        }
      }
    } catch (error) {
      if (isKhonsuError(error)) return undefined;
      throw error;
    }
    return rows;
  }

  /**
   * The table with the rows of the batch at its end. If it is not declared, the next lookup reports a
   * duplicate key.
   *
   * @throws KhonsuError as `upsert`
   */
  append(batch: RecordBatch, name: string): Rows {
    assertRowsFit(this.schema, batch.schema, name);
    if (batch.numRows === 0) return this;
    checkRows(batch);
    if (isBulkBatch(batch, this.numRows)) return this.#loaded(batch, name);
    if (!this.#hasUniqueKeys(name)) return this.#withDuplicates(batch, name);
    const taken = this.#firstTaken(batch, name);
    const { table } = this.#revision;
    if (taken < 0) return this.apply(rowsOfBatch(table, batch, { areDistinct: true }).rows, [batch], name);
    if (table.definition !== undefined)
      throw table.violation(table.primary, table.rows.cellsOf(batch, taken));
    return this.#loaded(batch, name);
  }

  #loaded(batch: RecordBatch, name: string): Rows {
    return finish(this.drafting(name, (draft) => draft.loading(batch)));
  }

  /** All rows in order, in at least one batch. The caller must not change the array. */
  batches(): readonly RecordBatch[] {
    return this.#batch === undefined ? this.store().batches() : [this.#batch];
  }

  /**
   * All rows in order, in at least one batch. Each is made when it is needed, and the table may change
   * meanwhile.
   *
   * @internal
   */
  *eachChunk(): Generator<RecordBatch, void> {
    const rows = this.#revision.copyRows();
    if (rows.numRows === 0) yield rows.toBatch();
    for (const number of rows.chunkNumbers()) yield rows.batchOfChunk(rows.chunks[number]!);
  }

  /** All rows in one batch. */
  toBatch(): RecordBatch {
    return this.#batch ?? this.store().toBatch();
  }

  /**
   * The rows after those of `base` if this table derives from `base` by appending rows; otherwise undefined.
   */
  addedTo(base: Rows): readonly RecordBatch[] | undefined {
    if (base.#lineage !== this.#lineage || base.places > this.places) return undefined;
    return base.places === this.places ? [] : [this.store().batchFrom(base.places)];
  }

  has(rowId: number): boolean {
    return rowId >= 0 && this.store().has(rowId);
  }

  rowsAt(rowIds: readonly number[]): RecordBatch {
    const rows = this.store();
    return this.#batchOf(rowIds.map((rowId) => rows.row(rowId)));
  }

  chunk(number: number): TableChunk | undefined {
    const rows = this.store();
    const first = number * this.chunkPlaces;
    const offsets = Array.from({ length: this.chunkPlaces }, (_, offset) => offset);
    const rowIds = offsets.map((offset) => first + offset).filter((rowId) => rows.has(rowId));
    if (rowIds.length === 0) return undefined;
    const missing = offsets.slice(0, rowIds.at(-1)! - first).filter((offset) => !rows.has(first + offset));
    return { number, rows: this.rowsAt(rowIds), missing };
  }

  /**
   * The rows by id. The caller must read them at once, and must not change them.
   *
   * @internal
   */
  store(): RowStore {
    return this.#revision.rows();
  }

  /**
   * The engine's table as of this version. It is valid until another version is used.
   *
   * @internal
   * @param buffer as for `selectCells`
   */
  reader(name: string, buffer?: RowBuffer): TableReader {
    // The undo log finds a row by its key.
    const reader = this.#revision.reader(this.#hasDuplicates);
    reader.table.name = name;
    if (buffer === undefined) return reader;
    // What a buffer knows about the rows below it holds for one version.
    if (readsOfBuffer.get(buffer)?.revision !== this.#revision) {
      readsOfBuffer.set(buffer, { revision: this.#revision, runs: new WeakMap() });
      buffer.entries = undefined;
    }
    const { runs } = readsOfBuffer.get(buffer)!;
    return { ...reader, buffer, hiddenRunsOf: (index) => hiddenRunsIn(runs, index, reader.snapshot, buffer) };
  }

  #batchOf(rows: readonly CellRow[]): RecordBatch {
    return this.#revision.table.rows.batchOfRows(rows, this.#revision.ordered);
  }

  /** The first row whose key the table or an earlier row has, or -1. */
  #firstTaken(batch: RecordBatch, name: string): number {
    const table = this.#revision.current();
    table.name = name;
    const keys = keysIn(batch, table.keyColumn, name);
    const repeated = firstDuplicate(keys);
    return keys.findIndex((key, i) => i === repeated || (key !== null && table.primary.find(key) >= 0));
  }

  #hasUniqueKeys(name: string): boolean {
    try {
      if (!this.#hasDuplicates) this.assertUniqueKeys(name);
    } catch (error) {
      if (!isKhonsuError(error, "KHONSU_KEY_COLUMN_DUPLICATE")) throw error;
      this.#hasDuplicates = true;
    }
    return !this.#hasDuplicates;
  }

  #withDuplicates(batch: RecordBatch, name: string): Rows {
    const { rows } = this.#revision.table;
    const added = Array.from(
      { length: batch.numRows },
      (_, row) => new PendingRow(null, rows.cellsOf(batch, row), -1, "fail"),
    );
    const next = this.#withRoomFor(added.length, name).#write(added, [batch]);
    next.#hasDuplicates = true;
    return next;
  }

  #write(rows: readonly PendingRow[], sources: readonly RecordBatch[], isLogged = false): Rows {
    let bytes = this.#byteLength;
    let hasEffect = false;
    const resolve = (table: Table) => {
      const record = recordOf(table, rows, sources);
      hasEffect = record.hasEffect;
      if (bytes !== undefined) bytes = Math.max(0, bytes + growthOf(table.rows, record));
      return record;
    };
    const revision =
      this.#isBorrowed || isBulk(rows.length, this.numRows) || this.#areLargeAndNew(rows)
        ? this.#revision.changeCopy(resolve)
        : this.#revision.change(resolve);
    if (revision === this.#revision || !(hasEffect || isLogged)) return this;
    const changed = rows.map(({ rowId }) => rowId).filter((rowId) => rowId >= 0);
    const next = new Rows(revision, this.keyColumn, changed.length === 0 ? this.#lineage : undefined);
    next.#byteLength = bytes;
    continueHistory(this, next, next.places, { changed });
    return next;
  }

  #areLargeAndNew(rows: readonly PendingRow[]): boolean {
    let size = 0;
    for (const { cells } of rows) size += sizeOfCell(cells as CellRow | undefined);
    if (size < UNLOGGED_BYTES_MIN + BYTES_PER_COPIED_ROW * this.numRows) return false;
    // Updates would copy each chunk that they touch.
    return rows.every(({ key }) => key === null || this.find(key, this.#revision.table.name) < 0);
  }

  /** This table or, if its row ids would run out, a table with the same rows and new ids. */
  #withRoomFor(rows: number, name: string): Rows {
    if (this.places + rows <= ROW_IDS_MAX) return this;
    const { keyColumn, definition } = this.#revision.table;
    const packed = Rows.of(new Table(name, RowStore.over(this.toBatch()), keyColumn, definition));
    if (!this.#hasDuplicates) packed.verify(name).#hasUniqueKeys(name);
    return packed.keyedAs(this.keyColumn);
  }
}

/** @param sources the batches that the rows came from */
function recordOf(table: Table, rows: readonly PendingRow[], sources: readonly RecordBatch[]): ChangeRecord {
  const record = resolveChanges(filledBuffer(table, rows, sources), table);
  let deleted: Set<number> | undefined;
  for (const row of rows) {
    // A row that is put after its deletion is a new one, at the end of the table.
    if (row.cells !== undefined && deleted?.has(row.rowId)) row.rowId = -1;
    else if (row.cells === undefined) deleted = (deleted ?? new Set<number>()).add(row.rowId);
  }
  return record;
}

/** Whether each row is changed once, at most after its deletion. */
function areIndependent(rows: readonly PendingRow[]): boolean {
  const areDistinct = (some: readonly PendingRow[]) => firstDuplicate(some.map(({ key }) => key)) < 0;
  if (rows.length === 1 || areDistinct(rows)) return true;
  const firstPut = rows.findIndex(({ cells }) => cells !== undefined);
  const puts = rows.slice(firstPut);
  return puts.every(({ cells }) => cells) && areDistinct(rows.slice(0, firstPut)) && areDistinct(puts);
}

/**
 * The number of the range's index, and the range without values that the entries do not have.
 *
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_UNSUPPORTED_TYPE`
 */
function checkedRange<R extends IndexRange>(table: Table, range: R): [number, R] {
  const number = table.indexNumber(range.index);
  const { positions } = table.indexes[number]!.layout;
  const fields = number === 0 ? positions.map((position) => table.schema.fields[position]!) : [];
  const unordered = fields.find(({ type }) => !isOrdered(type));
  if (unordered !== undefined) {
    const message = `Cannot read a range of ${JSON.stringify(table.name)}: its key ${unordered.name} has no order`;
    throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", message);
  }
  const cut = (bound: Bound): Bound =>
    bound.values.length > positions.length
      ? { ...bound, values: bound.values.slice(0, positions.length) }
      : bound;
  return [number, { ...range, low: cut(range.low), high: cut(range.high) }];
}
