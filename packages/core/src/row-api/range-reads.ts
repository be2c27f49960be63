/**
 * Pages, counts and uniqueness checks over the indexes of a table, for every kind of store. A store whose
 * reads are synchronous gets synchronous results.
 */
import type { RecordBatch } from "apache-arrow";
import { KhonsuError } from "../errors.ts";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import { codecsOf } from "../row-codec/plain-columns.ts";
import type { SomeRowType } from "../row-codec/row-type.ts";
import { checkCount } from "../store/options.ts";
import { DELETED } from "../table/changed-row.ts";
import { constraintViolated, PRIMARY_KEY } from "../table/definition.ts";
import { describeKey, keyColumnIndex } from "../table/key-column.ts";
import type { RowWrite } from "../table/row-write.ts";
import type { Rows } from "../table/rows.ts";
import { entryColumns } from "../table-index/index-entries.ts";
import {
  type Bound,
  compareBounds,
  decodeCursor,
  encodeCursor,
  FIRST,
  type IndexQuery,
  type IndexRange,
  LAST,
} from "../table-index/index-range.ts";
import { plainSortReader, type SortValue, sortReader } from "../table-index/sort-value.ts";
import { duplicateIn, unknownIndex } from "../table-index/table-indexes.ts";
import { andThen, type MaybePromise } from "../transaction/promise.ts";
import { refuseUnknownOptions } from "../unknown-options.ts";
import type { Page, PageOptions, RangeOptions } from "./table-api.ts";
import type { TableHead } from "./table-head.ts";

/**
 * The rows that a query has selected.
 *
 * @internal
 */
export interface Selection {
  readonly table: Rows;
  readonly places: readonly number[];
}

/**
 * The reads of one table in one transaction, with its own writes. The store records their read dependencies.
 *
 * @internal
 */
export interface RangeAccess {
  head(): MaybePromise<TableHead | undefined>;
  /** Undefined if the table is absent. */
  select(query: IndexQuery): MaybePromise<Selection | undefined>;
  count(range: IndexRange): MaybePromise<number>;
}

const RANGE_OPTIONS = ["prefix", "from", "to"];
const PAGE_OPTIONS = [...RANGE_OPTIONS, "reverse", "limit", "after"];

/** @internal */
export class RangeReads<R extends object> {
  readonly #access: RangeAccess;
  readonly #name: string;
  readonly #type: SomeRowType<R>;

  constructor(access: RangeAccess, name: string, type: SomeRowType<R>) {
    this.#access = access;
    this.#name = name;
    this.#type = type;
  }

  /** @param index "" for the primary key */
  page(index: string, options: PageOptions): MaybePromise<Page<R>> {
    refuseUnknownOptions("page", options, PAGE_OPTIONS);
    const { limit = Number.POSITIVE_INFINITY, after } = options;
    if (limit !== Number.POSITIVE_INFINITY) checkCount("limit", limit);
    return andThen(this.#select(index, options), (selection) => {
      if (selection === undefined) return { rows: [], cursor: undefined };
      const { table, places } = selection;
      const last = places.length === limit ? places.at(-1) : undefined;
      const entry =
        last === undefined
          ? undefined
          : table.indexes.entryAt(table.indexes.numberOf(index, this.#name), last);
      const cursor = entry === undefined ? (limit === 0 ? after : undefined) : encodeCursor(index, entry);
      return { rows: this.#rowsOf(selection), cursor };
    });
  }

  get(index: string, value: unknown): MaybePromise<R | undefined> {
    const prefix = Array.isArray(value) ? value : [value];
    return andThen(
      this.#select(index, { prefix, limit: 1 }, true),
      (found) => found && this.#rowsOf(found)[0],
    );
  }

  count(index: string, range: RangeOptions): MaybePromise<number> {
    refuseUnknownOptions("count", range, RANGE_OPTIONS);
    return andThen(this.#access.head(), (head) =>
      head === undefined ? 0 : this.#access.count(this.#query(head, index, range)),
    );
  }

  /** The writes that delete the rows in a range. */
  deletions(index: string, range: RangeOptions): MaybePromise<RowWrite[]> {
    refuseUnknownOptions("delete", range, RANGE_OPTIONS);
    const type = this.#type;
    return andThen(this.#select(index, range), (selection) => {
      if (selection === undefined) return [];
      // Reading the rows rejects keys that are not exact.
      if (type.mayRoundKeys) this.#rowsOf(selection);
      const { format } = type.bind(selection.table.schema);
      return selection.places.flatMap((place) => {
        const plainKey = type.storedKeyOf(format.detach(selection.table.read(place, format)!));
        const key = type.keyOfStored(plainKey);
        return key === null ? [] : [{ key, row: DELETED, plainKey }];
      });
    });
  }

  /**
   * Rejects a row that duplicates another row's values in a unique index. The commit checks that again
   * (TB-6).
   *
   * @param changed the columns that the write has changed; undefined for all
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`
   */
  checkUnique(head: TableHead | undefined, write: RowWrite, changed?: KeptRow): MaybePromise<void> {
    let checked: MaybePromise<void> | undefined;
    for (const index of head?.definition?.indexes ?? []) {
      if (!index.unique || (changed !== undefined && !index.on.some((name) => Object.hasOwn(changed, name))))
        continue;
      const values = index.on.map((name) => this.#valueIn(write, name));
      if (values.includes(null)) continue;
      const [low, high] = [
        { values, isAfter: false },
        { values, isAfter: true },
      ];
      const select = () => this.#access.select({ index: index.name, low, high, isReverse: false, limit: 1 });
      checked = andThen(andThen(checked, select), (found) => {
        if (!found?.places.some((place) => found.table.keyAt(place) !== write.key)) return;
        throw duplicateIn(head!.schema, index, values, this.#name);
      });
    }
    return checked;
  }

  /** The error for an `insert` of a key that already exists. */
  takenKey({ key }: RowWrite): KhonsuError {
    const { schema, keyColumn } = this.#type;
    const column = keyColumnIndex(schema, keyColumn, this.#name);
    return constraintViolated(this.#name, PRIMARY_KEY, describeKey(schema, column, key!));
  }

  /** Also null for a column that the row type lacks, which only the commit can check. */
  #valueIn({ row: { source, row } }: RowWrite, name: string): SortValue {
    const { schema, format } = this.#type;
    const position = format.names.indexOf(name);
    if (position < 0) return null;
    if (row < 0) return plainSortReader(schema, position)((source as KeptRow)[name]);
    return sortReader(schema.fields[position]!.type)((source as RecordBatch).data.children[position]!, row);
  }

  #select(index: string, options: PageOptions, isExact = false): MaybePromise<Selection | undefined> {
    return andThen(
      this.#access.head(),
      (head) => head && this.#access.select(this.#query(head, index, options, isExact)),
    );
  }

  #rowsOf({ table, places }: Selection): R[] {
    const type = this.#type;
    if (type.mayRoundKeys) return [...type.each([table.rowsAt(places)])];
    const binding = type.bind(table.schema);
    return places.map((place) => binding.present(table.read(place, binding.format)!) as R);
  }

  /** @param isExact whether the prefix must have a value for each indexed column */
  #query(head: TableHead, index: string, options: PageOptions, isExact = false): IndexQuery {
    const key = head.definition?.key ?? this.#type.keyColumns;
    const found = index === "" ? { on: key } : head.definition?.indexes.find(({ name }) => name === index);
    if (found === undefined) throw unknownIndex(this.#name, index);
    const columns = entryColumns(key, found.on);
    const { prefix, from, to, after, reverse = false, limit = Number.POSITIVE_INFINITY } = options;
    if (isExact && prefix!.length !== found.on.length)
      throw invalidRange("get takes a value for each of", found.on);
    let [low, high] = [FIRST, LAST];
    const narrow = (bound: Bound, isLow: boolean) => {
      if (isLow && compareBounds(bound, low) > 0) low = bound;
      else if (!isLow && compareBounds(bound, high) < 0) high = bound;
    };
    if (prefix !== undefined) {
      const values = this.#valuesOf(head, columns, prefix, "prefix");
      [low, high] = [
        { values, isAfter: false },
        { values, isAfter: true },
      ];
    }
    if (from !== undefined)
      narrow({ values: this.#valuesOf(head, columns, from, "from"), isAfter: false }, true);
    if (to !== undefined) narrow({ values: this.#valuesOf(head, columns, to, "to"), isAfter: false }, false);
    if (after !== undefined)
      narrow({ values: decodeCursor(index, after, columns.length), isAfter: !reverse }, !reverse);
    return { index, low, high, isReverse: reverse, limit };
  }

  #valuesOf(
    head: TableHead,
    columns: readonly string[],
    given: readonly unknown[],
    option: string,
  ): SortValue[] {
    if (!Array.isArray(given) || given.length > columns.length || given.includes(undefined)) {
      throw invalidRange(`${option} must be an array with values for a prefix of`, columns);
    }
    return given.map((value, i) => {
      if (value === null) return null;
      const own = this.#type.format.names.indexOf(columns[i]!);
      const { schema } = own < 0 ? head : this.#type;
      const position = own < 0 ? schema.fields.findIndex(({ name }) => name === columns[i]) : own;
      const stored = codecsOf(schema)[position]!.keep(own < 0 ? value : this.#type.storedValue(own, value));
      return plainSortReader(schema, position)(stored);
    });
  }
}

function invalidRange(why: string, columns: readonly string[]): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_RANGE", `Cannot select rows: ${why} ${columns.join(", ")}`);
}
