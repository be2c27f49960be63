/** Reads the definition of a table and its index ranges, and finds the commits that affect them (TB-8). */

import { isKhonsuError } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import type { CellRow } from "@khonsu/core/internal";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import {
  decodeQuery,
  differenceSince,
  type IndexRange,
  isSameKeyName,
  positionsOfRows,
} from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import { hasRowInRange } from "../../values/change-effects.ts";
import type { Rows } from "../../values/rows.ts";
import { tableBy } from "../../values/stored-value.ts";
import { RowError } from "../row-error.ts";
import type { RowsRead, VersionIdentity } from "../transaction.ts";
import type { ShardValue } from "../values/shard-value.ts";
import { earlierOf, isByRow } from "../values/table-version.ts";
import type { Versions } from "../versions.ts";
import { encodedColumnsOf, encodeFound } from "./found-rows.ts";

type QueryResult = Pick<FoundRows, "found" | "definition" | "keyColumn" | "count">;

/**
 * The result has no `found` if the query does not match the table. The client then reads the table, and
 * learns why.
 */
export function runTableQuery(
  value: ShardValue,
  { key, keyColumn, query, isCountOnly }: RowsRead,
): QueryResult {
  const metadata = { definition: value.definition, keyColumn: value.keyColumn };
  try {
    const rows = value.decode();
    const none = () => encodedColumnsOf(rows.schema);
    if (query === "") return { ...metadata, found: none(), count: rows.numRows };
    const table = tableBy(rows, value.definition === undefined ? keyColumn : value.keyColumn!, key);
    const range = decodeQuery(query!);
    if (isCountOnly === true) return { ...metadata, found: none(), count: table.count(range, key) };
    const selected = table.select(range, key);
    return { ...metadata, found: encodeFound(selected, rows.schema), count: selected.numRows };
  } catch (error) {
    if (error instanceof RowError || isKhonsuError(error)) return { ...metadata, found: undefined };
    throw error;
  }
}

/** More rows are cheaper as Arrow buffers, and as cells they could fill the heap. */
const CELL_ROWS_MAX = 256;

/** The result of a read of some rows, or of a short range of a declared table. Undefined for any other. */
export function findCells(value: ShardValue, read: RowsRead): Cells | undefined {
  const { key, keyColumn, query, rows } = read;
  const isRange = Boolean(query) && value.definition !== undefined && read.isCountOnly !== true;
  if (read.changedSince !== undefined || (rows.length === 0 && !isRange)) return undefined;
  try {
    const table = tableBy(value.decode(), rows.length > 0 ? keyColumn : value.keyColumn!, key);
    const { schema } = table;
    if (rows.length > 0)
      return { schema, rows: rows.map((row) => table.cellsAt(row, key)).filter((row) => row !== undefined) };
    const range = decodeQuery(query!);
    if (range.limit > CELL_ROWS_MAX && table.count(range, key) > CELL_ROWS_MAX) return undefined;
    return { schema, rows: table.selectCells(range, key) };
  } catch (error) {
    if (error instanceof RowError || isKhonsuError(error)) return undefined;
    throw error;
  }
}

/** The difference depends on what this replica has been asked before. It is never part of the state. */
export function findChanges(
  replica: object,
  value: ShardValue,
  version: VersionIdentity,
  { key, keyColumn, changedSince, rows: keys }: RowsRead,
): Pick<FoundRows, "found" | "positions"> {
  try {
    const rows = value.decode();
    const difference = differenceSince(replica, key, rows, version, changedSince || undefined);
    const lists: (readonly number[] | undefined)[] = [difference?.updated, difference?.deleted];
    // The client has written these rows. A replica of an earlier release ignores them.
    if (keys.length > 0 && isSameKeyName(value.keyColumn, keyColumn)) {
      const table = tableBy(rows, keyColumn, key);
      const rowIds = keys.map((each) => table.find(each, key));
      lists.push(positionsOfRows(table.store(), rowIds));
    }
    const positions = lists.some((list) => list !== undefined) ? JSON.stringify(lists) : undefined;
    const found = difference === undefined ? encodedColumnsOf(rows.schema) : encodeBatches([difference.rows]);
    return { found, positions };
  } catch (error) {
    if (error instanceof RowError || isKhonsuError(error)) return { found: undefined };
    throw error;
  }
}

/**
 * Whether a commit after `since` has changed a row in the range, or has written the table as a whole.
 *
 * @param since not below the GC threshold
 */
export function isRangeOutdated(
  versions: Versions,
  key: string,
  query: string,
  since: CommitTimestamp,
): boolean {
  const values: ShardValue[] = [];
  let at = versions.newest(key);
  while (at !== undefined && at.timestamp > since) {
    if (!isByRow(at) || at.value!.definition === undefined) return true;
    values.push(at.value!);
    at = earlierOf(at, since);
    if (at?.value === undefined) return true;
  }
  if (values.length === 0) return false;
  try {
    return changesRange([...values, at!.value!].reverse(), decodeQuery(query), key);
  } catch (error) {
    // A query that does not match the table counts as outdated on every replica.
    if (isKhonsuError(error)) return true;
    throw error;
  }
}

/**
 * Replicas copy a table at different commits, where its undo log ends. Comparing the versions there gives the
 * same verdict, because a commit writes each row of a declared table once, at most after deleting it (TX-41).
 *
 * @param values at least two, the oldest first. Where the log ends, they are consecutive commits.
 */
function changesRange(values: readonly ShardValue[], range: IndexRange, key: string): boolean {
  const [before, after] = [values[0]!.decode() as Rows, values.at(-1)!.decode() as Rows];
  const isChanged = after.changesRange(before, range, key);
  if (isChanged !== undefined) return isChanged;
  if (values.length === 2)
    return [before, after].some((rows) => hasRowInRange(rows, values[1]!.changedKeys()!, range, key));
  const middle = values.length >>> 1;
  return (
    changesRange(values.slice(0, middle + 1), range, key) || changesRange(values.slice(middle), range, key)
  );
}

/** The rows that were found in one table. */
export interface FoundRows {
  readonly key: string;
  /** The version of the table. */
  readonly version: VersionIdentity;
  /** None of the rows has changed since this timestamp. Whether one changed earlier is not known. */
  readonly since: CommitTimestamp;
  /**
   * The rows that exist, in the requested order: a result of `encodeBatches`, or a `RowList` if the read
   * allows that. Undefined: there is no table.
   */
  readonly found: Uint8Array | undefined;
  /** Only for a query: the definition of a declared table, and the column by which rows were last changed. */
  readonly definition?: string | undefined;
  readonly keyColumn?: string | undefined;
  /** Only for a query: the number of rows in its range, or in the table if it has none. */
  readonly count?: number | undefined;
  /** Only if `found` is the difference from `changedSince`: its updated and deleted positions, as JSON. */
  readonly positions?: string | undefined;
}

export interface Cells {
  readonly schema: Schema;
  readonly rows: readonly CellRow[];
}

/** `FoundRows` with decoded rows. */
export interface FoundCells
  extends Pick<FoundRows, "count" | "definition" | "key" | "keyColumn" | "version"> {
  readonly found: Cells | undefined;
}
