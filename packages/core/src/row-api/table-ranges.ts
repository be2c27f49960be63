/** Pages and counts over the indexes of a table. */

import type { TableAccess } from "../access/table-access.ts";
import { bindTable } from "../engine/cell-binding.ts";
import { batchOfFound, entryOf, type Found } from "../engine/table-reader.ts";
import type { SomeRowType } from "../schema/row-type.ts";
import { encodeCursor } from "../table/cursor.ts";
import type { Page, RangeOptions, ReadOptions } from "../transaction/table-api.ts";
import {
  type AnyPageOptions,
  checkPageOptions,
  checkRangeOptions,
  columnsIn,
  type QueryBuilder,
  queryBuilder,
} from "./range-query.ts";

/** @param index "" for the primary key */
export function pageOf(
  open: TableAccess,
  type: SomeRowType,
  index: string,
  options: AnyPageOptions,
): Page<object> {
  checkPageOptions(options);
  const query = builderOf(open, type, index)?.range(options);
  if (query === undefined) return { rows: [], cursor: undefined };
  const number = open.table.indexNumber(index);
  const found = open.select(number, query);
  const projection = bindTable(type, open.table).projection(options.columns as readonly string[] | undefined);
  if (type.mayRoundKeys) checkExactKeys(open, type, found);
  const rows = projection.rowsOf(open.table.rows, found);
  const last = found.length === query.limit ? found.at(-1) : undefined;
  const cursor = last === undefined ? undefined : encodeCursor(index, entryOf(open.table, number, last));
  return { rows, cursor: query.limit === 0 ? options.after : cursor };
}

export function firstOf(
  open: TableAccess,
  type: SomeRowType,
  index: string,
  values: readonly unknown[],
  options: ReadOptions<PropertyKey> | undefined,
): object | undefined {
  const columns = columnsIn(options);
  const query = builderOf(open, type, index)?.first(values);
  if (query === undefined) return undefined;
  const { table } = open;
  const found = open.select(table.indexNumber(index), query);
  const projection = bindTable(type, table).projection(columns);
  if (type.mayRoundKeys) checkExactKeys(open, type, found);
  return found.length === 0 ? undefined : projection.rowOf(table.rows, found[0]!);
}

export function countOf(open: TableAccess, type: SomeRowType, index: string, range: RangeOptions): number {
  checkRangeOptions("count", range);
  const query = builderOf(open, type, index)?.range(range);
  return query === undefined ? 0 : open.count(open.table.indexNumber(index), query);
}

/** The rows that a deletion of a range affects. */
export function rowsIn(
  open: TableAccess,
  type: SomeRowType,
  index: string,
  range: RangeOptions,
): readonly Found[] {
  checkRangeOptions("delete", range);
  const query = builderOf(open, type, index)?.range(range);
  if (query === undefined) return [];
  bindTable(type, open.table);
  const found = open.select(open.table.indexNumber(index), query, true);
  if (type.mayRoundKeys) checkExactKeys(open, type, found);
  return found;
}

/** Undefined if the table is absent. */
function builderOf(open: TableAccess, type: SomeRowType, index: string): QueryBuilder | undefined {
  open.noteRead();
  return open.exists ? queryBuilder(type, open.table, index, open.table.name) : undefined;
}

/** RW-15. The row type reports a key that JavaScript cannot hold when it reads the row from a batch. */
function checkExactKeys({ table }: TableAccess, type: SomeRowType, found: readonly Found[]): void {
  const binding = bindTable(type, table);
  const doubtful = found.filter((row) => !binding.hasExactKey(table.rows, row));
  if (doubtful.length > 0) Array.from(type.each([batchOfFound({ table }, doubtful)]));
}
