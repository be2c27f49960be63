/**
 * The ordered indexes of one version of a table: its primary key, and the secondary indexes of its
 * definition. A version inherits the trees of its predecessor with the entries of the changed rows replaced.
 */
import type { Schema } from "apache-arrow";
import { KhonsuError } from "../errors.ts";
import { columnsOfKey } from "../row-codec/composite-key.ts";
import { isOrdered } from "../row-codec/row-type.ts";
import { constraintViolated, type IndexDefinition } from "../table/definition.ts";
import { showKey } from "../table/key-column.ts";
import type { ChangedPlaces } from "../table/row-table.ts";
import type { Contents } from "../table/table-contents.ts";
import type { TableShape } from "../table/table-shape.ts";
import { sortedPlaces } from "./build-index.ts";
import { IndexEntries, IndexPlan } from "./index-entries.ts";
import type { IndexQuery, IndexRange } from "./index-range.ts";
import { collect, type IndexTree, rankOf, treeOf, withEntry, withoutEntry } from "./index-tree.ts";
import type { SortValue } from "./sort-value.ts";

/** If more than one in this many rows has changed, sorting all rows is faster than updating entries. */
const ROWS_PER_CHANGE_MIN = 8;
const CHANGES_MIN = 64;
const SHORT_PAGE_ROWS = 32;

const plansOfShape = new WeakMap<TableShape, readonly IndexPlan[]>();

function plansOf(shape: TableShape): readonly IndexPlan[] {
  let plans = plansOfShape.get(shape);
  if (plans === undefined) {
    const { schema, keyColumn, definition } = shape;
    const key = definition?.key ?? (typeof shape.column === "number" ? [keyColumn] : columnsOfKey(keyColumn));
    // The hash index of the keys enforces that they are unique.
    const primary: IndexDefinition = { name: "", on: key, unique: false };
    plans = [primary, ...(definition?.indexes ?? [])].map((index) => new IndexPlan(schema, key, index));
    plansOfShape.set(shape, plans);
  }
  return plans;
}

export class TableIndexes {
  readonly plans: readonly IndexPlan[];
  readonly #shape: TableShape;
  readonly #contents: Contents;
  /** By position in `plans`. Undefined: not built yet. */
  readonly #trees: (IndexTree | undefined)[];

  /** @param plans the plans of the shape, if the caller already has them */
  constructor(shape: TableShape, contents: Contents, plans = plansOf(shape)) {
    this.plans = plans;
    this.#shape = shape;
    this.#contents = contents;
    this.#trees = plans.map(() => undefined);
  }

  get isComplete(): boolean {
    return !this.#trees.includes(undefined);
  }

  get places(): number {
    return this.#contents.places;
  }

  get numRows(): number {
    return this.#contents.numRows;
  }

  has(place: number): boolean {
    const { chunkBits } = this.#shape;
    const { chunks, stamp } = this.#contents;
    return chunks[place >>> chunkBits]?.has(place & ((1 << chunkBits) - 1), stamp) === true;
  }

  /** Builds the missing trees incrementally. @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` */
  *completing(table: string): Generator<void, void, void> {
    for (let number = 0; number < this.plans.length; number++) yield* this.#building(number, table);
  }

  /**
   * The indexes of a later version with the same row ids. Indexes that are not built yet stay unbuilt.
   *
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`
   */
  after(shape: TableShape, contents: Contents, changes: ChangedPlaces, table: string): TableIndexes {
    const next = new TableIndexes(shape, contents, shape === this.#shape ? this.plans : undefined);
    const count = changes.changed.length + contents.places - changes.addedFrom;
    const isRebuilt = count > CHANGES_MIN && count * ROWS_PER_CHANGE_MIN > contents.numRows;
    for (let number = 0; number < this.plans.length; number++) {
      if (this.#trees[number] === undefined) continue;
      if (isRebuilt && changes.addedFrom < contents.places) next.#treeOf(number, table);
      else next.#trees[number] = this.#changed(number, next, changes, table);
    }
    return next;
  }

  /**
   * Takes the trees of the same rows under another definition or other column names.
   *
   * @param nameOf returns the new name of a column
   */
  adopt(other: TableIndexes, nameOf: (column: string) => string = (column) => column): void {
    for (const [number, { columns, definition }] of this.plans.entries()) {
      const same = other.plans.findIndex(
        (plan) =>
          plan.definition.unique === definition.unique &&
          plan.definition.on.length === definition.on.length &&
          plan.columns.length === columns.length &&
          plan.columns.every(({ name }, i) => nameOf(name) === columns[i]!.name),
      );
      this.#trees[number] ??= other.#trees[same];
    }
  }

  /** The ids of the rows that the query selects, in its order. */
  select(query: IndexQuery, table: string): number[] {
    const number = this.numberOf(query.index, table);
    const tree = this.#orderedTree(number, table);
    const entries = this.#entries(number);
    const { low, high, isReverse } = query;
    // A short page is read from its start and then truncated, which saves the search for its other end.
    const isShort = query.limit <= SHORT_PAGE_ROWS;
    const limit = isShort ? query.limit : Math.min(query.limit, this.count(query, table));
    const places = collect(tree, isReverse ? high : low, isReverse ? -1 : 1, limit, entries, []);
    const { values, isAfter } = isReverse ? low : high;
    while (isShort && places.length > 0) {
      const order = entries.compare(places[places.length - 1]!, values);
      if ((order < 0 || (order === 0 && isAfter)) !== isReverse) break;
      places.pop();
    }
    return places;
  }

  count(range: IndexRange, table: string): number {
    const number = this.numberOf(range.index, table);
    const [tree, entries] = [this.#orderedTree(number, table), this.#entries(number)];
    return Math.max(0, rankOf(tree, range.high, entries) - rankOf(tree, range.low, entries));
  }

  /** The entry of a row, by row id, in the index with this number. */
  entryAt(number: number, place: number): SortValue[] {
    return this.#entries(number).at(place);
  }

  /** @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the table has no such index */
  numberOf(index: string, table: string): number {
    const number = this.plans.findIndex(({ definition }) => definition.name === index);
    if (number < 0) throw unknownIndex(table, index);
    return number;
  }

  #orderedTree(number: number, table: string): IndexTree {
    if (number === 0) checkOrderedKey(this.#shape.schema, this.plans[0]!, table);
    return this.#treeOf(number, table);
  }

  #entries(number: number): IndexEntries {
    return new IndexEntries(this.plans[number]!, this.#contents, this.#shape.chunkBits);
  }

  #treeOf(number: number, table: string): IndexTree {
    if (this.#trees[number] === undefined) for (const _ of this.#building(number, table));
    return this.#trees[number]!;
  }

  *#building(number: number, table: string): Generator<void, void, void> {
    if (this.#trees[number] !== undefined) return;
    const { columns, definition } = this.plans[number]!;
    const entries = this.#entries(number);
    const uniqueParts = definition.unique ? definition.on.length : 0;
    const { places, duplicate } = yield* sortedPlaces(entries, columns.length, uniqueParts, this);
    if (duplicate !== undefined)
      throw this.#duplicate(number, entries.at(duplicate).slice(0, uniqueParts), table);
    this.#trees[number] = yield* treeOf(places, entries);
  }

  /**
   * All old entries are removed before the new ones are added, so one operation may swap two unique values
   * (TB-7).
   */
  #changed(
    number: number,
    next: TableIndexes,
    { changed, addedFrom }: ChangedPlaces,
    table: string,
  ): IndexTree {
    const [before, after] = [this.#entries(number), next.#entries(number)];
    const moved: number[] = [];
    let tree = this.#trees[number]!;
    for (const place of changed) {
      const isThere = next.has(place);
      // A row keeps its key, so the order of keys changes only when rows are inserted or deleted.
      if (isThere && number === 0) continue;
      const entry = before.at(place);
      if (isThere && after.compare(place, entry) === 0) continue;
      tree = withoutEntry(tree, entry, place);
      if (isThere) moved.push(place);
    }
    for (let place = addedFrom; place < next.places; place++) if (next.has(place)) moved.push(place);
    const { unique, on } = this.plans[number]!.definition;
    for (const place of moved) {
      const entry = after.at(place);
      const values = unique ? entry.slice(0, on.length) : undefined;
      if (values !== undefined && !values.includes(null)) {
        const other = collect(tree, { values, isAfter: false }, 1, 1, after, [])[0];
        if (other !== undefined && after.compare(other, values) === 0)
          throw this.#duplicate(number, values, table);
      }
      tree = withEntry(tree, entry, place, after);
    }
    return tree;
  }

  #duplicate(number: number, values: readonly SortValue[], table: string): KhonsuError {
    return duplicateIn(this.#shape.schema, this.plans[number]!.definition, values, table);
  }
}

/** The error for two rows with these values in a unique index. */
export function duplicateIn(
  { fields }: Schema,
  { name, on }: IndexDefinition,
  values: readonly SortValue[],
  table: string,
): KhonsuError {
  const shown = values.map((value, i) => showKey(fields.find((field) => field.name === on[i])!.type, value!));
  return constraintViolated(table, name, shown.length === 1 ? shown[0]! : `[${shown.join(", ")}]`);
}

export function unknownIndex(table: string, index: string): KhonsuError {
  const message = `${JSON.stringify(table)} has no index ${JSON.stringify(index)}. defineTable adds it`;
  return new KhonsuError("KHONSU_SCHEMA_MISMATCH", message);
}

function checkOrderedKey({ fields }: Schema, { columns }: IndexPlan, table: string): void {
  const unordered = columns.find(({ position }) => !isOrdered(fields[position]!.type));
  if (unordered === undefined) return;
  const message = `Cannot read a range of ${JSON.stringify(table)}: its key ${unordered.name} has no order`;
  throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", message);
}
