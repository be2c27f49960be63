/**
 * The writes of a whole table for the immutable values of a cluster (TB-2, TB-3). These functions find the
 * table over a value and give rows its columns, as a shard must before it logs them. The engine's `Draft`
 * makes the new table.
 */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { isKhonsuError } from "@khonsu/core/errors";
import { assertKeyedBy, checkIndexes, conformBatch, type Replaced } from "@khonsu/core/internal";
import {
  declaredSchema,
  definitionOfKey,
  doRowsFit,
  emptyBatchOf,
  isInferredKey,
  keyNameOf,
  planTableChange,
  sqlDefaultColumn,
  type TableChange,
  type TableDefinition,
  type TableMetadata,
} from "@khonsu/core/tables";
import { fromChunks, hasDictionaries, keyColumnIndex, keysIn, withUsedValues } from "@khonsu/core/values";
import { Rows } from "./rows.ts";
import { keyColumnOf } from "./rows-by-key.ts";
import {
  appendRows,
  chunksOf,
  keyColumns,
  type StoredValue,
  tableBy,
  tableOver,
  toBatch,
} from "./stored-value.ts";

/** Undefined unless the value is a declared table. @internal */
export function definitionOf(value: StoredValue | undefined): TableDefinition | undefined {
  return value instanceof Rows ? value.declaration : undefined;
}

/** @internal */
export function metadataOf(value: StoredValue | undefined): TableMetadata | undefined {
  return value && { schema: value.schema, definition: definitionOf(value), keyColumn: keyColumnOf(value) };
}

/**
 * The rows of a batch as a declared table.
 *
 * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`, `KHONSU_KEY_COLUMN_MISSING`
 * @internal
 */
export function declaredTable(rows: StoredValue, definition: TableDefinition, key: string): Rows {
  return withDefinition(rows, definition, key).verify(key);
}

/** Whether the column has no null and no duplicate. @internal */
export function canBePrimaryKey(rows: StoredValue, keyColumn: string): boolean {
  try {
    declaredTable(toBatch(rows), definitionOfKey(keyColumn), "");
    return true;
  } catch (error) {
    if (isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) return false;
    throw error;
  }
}

/**
 * Like `declaredTable`, for rows that are known to obey the definition. Indexes are built lazily.
 *
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_INVALID_OPTION` if the rows lack one of its
 * columns
 * @internal
 */
export function withDefinition(rows: StoredValue, definition: TableDefinition, key: string): Rows {
  checkIndexes(rows.schema, definition);
  const table = tableBy(rows, keyNameOf(definition.key), key);
  return table.redefined({ schema: table.schema, sources: undefined, definition });
}

/**
 * The result of `write`: the new rows, under the definition of `base` if it has one.
 *
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_CONSTRAINT_VIOLATED`
 * @internal
 */
export function replaceRows(base: StoredValue | undefined, rows: StoredValue, key: string): StoredValue {
  return base instanceof Rows ? base.replacedBy(rows, key) : rows;
}

/**
 * The result of `append` or `upsert`. A table with a primary or working key rejects a duplicate key.
 *
 * @param keyColumn undefined to append
 * @throws KhonsuError as `appendRows`; `KHONSU_CONSTRAINT_VIOLATED`
 * @internal
 */
export function mergeRows(
  base: StoredValue | undefined,
  rows: RecordBatch,
  keyColumn: string | undefined,
  key: string,
): StoredValue {
  const result = appendRows(
    base,
    base === undefined ? rows : conformRows(base, rows, keyColumn, key),
    keyColumn,
    key,
  );
  const hasKey = result instanceof Rows && !isInferredKey(result.keyColumn);
  if (keyColumn === undefined && hasKey) result.assertUniqueKeys(key);
  return result;
}

/**
 * The rows of an `append` or `upsert` with the columns of `base`. Rows of a row type, and rows for a declared
 * table, may lack columns: those keep their values, or have their defaults or null in a new row.
 *
 * @param isNew identifies the rows that inherit no values
 * @param takesDefaults false for a log entry from before TB-30
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_KEY_COLUMN_MISSING`
 * @internal
 */
export function conformRows(
  base: StoredValue,
  rows: RecordBatch,
  keyColumn: string | undefined,
  key: string,
  isPartial = definitionOf(base) !== undefined,
  isNew: (row: number) => boolean = () => false,
  takesDefaults = true,
): RecordBatch {
  const defaultOf = takesDefaults ? sqlDefaultColumn : undefined;
  if (keyColumn !== undefined) checkKeyColumn(base, keyColumn, key);
  if (doRowsFit(base.schema, rows.schema)) return rows;
  if (keyColumn === undefined)
    return conformBatch(declaredSchema(base.schema), rows, key, { isPartial, defaultOf });
  const column = keyColumns(base, rows, keyColumn, key);
  const replaced = (): Replaced => {
    const keys = keysIn(rows, keyColumn, key).map((each, row) => (isNew(row) ? null : each));
    const found = tableOver(base, column).lookUp(keys, key);
    // The other values of an ordered dictionary may be those of commits that come after these rows (TX-39).
    return { ...found, rows: withUsedValues(found.rows, { keepsOrdered: false }) };
  };
  return conformBatch(base.schema, rows, key, { isPartial, replaced, defaultOf });
}

/**
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if a declared table is written by a key other than its own
 * @internal
 */
export function checkKeyColumn(base: StoredValue | undefined, keyColumn: string, key: string): void {
  if (base instanceof Rows) assertKeyedBy(base.declaration, base.keyColumn, keyColumn, key);
}

/**
 * The table after the change: `base` itself if nothing is missing. The result has yet to pass `Rows.verify`,
 * which builds its new indexes.
 *
 * @param copiesIndexes as for `Draft.redefine`
 * @throws KhonsuError as `planTableChange`
 * @internal
 */
export function applyTableChange(
  base: StoredValue | undefined,
  change: TableChange,
  key: string,
  copiesIndexes = true,
): Rows {
  const facts = base && {
    schema: base.schema,
    definition: definitionOf(base),
    hasRows: () => base.numRows > 0,
    batches: () => chunksOf(base),
  };
  const plan = planTableChange(facts, change, key);
  if (plan === undefined) return base as Rows;
  // The plan may rename the key of a declared table.
  const keyColumn = keyNameOf((facts?.definition ?? plan.definition).key);
  return tableBy(base ?? emptyBatchOf(plan.schema), keyColumn, key).redefined(plan, copiesIndexes);
}

/** Smaller chunks are combined, because each takes at least one chunk of the table. */
const SHARED_BYTES_MIN = 2 ** 14;

/**
 * Like `withDefinition`, for the chunks of a value, without combining them (UP-7).
 *
 * @internal
 */
export function tableOfChunks(
  chunks: readonly RecordBatch[],
  definition: TableDefinition,
  key: string,
): Rows {
  const { schema } = chunks[0]!;
  const bytes = chunks.reduce((sum, { data }) => sum + data.byteLength, 0);
  const isShared =
    chunks.length > 1 && !hasDictionaries(schema) && bytes >= SHARED_BYTES_MIN * (chunks.length - 1);
  const rows = isShared
    ? Rows.overAll(chunks, keyColumnIndex(schema, keyNameOf(definition.key), key), key)
    : fromChunks(chunks);
  return withDefinition(rows, definition, key);
}
