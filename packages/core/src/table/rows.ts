/**
 * A table whose rows are found, changed and deleted by key, at a cost proportional to the rows involved.
 *
 * - Each row has a row id (`place` in the code), counted from the first row, which never changes. Consecutive
 *   ids form a chunk, whose columns hold the newest values and whose undo log holds older ones
 *   (`row-chunk.ts`). A version is a directory of chunks and a stamp (`table-contents.ts`).
 * - An index maps keys to row ids (`key-places.ts`). All versions of the table share it.
 * - A chunk in which one row in 32 is beside the columns is compacted (`compaction.ts`). So a change never
 *   pays for more than two chunks, and nothing runs in the background. Only a table with dictionaries is
 *   compacted as a whole, when one row in 32 of the table has changed: its chunks share the dictionaries.
 *
 * The rows of a version never change. Only its caches do: its index, and its directory.
 */

import type { RecordBatch, Schema } from "apache-arrow";
import { checkRows } from "../arrow/check-rows.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import { assertRowsFit, doRowsFit } from "../arrow/schema.ts";
import { appended, NONE } from "../isolation/growing-list.ts";
import { plainKeyName } from "../row-codec/composite-key.ts";
import { keptRowsOf } from "../row-codec/kept-rows.ts";
import type { RowFormat } from "../row-codec/row-format.ts";
import { TableIndexes } from "../table-index/table-indexes.ts";
import { continueHistory } from "../table-rules/change-history.ts";
import { type Load, loadOf } from "./capacity.ts";
import { type ChangedRow, DELETED } from "./changed-row.ts";
import { batchesOf, compactAll, readAll } from "./compaction.ts";
import { constraintViolated, encodeDefinition, PRIMARY_KEY, type TableDefinition } from "./definition.ts";
import { IncomingRows } from "./incoming-rows.ts";
import { describeKey, duplicateKey, type KeyColumns } from "./key-column.ts";
import { type KeyedPlaces, KeyPlaces } from "./key-places.ts";
import { OrderedValues } from "./ordered-values.ts";
import { plainCopies } from "./plain-copies.ts";
import { reshape } from "./reshape.ts";
import { RowCollector } from "./row-collector.ts";
import type { ChangedPlaces, RowTable, TableChanges, TableChunk } from "./row-table.ts";
import type { RowWrite } from "./row-write.ts";
import {
  type Contents,
  chunkAt,
  compacting,
  nextNumber,
  noContents,
  Origin,
  positionsOf,
  rowsAt,
  rowsFrom,
  withColumns,
  withRows,
} from "./table-contents.ts";
import { isWithinLimits, type TableLoad, tableLoad, withBatch, withBatchRow } from "./table-load.ts";
import { type Layout, layoutFor, shapeOf, type TableShape, widenedShape } from "./table-shape.ts";

/** Above this many rows, keys are compared in an index, which takes less memory than a set. */
const SET_ROWS_MAX = 1024;
const VERIFIED_PLACES = 8192;

/** The tables over single batches: a batch that is written to a key becomes the same table each time. */
const rowsOfBatch = new WeakMap<RecordBatch, Rows>();

/** The same version under the other name of its key, so that each builds its index once. */
const renamedRows = new WeakMap<Rows, Rows>();

export class Rows implements KeyedPlaces, RowTable {
  #shape: TableShape;
  #contents: Contents;
  #index: KeyPlaces;
  /** The rows with lower ids than this are in the index. */
  #indexed: number;
  #batches: readonly RecordBatch[] | undefined = undefined;
  #origin: Origin | undefined = undefined;
  #number = nextNumber();
  /** Undefined until the table is declared or a range of it is read. */
  #indexes: TableIndexes | undefined = undefined;
  /** For a declared table: whether its keys are known to be distinct and not null. */
  #areKeysChecked = false;

  private constructor(shape: TableShape, contents: Contents, index: KeyPlaces, indexed: number) {
    this.#shape = shape;
    this.#contents = contents;
    this.#index = index;
    this.#indexed = indexed;
  }

  /**
   * The rows of a batch as a table, without a copy. The id of each row is its position.
   *
   * @param column the position of the key column, which has a key type
   */
  static over(batch: RecordBatch, column: KeyColumns, layout?: Layout): Rows {
    const known = rowsOfBatch.get(batch);
    if (known !== undefined && known.column === column) return known;
    const shape = shapeOf(batch, column, layout ?? layoutFor(batch), OrderedValues.of([batch]));
    const load = tableLoad(batch.schema, loadOf(batch));
    const empty = new Rows(shape, noContents(load), KeyPlaces.for(batch.numRows), 0);
    const rows = empty.#addColumns(batch, load);
    rows.#batches = [batch];
    rowsOfBatch.set(batch, rows);
    return rows;
  }

  /** Restores a table whose rows already have row ids. */
  static restore(shape: TableShape, contents: Contents): Rows {
    return new Rows(shape, contents, KeyPlaces.for(contents.numRows), 0);
  }

  /** Its index types fit the rows. Those of a read may be narrower, after values were removed (AV-24). */
  get schema(): Schema {
    return this.#shape.schema;
  }

  get numRows(): number {
    return this.#contents.numRows;
  }

  /** The position of the key column. */
  get column(): KeyColumns {
    return this.#shape.column;
  }

  get keyColumn(): string {
    return this.#shape.keyColumn;
  }

  /**
   * Undefined unless the table is declared.
   *
   * @internal
   */
  get declaration(): TableDefinition | undefined {
    return this.#shape.definition;
  }

  get definition(): string | undefined {
    const { definition } = this.#shape;
    return definition && encodeDefinition(definition);
  }

  /** @internal */
  get indexes(): TableIndexes {
    this.#indexes ??= new TableIndexes(this.#shape, this.#contents);
    return this.#indexes;
  }

  /**
   * The same rows under a definition with the same key. New indexes are built by `verify`.
   *
   * @internal
   */
  declared(definition: TableDefinition): Rows {
    const keyColumn = plainKeyName(this.keyColumn);
    const next = new Rows(
      { ...this.#shape, definition, keyColumn },
      this.#contents,
      this.#index,
      this.#indexed,
    );
    next.#batches = this.#batches;
    next.#origin = new Origin(this.#number, NONE, this.places, NONE);
    next.#areKeysChecked = this.#areKeysChecked;
    next.indexes.adopt(this.indexes);
    return next;
  }

  /**
   * The same version with its key under this name, which is plain or inferred.
   *
   * @internal
   */
  keyedAs(keyColumn: string): Rows {
    if (keyColumn === this.keyColumn || this.#shape.definition !== undefined) return this;
    let same = renamedRows.get(this);
    if (same?.keyColumn === keyColumn) return same;
    same = new Rows({ ...this.#shape, keyColumn }, this.#contents, this.#index, this.#indexed);
    same.#number = this.#number;
    same.#batches = this.#batches;
    renamedRows.set(this, same);
    return same;
  }

  /**
   * The same rows without a definition, so that changes maintain no indexes.
   *
   * @internal
   */
  undeclared(): Rows {
    return new Rows({ ...this.#shape, definition: undefined }, this.#contents, this.#index, this.#indexed);
  }

  /**
   * The same rows and row ids with different columns. The remaining columns are shared (TB-12).
   *
   * @internal
   * @param sources for each field of `schema`, its position in this table; -1 for a new column of nulls
   */
  reshaped(schema: Schema, sources: readonly number[], definition: TableDefinition): Rows {
    const { shape, contents } = reshape(this.#shape, this.#contents, schema, sources, definition);
    const next = new Rows(shape, contents, this.#index, this.#indexed);
    const nameOf = (name: string) => schema.fields[sources.indexOf(this.#positionOf(name))]?.name ?? "";
    next.#areKeysChecked = this.#areKeysChecked;
    next.indexes.adopt(this.indexes, nameOf);
    return next;
  }

  #positionOf(column: string): number {
    return this.schema.fields.findIndex(({ name }) => name === column);
  }

  /**
   * Checks the key and builds all indexes of a declared table. Later versions then inherit them.
   *
   * @internal
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`
   */
  verify(name: string): this {
    if (this.#areKeysChecked && this.indexes.isComplete) return this;
    for (const _ of this.verifying(name));
    return this;
  }

  /**
   * Like `verify`, but incremental.
   *
   * @internal
   */
  *verifying(name: string): Generator<void, void, void> {
    if (this.#shape.definition === undefined) return;
    for (let place = 0; !this.#areKeysChecked && place < this.places; place += VERIFIED_PLACES) {
      const end = Math.min(this.places, place + VERIFIED_PLACES);
      this.#indexUpTo(end, name);
      this.#refuseNullKeys(place, end, name);
      yield;
    }
    this.#areKeysChecked = true;
    yield* this.indexes.completing(name);
  }

  /**
   * Takes the indexes of an earlier version under the same definition, which `verify` has built.
   *
   * @internal
   * @param changes the ids of all rows in which the two versions differ
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`
   */
  inheritIndexes(earlier: Rows, changes: ChangedPlaces, name: string): void {
    const known = Math.min(earlier.#indexed, changes.addedFrom);
    if (known > this.#indexed) {
      this.#index = earlier.#index;
      this.#indexed = known;
    }
    this.#indexUpToDate(name);
    this.#refuseNullKeys(changes.addedFrom, this.places, name);
    this.#areKeysChecked = true;
    this.#indexes = earlier.indexes.after(this.#shape, this.#contents, changes, name);
  }

  #refuseNullKeys(from: number, to: number, name: string): void {
    for (let place = from; place < to; place++) {
      if (this.keyAt(place) === null) throw constraintViolated(name, PRIMARY_KEY, undefined);
    }
  }

  /** Builds the indexes of this version, which derives from `base`, and enforces the definition (TB-2). */
  #follow(base: Rows, name: string): Rows {
    continueHistory(base, this, this.places, this.changesSince(base));
    if (base.#indexes === undefined || this === base) return this;
    const changes = this.changesSince(base);
    if (this.#shape.definition === undefined) {
      if (changes !== undefined)
        this.#indexes = base.#indexes.after(this.#shape, this.#contents, changes, name);
    } else if (changes === undefined) {
      this.verify(name);
    } else {
      this.inheritIndexes(base.verify(name), changes, name);
    }
    return this;
  }

  get places(): number {
    return this.#contents.places;
  }

  get chunkPlaces(): number {
    return 1 << this.#shape.chunkBits;
  }

  /** An upper bound on the bytes, items and dictionary values in each size-limited part. */
  get load(): Load {
    const { load, plain } = this.#contents.load;
    return load.map((amount) => amount + plain);
  }

  /**
   * The id of the row with this key, or -1.
   *
   * @param name the key of the table, for messages
   * @throws KhonsuError `KHONSU_KEY_COLUMN_DUPLICATE` if two rows have the same key
   */
  find(key: KeyValue, name: string): number {
    return this.#indexUpToDate(name).find(key, this);
  }

  keyAt(place: number): KeyValue | null | undefined {
    const { chunkBits } = this.#shape;
    const { chunks, stamp } = this.#contents;
    return chunks[place >>> chunkBits]?.keyAt(place & ((1 << chunkBits) - 1), stamp);
  }

  /**
   * The table with rows merged in: each replaces the row with the same key, at that row's position. The
   * others, including rows without a key, are appended in order.
   *
   * @param name the key of the table, for messages
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the rows do not fit
   * @throws KhonsuError `KHONSU_KEY_COLUMN_DUPLICATE` if two of the rows, or two rows of the table, have the
   * same key
   * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if the rows would no longer fit into one batch
   */
  upsert(batch: RecordBatch, name: string): Rows {
    this.checkSchema(batch.schema, name);
    return batch.numRows === 0 ? this : this.#knowing([batch]).#upsert(batch, name).#follow(this, name);
  }

  #upsert(batch: RecordBatch, name: string): Rows {
    const rows = this.#incoming(batch);
    this.assertUniqueAmong(rows, name);
    const load = withBatch(this.#contents.load, this.schema, batch, rows.plain);
    const index = this.#indexUpToDate(name);
    const places: number[] = [];
    const replacing: ChangedRow[] = [];
    const added: ChangedRow[] = [];
    for (let row = 0; row < rows.length; row++) {
      const key = rows.keyAt(row);
      const place = key === null ? -1 : index.find(key, this);
      if (place >= 0) places.push(place);
      (place < 0 ? added : replacing).push(rows.rowAt(row, key));
    }
    if (2 * added.length < this.chunkPlaces) return this.#change(places, replacing, added, load, NONE);
    const replaced = this.#change(places, replacing, NONE, load, NONE);
    const columns = added.length === rows.length ? batch : this.#write(added);
    return replaced.#addColumns(columns, load).#cameFrom(this, places, NONE);
  }

  /**
   * The table with some rows changed.
   *
   * @param writes at most one for each key, of rows that fit
   * @throws KhonsuError as `upsert`
   * @internal
   */
  apply(writes: readonly RowWrite[], name: string): Rows {
    const base = this.#shape.hasDictionaries ? this.#knowing(batchesIn(writes)) : this;
    const next = base.#apply(writes, name);
    return next === base ? this : next.#follow(this, name);
  }

  #apply(writes: readonly RowWrite[], name: string): Rows {
    const index = this.#indexUpToDate(name);
    const places = new Array<number>(writes.length);
    const replacing = new Array<ChangedRow>(writes.length);
    let found = 0;
    let added: readonly ChangedRow[] = NONE;
    let deletedKeys: readonly unknown[] = NONE;
    let { load } = this.#contents;
    for (let i = 0; i < writes.length; i++) {
      const write = writes[i]!;
      const { key, row } = write;
      const place = key === null ? -1 : index.find(key, this);
      if (place >= 0) {
        places[found] = place;
        replacing[found++] = row;
        if (row === DELETED) deletedKeys = appended(deletedKeys, write.plainKey);
      } else if (row !== DELETED) {
        added = appended(added, row);
      }
      load = withBatchRow(load, this.schema, row);
    }
    if (found < writes.length) places.length = replacing.length = found;
    return this.#change(places, replacing, added, load, deletedKeys);
  }

  /**
   * The table with the rows of the batch at its end. Their keys are indexed at the next lookup.
   *
   * @throws KhonsuError as `upsert`, except for keys
   */
  append(batch: RecordBatch, name: string): Rows {
    this.checkSchema(batch.schema, name);
    if (batch.numRows === 0) return this;
    const load = withBatch(this.#contents.load, this.schema, batch);
    const isFew = 2 * batch.numRows < this.chunkPlaces;
    const base = this.#knowing([batch]);
    const next = isFew ? base.#add(this.#rowsOf(batch), load, false) : base.#addColumns(batch, load);
    return next.#cameFrom(this, NONE, NONE).#follow(this, name);
  }

  /** @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if rows of this schema do not fit */
  checkSchema(schema: Schema, name: string): void {
    const shape = this.#shape;
    if (schema === shape.schema || schema === shape.lastSchema) return;
    assertRowsFit(shape.schema, schema, name);
    shape.lastSchema = schema;
  }

  /**
   * Whether rows of this schema can be added without conversion.
   *
   * @internal
   */
  fits(schema: Schema): boolean {
    const shape = this.#shape;
    if (schema === shape.schema || schema === shape.lastSchema) return true;
    if (!doRowsFit(shape.schema, schema)) return false;
    shape.lastSchema = schema;
    return true;
  }

  /**
   * @internal
   * @throws KhonsuError if two of the rows have the same key, with the code that fits this table
   */
  assertUniqueAmong(rows: IncomingRows, name: string): void {
    if (this.#shape.definition === undefined) {
      assertUnique(rows, this.column, name);
      return;
    }
    const keys = new Set<KeyValue | null>();
    for (let row = 0; row < rows.length; row++) {
      const key = rows.keyAt(row);
      if (key !== null && keys.has(key)) throw this.#duplicate(key, name);
      keys.add(key);
    }
  }

  #duplicate(key: KeyValue, name: string): Error {
    if (this.#shape.definition === undefined) return duplicateKey(this.schema, this.column, key, name);
    return constraintViolated(name, PRIMARY_KEY, describeKey(this.schema, this.column, key));
  }

  /** @throws KhonsuError `KHONSU_KEY_COLUMN_DUPLICATE` if two rows have the same key */
  assertUniqueKeys(name: string): void {
    this.#indexUpToDate(name);
  }

  /**
   * Like `assertUniqueKeys`, but incremental.
   *
   * @internal
   */
  *indexingKeys(name: string): Generator<void, void, void> {
    while (this.#indexed < this.places) {
      this.#indexUpTo(Math.min(this.places, this.#indexed + VERIFIED_PLACES), name);
      yield;
    }
  }

  /**
   * All rows in order, in at least one batch. Only chunks with rows beside their columns are
   * copied. The caller must not change the array.
   */
  batches(): readonly RecordBatch[] {
    this.#batches ??= compacting(this.#shape, this.#contents, batchesOf);
    return this.#batches;
  }

  /** All rows in one batch. They are combined at the first call. */
  toBatch(): RecordBatch {
    // A table with dictionaries may be one batch already, which only `batches` can determine.
    const batches = this.#shape.hasDictionaries ? this.batches() : this.#batches;
    if (batches?.length === 1) return batches[0]!;
    const batch = compacting(this.#shape, this.#contents, readAll);
    this.#batches = [batch];
    return batch;
  }

  /**
   * The rows after those of `base` if this table derives from `base` by appending rows; otherwise undefined.
   */
  addedTo(base: Rows): readonly RecordBatch[] | undefined {
    const { lineage, places } = base.#contents;
    if (lineage !== this.#contents.lineage || places > this.places) return undefined;
    return places === this.places ? NONE : [rowsFrom(this.#shape, this.#contents, places)];
  }

  /** The changes from the previous version to this one. */
  get lastChanges(): TableChanges | undefined {
    return this.#origin;
  }

  /**
   * The changes from `base` to this table. Undefined if this table does not derive from `base` in one step,
   * or if its rows have new ids.
   */
  changesSince(base: Rows): TableChanges | undefined {
    return this.#origin?.base === base.#number ? this.#origin : undefined;
  }

  /**
   * The row with this id as a plain object that the caller may modify; undefined if it does not exist.
   *
   * @internal
   */
  read(place: number, format: RowFormat): Record<string, unknown> | undefined {
    const { chunkBits } = this.#shape;
    const { chunks, stamp } = this.#contents;
    return chunks[place >>> chunkBits]?.read(place & ((1 << chunkBits) - 1), stamp, format);
  }

  has(place: number): boolean {
    const { chunkBits } = this.#shape;
    const { chunks, stamp } = this.#contents;
    return chunks[place >>> chunkBits]?.has(place & ((1 << chunkBits) - 1), stamp) === true;
  }

  rowsAt(places: readonly number[]): RecordBatch {
    return rowsAt(this.#shape, this.#contents, places);
  }

  /**
   * For each of these row ids, which must ascend, the number of rows before it.
   *
   * @internal
   */
  positionsOf(places: readonly number[]): readonly number[] {
    return positionsOf(this.#shape, this.#contents, places);
  }

  chunk(number: number): TableChunk | undefined {
    return chunkAt(this.#shape, this.#contents, number);
  }

  /** This version with the new values that the batches add to its ordered dictionaries. */
  #knowing(batches: readonly RecordBatch[]): Rows {
    const shape = this.#shape;
    if (!shape.hasDictionaries || batches.length === 0) return this;
    // An empty value has no dictionaries once it is encoded, so an empty table resets them too.
    const ordered =
      this.numRows === 0 ? OrderedValues.of(batches, shape.schema) : shape.ordered?.with(batches);
    if (ordered === shape.ordered) return this;
    const same = new Rows({ ...shape, ordered }, this.#contents, this.#index, this.#indexed);
    same.#number = this.#number;
    return same;
  }

  #incoming(batch: RecordBatch): IncomingRows {
    const kept = keptRowsOf(batch);
    if (kept === undefined) checkRows(batch);
    return new IncomingRows(batch, this.column, kept ?? plainCopies(batch, this.schema));
  }

  #rowsOf(batch: RecordBatch): ChangedRow[] {
    const rows = this.#incoming(batch);
    return Array.from({ length: batch.numRows }, (_, row) => rows.rowAt(row));
  }

  #indexUpToDate(name: string): KeyPlaces {
    const { places } = this.#contents;
    if (this.#indexed < places) this.#indexUpTo(places, name);
    return this.#index;
  }

  #indexUpTo(places: number, name: string): void {
    for (let place = this.#indexed; place < places; place++) {
      const key = this.keyAt(place);
      if (key === null || key === undefined) continue;
      // A refused transaction may have indexed later rows, which must not change the reported key (TX-41).
      if (this.#index.hasOther(key, place, this, place)) throw this.#duplicate(key, name);
      this.#index = this.#index.add(key, place, this);
    }
    this.#indexed = Math.max(this.#indexed, places);
  }

  /** The table with some rows replaced and others appended. All their keys are in the index, or will be. */
  #change(
    places: readonly number[],
    rows: readonly ChangedRow[],
    added: readonly ChangedRow[],
    load: TableLoad,
    deletedKeys: readonly unknown[],
  ): Rows {
    let next = places.length === 0 ? this : this.#put(places, rows, load);
    if (added.length > 0) next = next.#add(added, load, true);
    return next === this ? this : next.#cameFrom(this, places, deletedKeys);
  }

  #cameFrom(base: Rows, changed: readonly number[], deletedKeys: readonly unknown[]): Rows {
    const hasSamePlaces = base.#shape.placement === this.#shape.placement;
    this.#origin = hasSamePlaces ? new Origin(base.#number, changed, base.places, deletedKeys) : undefined;
    return this;
  }

  /** @param isIndexed whether all rows are in the index, and the new ones will be */
  #add(rows: readonly ChangedRow[], load: TableLoad, isIndexed: boolean): Rows {
    const roomy = this.#withRoomFor(rows.length);
    if (roomy !== this) return roomy.#add(rows, load, false);
    const { places } = this;
    const next = this.#put(
      rows.map((_, i) => places + i),
      rows,
      load,
    );
    if (!isIndexed) return next;
    for (const [i, { key }] of rows.entries()) {
      if (key !== null) next.#index = next.#index.add(key, places + i, next);
    }
    // The rows of this version are among those of the next one, so both can use an index that has grown.
    this.#index = next.#index;
    next.#indexed = places + rows.length;
    return next;
  }

  /** The table with the rows of the batch at its end. Only those that fill the last chunk are copied. */
  #addColumns(batch: RecordBatch, load: TableLoad): Rows {
    if (batch.numRows === 0) return this;
    const free = -this.places & (this.chunkPlaces - 1);
    if (free > 0) {
      const filled = this.#add(this.#rowsOf(batch.slice(0, free)), load, false);
      return filled.#addColumns(batch.slice(free), load);
    }
    const roomy = this.#withRoomFor(batch.numRows);
    if (roomy !== this) return roomy.#addColumns(batch, load);
    return this.#next(withColumns(this.#shape, this.#contents, batch, load));
  }

  /** This table or, if its row ids would run out, a table with the same rows and new ids. */
  #withRoomFor(rows: number): Rows {
    const { placesMax, column, definition } = this.#shape;
    const isFull = this.places + rows > placesMax && this.places > this.numRows;
    if (!isFull) return this;
    const packed = Rows.over(compacting(this.#shape, this.#contents, compactAll), column, this.#shape);
    return definition === undefined ? packed.keyedAs(this.keyColumn) : packed.declared(definition);
  }

  #put(places: readonly number[], rows: readonly ChangedRow[], load: TableLoad): Rows {
    return this.#next(withRows(this.#shape, this.#contents, places, rows, load));
  }

  /**
   * Another version of the table.
   *
   * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if its rows do not fit into one batch
   */
  #next(contents: Contents): Rows {
    const next = new Rows(this.#shape, contents, this.#index, this.#indexed);
    if (isWithinLimits(contents.load)) return next;
    // The bound counts replaced rows too, so the rows themselves may fit.
    const batch = compacting(this.#shape, contents, compactAll);
    next.#shape = widenedShape(this.#shape, batch.schema);
    contents.load = tableLoad(next.schema, loadOf(batch));
    return next;
  }

  #write(rows: readonly ChangedRow[]): RecordBatch {
    const collector = new RowCollector(this.#shape);
    for (const row of rows) collector.add(row);
    return collector.write();
  }
}

function batchesIn(writes: readonly RowWrite[]): RecordBatch[] {
  return [...new Set(writes.flatMap(({ row }) => (row.row < 0 ? [] : [row.source as RecordBatch])))];
}

/** @throws KhonsuError `KHONSU_KEY_COLUMN_DUPLICATE` if two of the rows have the same key */
export function assertUnique(rows: IncomingRows, column: KeyColumns, name: string): void {
  if (rows.length < 2) return;
  if (rows.plain === undefined && rows.length > SET_ROWS_MAX) {
    Rows.over(rows.batch, column).assertUniqueKeys(name);
    return;
  }
  const keys = new Set<KeyValue>();
  for (let row = 0; row < rows.length; row++) {
    const key = rows.keyAt(row);
    if (key === null) continue;
    if (keys.has(key)) throw duplicateKey(rows.batch.schema, column, key, name);
    keys.add(key);
  }
}
