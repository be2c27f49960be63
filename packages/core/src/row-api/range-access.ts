/**
 * Reads ranges of a table for a transaction of an embedded store, and records their read dependencies (TB-8).
 */
import type { Rows } from "../table/rows.ts";
import type { StoredValue } from "../table/stored-value.ts";
import { type IndexQuery, type IndexRange, rangeRead } from "../table-index/index-range.ts";
import { definitionOf } from "../table-rules/table-writes.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import { readCommitted, readOwn } from "../transaction/reads.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import { namesOfRange } from "./index-names.ts";
import type { RangeAccess, Selection } from "./range-reads.ts";
import { tableBy } from "./row-access.ts";
import { noteRowRead } from "./row-names.ts";
import { definingValue, visibleValue } from "./row-writes.ts";
import { RowsOperation } from "./rows-operation.ts";
import { headOf, type TableHead } from "./table-head.ts";

export class EmbeddedRanges implements RangeAccess {
  readonly #state: TransactionState;
  readonly #name: string;
  readonly #keyColumn: string;

  /** @param keyColumn the order of a table that is not declared */
  constructor(state: TransactionState, name: string, keyColumn: string) {
    this.#state = state;
    this.#name = name;
    this.#keyColumn = keyColumn;
  }

  /**
   * The read that follows records the dependency. If the table is absent no read follows, so its absence is
   * recorded.
   */
  head(): TableHead | undefined {
    return headOf(definingValue(this.#state, this.#name) ?? this.#view());
  }

  select(query: IndexQuery): Selection | undefined {
    const declared = this.#unchangedDeclared();
    const table = declared ?? this.#table();
    if (table === undefined) return undefined;
    const { indexes } = table;
    const places = indexes.select(query, this.#name);
    const isTracked =
      declared === undefined ? this.#isTrackedByRange() : this.#state.active.reads !== undefined;
    if (query.limit === 0 || !isTracked) return { table, places };
    // A read that stopped at its limit depends only on the range up to its last row.
    const last = places.length === query.limit ? places.at(-1) : undefined;
    this.#track(() => {
      const number = indexes.numberOf(query.index, this.#name);
      return rangeRead(query, last === undefined ? undefined : indexes.entryAt(number, last));
    });
    const own = this.#state.entry(this.#name)?.operation;
    const isReadCommitted = this.#state.active.level === "read-committed";
    if (!(own instanceof RowsOperation) && !isReadCommitted) return { table, places };
    for (const place of places) {
      const key = table.keyAt(place)!;
      // `readBack` also marks the transaction's own write as read, so it runs at every isolation level.
      const isOwn = own instanceof RowsOperation && own.readBack(key) !== undefined;
      // A later write of the row is based on this read (RW-11).
      if (isReadCommitted && !isOwn) noteRowRead(this.#state, this.#name, key);
    }
    return { table, places };
  }

  count(range: IndexRange): number {
    const count = this.#table()?.indexes.count(range, this.#name) ?? 0;
    if (this.#isTrackedByRange()) this.#track(() => range);
    return count;
  }

  /** The common case, which needs no merge: a declared table that the transaction has not written. */
  #unchangedDeclared(): Rows | undefined {
    if (this.#state.entry(this.#name) !== undefined) return undefined;
    const visible = visibleValue(this.#state, this.#name);
    return definitionOf(visible) === undefined ? undefined : (visible as Rows);
  }

  #table(): Rows | undefined {
    const value = this.#view();
    return (
      value &&
      (definitionOf(value) === undefined ? tableBy(value, this.#keyColumn, this.#name) : (value as Rows))
    );
  }

  /** The table with the transaction's own writes. Unless ranges are tracked, all of it counts as read. */
  #view(): StoredValue | undefined {
    const state = this.#state;
    const entry = state.entry(this.#name);
    const operation = entry?.operation;
    if (this.#isByRange()) {
      const visible = visibleValue(state, this.#name);
      return operation instanceof RowsOperation ? operation.viewOver(visible) : visible;
    }
    if (entry === undefined || operation!.kind === "ensure") return readCommitted(state, this.#name)?.value;
    if (!(operation instanceof MergeOperation) || operation.lastChanges === undefined)
      return readOwn(state, entry);
    entry.isReadBack = true;
    return operation.lastChanges.viewOver(
      operation.mergeBeforeChanges(readCommitted(state, this.#name)?.value),
    );
  }

  /**
   * Whether a read can depend on an index range instead of the whole table. Only commits to declared tables
   * produce conflict keys for index entries.
   */
  #isByRange(): boolean {
    const kind = this.#state.entry(this.#name)?.operation.kind;
    const isByRow = kind === undefined || kind === "rows" || kind === "ensure";
    return isByRow && definitionOf(visibleValue(this.#state, this.#name)) !== undefined;
  }

  #isTrackedByRange(): boolean {
    return this.#state.active.reads !== undefined && this.#isByRange();
  }

  #track(range: () => IndexRange): void {
    noteRowRead(this.#state, this.#name, undefined, () => namesOfRange(this.#name, range()));
  }
}
