/** The action on the partitioning of a table. */
import { isKhonsuError } from "@khonsu/core";
import { checkPartitionColumns, checkPartitionOptions, withCount } from "@khonsu/core/tables";
import type { Partition } from "../parse/definition.ts";
import { invalid } from "./find-table.ts";
import type { TableEdit } from "./table-edit.ts";

/** Without a count the table keeps the one that it has. */
export function setPartitioning(edit: TableEdit, { by, count = edit.partitioning?.count }: Partition): void {
  edit.partitioning = by && withCount({ by: edit.namesOf(by), count });
}

/** PT-5, for the table as the whole statement leaves it. @throws SqlError `KHONSU_SQL_INVALID` */
export function checkPartitioning({ partitioning, primaryKey, indexes, schema, key }: TableEdit): void {
  if (partitioning === undefined) return;
  if (primaryKey === undefined)
    throw invalid(`The table ${JSON.stringify(key)} needs a primary key to be partitioned`);
  try {
    checkPartitionOptions(partitioning.by, partitioning.count);
    checkPartitionColumns(schema, primaryKey.on, indexes, partitioning.by);
  } catch (error) {
    throw isKhonsuError(error) ? invalid(error.message) : error;
  }
}
