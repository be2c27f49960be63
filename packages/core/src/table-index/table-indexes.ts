/**
 * The ordered indexes of one version of a table: its primary key, and the secondary indexes of its
 * definition. A version inherits the trees of its predecessor with the entries of the changed rows replaced.
 */
import type { Schema } from "apache-arrow";
import type { KeyValue } from "../arrow/key-value.ts";
import { KhonsuError } from "../errors.ts";
import { appended, NONE } from "../isolation/growing-list.ts";
import { columnsOfKey, plainKeyName } from "../row-codec/composite-key.ts";
import { isOrdered } from "../row-codec/row-type.ts";
import { constraintViolated, type IndexDefinition, type TableDefinition } from "../table/definition.ts";
import { showKey } from "../table/key-column.ts";
import type { KeyPlaces } from "../table/key-places.ts";
import type { ChangedPlaces } from "../table/row-table.ts";
import type { Contents } from "../table/table-contents.ts";
import type { TableShape } from "../table/table-shape.ts";
import { sortedPlaces } from "./build-index.ts";
import { DeferredTree, type OutdatedEntry } from "./deferred-tree.ts";
import { IndexEntries, IndexPlan } from "./index-entries.ts";
import type { IndexQuery, IndexRange } from "./index-range.ts";
import { collect, type IndexTree, rankOf, treeOf } from "./index-tree.ts";
import { comparePrefixes, type SortValue } from "./sort-value.ts";
import { hashAll, hashChanged, uniqueKeyOf } from "./unique-values.ts";

/** If more than one in this many rows has changed, sorting all rows is faster than updating entries. */
export const ROWS_PER_CHANGE_MIN = 8;
const CHANGES_MIN = 64;
const SHORT_PAGE_ROWS = 32;

const plansOfShape = new WeakMap<TableShape, readonly IndexPlan[]>();

function plansOf(shape: TableShape): readonly IndexPlan[] {
  let plans = plansOfShape.get(shape);
  if (plans === undefined) {
    const { schema, keyColumn, definition } = shape;
    const key =
      definition?.key ??
      (typeof shape.column === "number" ? [plainKeyName(keyColumn)] : columnsOfKey(keyColumn));
    // The hash index of the keys enforces that they are unique.
    const primary: IndexDefinition = { name: "", on: key, unique: false };
    plans = [primary, ...(definition?.indexes ?? [])].map((index) => new IndexPlan(schema, key, index));
    plansOfShape.set(shape, plans);
  }
  return plans;
}

/** One index in one version. Versions share it until an entry changes. */
class BuiltIndex {
  readonly tree: DeferredTree;
  /** Only a unique index has one. */
  readonly hash: KeyPlaces | undefined;

  constructor(tree: DeferredTree, hash: KeyPlaces | undefined) {
    this.tree = tree;
    this.hash = hash;
  }
}

export class TableIndexes {
  readonly plans: readonly IndexPlan[];
  readonly #shape: TableShape;
  readonly #contents: Contents;
  /** By position in `plans`. Undefined: not built yet. */
  readonly #built: (BuiltIndex | undefined)[];

  /** @param plans the plans of the shape, if the caller already has them */
  constructor(shape: TableShape, contents: Contents, plans = plansOf(shape)) {
    this.plans = plans;
    this.#shape = shape;
    this.#contents = contents;
    this.#built = new Array(plans.length);
  }

  get isComplete(): boolean {
    return !this.#built.includes(undefined);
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
      if (this.#built[number] === undefined) continue;
      if (isRebuilt && changes.addedFrom < contents.places) next.#indexOf(number, table);
      else next.#built[number] = this.#changed(number, next, changes, table);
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
      this.#built[number] ??= other.#built[same];
    }
  }

  /** The ids of the rows that the query selects, in its order. */
  select(query: IndexQuery, table: string): number[] {
    const number = this.numberOf(query.index, table);
    const entries = this.#entries(number);
    const hash = this.plans[number]!.definition.unique ? this.#indexOf(number, table).hash : undefined;
    const key = hash && query.limit > 0 ? exactKeyOf(query, this.plans[number]!) : null;
    if (key !== null) {
      const place = hash!.find(key, entries);
      return place < 0 ? [] : [place];
    }
    const tree = this.#orderedTree(number, table);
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
    const { plans } = this;
    for (let number = 0; number < plans.length; number++) {
      if (plans[number]!.definition.name === index) return number;
    }
    throw unknownIndex(table, index, this.#shape.definition);
  }

  #orderedTree(number: number, table: string): IndexTree {
    if (number === 0) checkOrderedKey(this.#shape.schema, this.plans[0]!, table);
    return this.#indexOf(number, table).tree.current(this.#entries(number));
  }

  #entries(number: number): IndexEntries {
    return new IndexEntries(this.plans[number]!, this.#contents, this.#shape.chunkBits);
  }

  #indexOf(number: number, table: string): BuiltIndex {
    if (this.#built[number] === undefined) for (const _ of this.#building(number, table));
    return this.#built[number]!;
  }

  *#building(number: number, table: string): Generator<void, void, void> {
    if (this.#built[number] !== undefined) return;
    const { columns, definition } = this.plans[number]!;
    const entries = this.#entries(number);
    const hash = definition.unique ? yield* hashAll(entries) : undefined;
    if (typeof hash === "number") throw this.#duplicate(number, hash, table);
    const tree = yield* treeOf(yield* sortedPlaces(entries, columns.length), entries);
    this.#built[number] = new BuiltIndex(new DeferredTree(tree, entries.places), hash);
  }

  #changed(number: number, next: TableIndexes, changes: ChangedPlaces, table: string): BuiltIndex {
    const built = this.#built[number]!;
    const after = next.#entries(number);
    const outdated = changes.changed.length === 0 ? NONE : this.#outdated(number, after, changes.changed);
    if (outdated.length === 0 && changes.addedFrom === after.places) return built;
    let hash: KeyPlaces | number | undefined = built.hash;
    if (hash !== undefined) {
      const places = outdated.map(({ place }) => place);
      for (let place = changes.addedFrom; place < after.places; place++) places.push(place);
      hash = hashChanged(hash, after, places);
      if (typeof hash === "number") throw next.#duplicate(number, hash, table);
    }
    return new BuiltIndex(built.tree.after(outdated, after), hash);
  }

  /** The entries of this version that a later one does not have. */
  #outdated(number: number, after: IndexEntries, changed: readonly number[]): readonly OutdatedEntry[] {
    const before = this.#entries(number);
    let outdated: readonly OutdatedEntry[] = NONE;
    for (const place of changed) {
      const isThere = after.has(place);
      // A row keeps its key, so the order of keys changes only when rows are inserted or deleted.
      if (isThere && number === 0) continue;
      const entry = before.at(place);
      if (!isThere || after.compare(place, entry) !== 0) outdated = appended(outdated, { place, entry });
    }
    return outdated;
  }

  #duplicate(number: number, place: number, table: string): KhonsuError {
    const { definition } = this.plans[number]!;
    const values = this.entryAt(number, place).slice(0, definition.on.length);
    return duplicateIn(this.#shape.schema, definition, values, table);
  }
}

/** The hash key of a range that fixes each column of a unique index to a value; otherwise null. */
function exactKeyOf({ low, high }: IndexRange, { definition }: IndexPlan): KeyValue | null {
  const { length } = definition.on;
  const isExact =
    !low.isAfter && high.isAfter && low.values.length === length && high.values.length === length;
  return isExact && comparePrefixes(low.values, high.values) === 0 ? uniqueKeyOf(low.values) : null;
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

export function unknownIndex(
  table: string,
  index: string,
  definition: TableDefinition | undefined,
): KhonsuError {
  const names = (definition?.indexes ?? []).map(({ name }) => JSON.stringify(name));
  const known = names.length === 0 ? "" : `, only ${names.join(", ")}`;
  const advice = definition?.retiredIndexes.includes(index)
    ? "It was dropped, and defineTable adds it only with { reuseNames: true }"
    : "defineTable adds it";
  const message = `${JSON.stringify(table)} has no index ${JSON.stringify(index)}${known}. ${advice}`;
  return new KhonsuError("KHONSU_SCHEMA_MISMATCH", message);
}

function checkOrderedKey({ fields }: Schema, { columns }: IndexPlan, table: string): void {
  const unordered = columns.find(({ position }) => !isOrdered(fields[position]!.type));
  if (unordered === undefined) return;
  const message = `Cannot read a range of ${JSON.stringify(table)}: its key ${unordered.name} has no order`;
  throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", message);
}
