/** The rows of a key that a `TableStore` has opened. */

import type { PendingRow, RowBuffer } from "../engine/row-buffer.ts";
import type { Table } from "../engine/table.ts";
import type { Found } from "../engine/table-reader.ts";
import type { RowKey } from "../row-codec/row-key.ts";
import type { SomeRowType } from "../schema/row-type.ts";
import type { IndexQuery, IndexRange } from "../table/index-range.ts";
import type { PartitionFilter } from "../table/partition-layout.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import type { HeapGuard } from "./heap-use.ts";

/**
 * A table as one transaction sees it by one key. Reads include its own writes, and are recorded.
 *
 * @internal
 */
export interface TableAccess {
  /** Defines the positions of cells and the numbers of indexes. Only an embedded store has rows in it. */
  readonly table: Table;
  /** The transaction's changes on top of the table. */
  readonly buffer: RowBuffer | undefined;
  /** False if the table is known to be absent. */
  readonly exists: boolean;
  /** False once the table has to be opened again. */
  readonly isCurrent: boolean;
  /** Whether the table is known to have rules. */
  readonly hasRules: boolean;
  /** Whether an update writes all columns of its row type. */
  readonly writesWholeRows: boolean;
  /** Records a read of the definition, which each other read includes. */
  noteRead(): unknown;
  /** Records the reads that an error may depend on, and returns the error (RW-21). */
  noteRefusal(error: unknown): unknown;
  /** @param isLookup whether the program does not get the row, so that the baseline stays (RW-11) */
  find(key: RowKey, isLookup?: boolean): Found | undefined;
  /** True if the row exists, or if only the commit can tell. This is no read. */
  mayHave(key: RowKey): boolean;
  /**
   * @param index the number of the query's index
   * @param within for a partitioned table, the partitions whose rows the caller needs
   */
  select(index: number, query: IndexQuery, isLookup?: boolean, within?: PartitionFilter): readonly Found[];
  count(index: number, range: IndexRange): number;
  /** The id that `PendingRow.seenRowId` may have for a row that was found. */
  rowIdOf(found: Found | undefined): number;
  write(row: PendingRow, policy: ConflictPolicy): void;
  /** Called after a write that no read precedes, and whose conflict may be resolved (RW-23). */
  noteRowType(type: SomeRowType): void;
  /** A client that has not read the table asks whether it has a default for a value that the row omits. */
  awaitDefaults?(type: SomeRowType, row: object): void;
  /** Undefined in an embedded store. */
  readonly heap?: HeapGuard | undefined;
}

/** @internal */
export interface UsableState {
  checkUsable(scope: number): void;
  checkWritable(scope: number): void;
}

/** Above this many values, one full table read is cheaper than a lookup per value. @internal */
export const LOOKUPS_MAX = 1000;
