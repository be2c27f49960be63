/**
 * What a commit verifies for the rules, at every isolation level (TB-23). It is apart from `TableStore`
 * because only a write with rules or partitions may add a guard. The methods take keys as they are stored.
 */
import type { Cells } from "../cells/cell.ts";
import type { IndexLayout } from "../engine/indexes/index-layout.ts";
import { FIRST, type IndexQuery, type IndexRange, LAST } from "../table/index-range.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { DeclaredTable } from "./table-store.ts";

/** @internal */
export interface IndexedTable extends DeclaredTable {
  /** The primary key, and then the indexes of the definition. */
  readonly indexes: readonly IndexLayout[];
}

/** @internal */
export interface TableGuards {
  /** The commit fails unless the key then has the rules under which it was first written (TB-19). */
  guardRules(key: string): void;
  /** Like `guardRules`, for a key that gets rules. Rejects unless all its replicas can store them. */
  requireRules(key: string): MaybePromise<void>;
  /**
   * The commit fails if another one has changed rows in the range since now.
   *
   * @param range undefined for only the columns and the definition
   */
  guardRange(key: string, range: IndexRange | undefined): void;
  /**
   * Whether a row has these values in a unique index. If so, the commit fails only if none has them then.
   *
   * @param index the number of the index
   */
  hasParent(key: string, table: IndexedTable, index: number, cells: Cells): MaybePromise<boolean>;
  /**
   * Whether a row is in the range. That is no read of the transaction, and its own new rows may not count.
   *
   * @param isGuarded whether the commit fails if another one has changed the range since now
   */
  hasRowIn(
    key: string,
    table: IndexedTable,
    index: number,
    query: IndexQuery,
    isGuarded: boolean,
  ): MaybePromise<boolean>;
  /** Whether the transaction has written all rows of the key, so that it reads them without a conflict. */
  hasReplaced(key: string): boolean;
  /** Whether the transaction is certain to conflict with another commit of the key, having used all of it. */
  dependsOn(key: string): boolean;
  /** A name for a new sequence, which no other call in any store returns. */
  uniqueName(): string;
}

/** @internal */
export const ALL_ROWS: IndexRange = { index: "", low: FIRST, high: LAST };
