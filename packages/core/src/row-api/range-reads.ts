/**
 * Pages, counts and uniqueness checks over the indexes of a table, for a store whose reads are asynchronous.
 */
import type { RecordBatch } from "apache-arrow";
import type { KhonsuError } from "../errors.ts";
import type { SomeRowType } from "../row-codec/row-type.ts";
import type { StoredRow } from "../row-codec/stored-rows.ts";
import { DELETED } from "../table/changed-row.ts";
import { constraintViolated, PRIMARY_KEY } from "../table/definition.ts";
import { keysIn } from "../table/incoming-rows.ts";
import { describeKey, keyColumnIndex } from "../table/key-column.ts";
import type { RowWrite } from "../table/row-write.ts";
import { entryReader, type IndexedBy } from "../table-index/index-entries.ts";
import { duplicateIn } from "../table-index/index-errors.ts";
import { encodeCursor, type IndexQuery, type IndexRange } from "../table-index/index-range.ts";
import { plainSortReader, type SortValue, sortReader } from "../table-index/sort-value.ts";
import { andThen, type MaybePromise } from "../transaction/promise.ts";
import {
  checkPageOptions,
  checkRangeOptions,
  firstWith,
  type QueryBuilder,
  queryBuilder,
} from "./range-query.ts";
import type { Page, PageOptions, RangeOptions } from "./table-api.ts";
import type { TableMetadata } from "./table-metadata.ts";

/**
 * The rows that a query has selected.
 *
 * @internal
 */
export interface Selection extends IndexedBy {
  /** In the order of the query. */
  readonly rows: RecordBatch;
}

/**
 * The reads of one table in one transaction, with its own writes. The store records their read dependencies.
 *
 * @internal
 */
export interface RangeAccess {
  head(): MaybePromise<TableMetadata | undefined>;
  /** Undefined if the table is absent. */
  select(query: IndexQuery): MaybePromise<Selection | undefined>;
  count(range: IndexRange): MaybePromise<number>;
}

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
    checkPageOptions(options);
    const { limit = Number.POSITIVE_INFINITY, after } = options;
    return andThen(this.#select(index, options), (selection) => {
      if (selection === undefined) return { rows: [], cursor: undefined };
      const { rows } = selection;
      const isFull = limit > 0 && rows.numRows === limit;
      const entry = isFull ? entryReader(rows, selection, index, this.#name)(limit - 1) : undefined;
      const cursor = entry === undefined ? (limit === 0 ? after : undefined) : encodeCursor(index, entry);
      return { rows: this.#rowsOf(selection), cursor };
    });
  }

  get(index: string, value: unknown): MaybePromise<R | undefined> {
    const head = this.#access.head();
    if (head instanceof Promise) return head.then((known) => this.#get(known, index, value));
    return this.#get(head, index, value);
  }

  /** It avoids `andThen`, whose closures would take a tenth of the time of an embedded lookup. */
  #get(head: TableMetadata | undefined, index: string, value: unknown): MaybePromise<R | undefined> {
    if (head === undefined) return undefined;
    const found = this.#access.select(
      this.#builder(head, index).first(Array.isArray(value) ? value : [value]),
    );
    if (found instanceof Promise) return found.then((selection) => selection && this.#rowsOf(selection)[0]);
    return found && this.#rowsOf(found)[0];
  }

  count(index: string, range: RangeOptions): MaybePromise<number> {
    checkRangeOptions("count", range);
    return andThen(this.#access.head(), (head) =>
      head === undefined ? 0 : this.#access.count(this.#builder(head, index).range(range)),
    );
  }

  /** The writes that delete the rows in a range. */
  deletions(index: string, range: RangeOptions): MaybePromise<RowWrite[]> {
    checkRangeOptions("delete", range);
    const type = this.#type;
    return andThen(this.#select(index, range), (selection) => {
      if (selection === undefined) return [];
      // Reading the rows rejects keys that are not exact.
      if (type.mayRoundKeys) this.#rowsOf(selection);
      const { data, numRows, schema } = selection.rows;
      const { format } = type.bind(schema);
      return Array.from({ length: numRows }, (_, row) => format.read(data.children, row)).flatMap(
        (stored) => {
          const plainKey = type.storedKeyOf(format.detach(stored));
          const key = type.keyOfStored(plainKey);
          return key === null ? [] : [{ key, row: DELETED, plainKey }];
        },
      );
    });
  }

  /**
   * Rejects a row that duplicates another row's values in a unique index. The commit checks that again
   * (TB-6).
   *
   * @param changed the columns that the write has changed; undefined for all
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`
   */
  checkUnique(head: TableMetadata | undefined, write: RowWrite, changed?: StoredRow): MaybePromise<void> {
    let checked: MaybePromise<void> | undefined;
    for (const index of head?.definition?.indexes ?? []) {
      if (!index.unique || (changed !== undefined && !index.on.some((name) => Object.hasOwn(changed, name))))
        continue;
      const values = index.on.map((name) => this.#valueIn(write, name));
      if (values.includes(null)) continue;
      const select = () => this.#access.select(firstWith(index.name, values));
      checked = andThen(andThen(checked, select), (found) => {
        const keys = found === undefined ? [] : keysIn(found.rows, found.keyColumn, this.#name);
        if (keys.every((key) => key === write.key)) return;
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
    if (row < 0) return plainSortReader(schema, position)((source as StoredRow)[name]);
    return sortReader(schema.fields[position]!.type)((source as RecordBatch).data.children[position]!, row);
  }

  #select(index: string, options: PageOptions): MaybePromise<Selection | undefined> {
    return andThen(
      this.#access.head(),
      (head) => head && this.#access.select(this.#builder(head, index).range(options)),
    );
  }

  #builder(head: TableMetadata, index: string): QueryBuilder {
    return queryBuilder(this.#type, head, index, this.#name);
  }

  #rowsOf({ rows }: Selection): R[] {
    return [...this.#type.each([rows])];
  }
}
