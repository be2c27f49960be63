/** Turns the arguments of `upsert`, `update` and `delete` into writes of rows, for every kind of store. */
import { DataType, type RecordBatch } from "apache-arrow";
import { batchOfColumns } from "../arrow/batch-of-columns.ts";
import { gatherColumns } from "../arrow/gather.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import { KhonsuError } from "../errors.ts";
import { checkDigits } from "../row-codec/decimal-digits.ts";
import { columnsOf } from "../row-codec/plain-columns.ts";
import type { RowBinding } from "../row-codec/row-binding.ts";
import type { SomeRowType } from "../row-codec/row-type.ts";
import { type StoredRow, storedRowsOf } from "../row-codec/stored-rows.ts";
import { ChangedRow, DELETED } from "../table/changed-row.ts";
import { assertUnique, IncomingRows } from "../table/incoming-rows.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import type { RowWrite } from "../table/row-write.ts";
import { conformColumn } from "../table-rules/conform.ts";

/**
 * A row that was read, in the columns of its table or of the write that made it.
 *
 * @internal
 */
export interface FoundRow {
  readonly binding: RowBinding;
  /** A new object with the stored values of all columns. */
  readonly stored: Record<string, unknown>;
  /** The row as a single-row batch, if `stored` does not have its exact bits. */
  readonly exact: RecordBatch | undefined;
}

/**
 * @internal
 * @param row is not `DELETED`
 */
export function foundRowOf(
  binding: RowBinding,
  { source, row }: Pick<ChangedRow, "source" | "row">,
): FoundRow {
  const { format } = binding;
  const kept = row < 0 ? (source as StoredRow) : storedRowsOf(source as RecordBatch)?.[row];
  if (kept !== undefined) return { binding, stored: format.copy(kept), exact: undefined };
  const stored = format.read((source as RecordBatch).data.children, row);
  return {
    binding,
    stored,
    exact: format.isExact(stored) ? undefined : (source as RecordBatch).slice(row, row + 1),
  };
}

/** @throws KhonsuError `KHONSU_INVALID_BATCH` for an unknown column, or a value that does not fit */
export function upsertOf<R extends object>(type: SomeRowType<R>, row: object): RowWrite {
  type.checkNames(row);
  const stored = type.toStored(row);
  if (type.decimals.length > 0) checkDigits(type.decimals, stored);
  return writeOfStored(type, stored);
}

function writeOfStored<R extends object>(type: SomeRowType<R>, stored: StoredRow): RowWrite {
  if (!type.isFlat)
    return writeOfColumns(type, batchOfColumns(type.schema, columnsOf(type.schema, [stored])));
  const kept = type.format.keep(stored);
  const plainKey = type.storedKeyOf(kept);
  const key = type.keyOfStored(plainKey);
  return { key, row: new ChangedRow(key, kept, -1), plainKey };
}

function writeOfColumns<R extends object>(
  type: SomeRowType<R>,
  batch: RecordBatch,
  known?: KeyValue,
): RowWrite {
  const { names, columns } = type.format;
  const partOf = (name: string) =>
    columns[names.indexOf(name)]!.read(batch.data.children[names.indexOf(name)]!, 0);
  const plainKey = type.storedKeyOf(Object.fromEntries(type.keyColumns.map((name) => [name, partOf(name)])));
  const key = known ?? type.keyOfStored(plainKey);
  return { key, row: new ChangedRow(key, batch, 0), plainKey };
}

/** @throws KhonsuError `KHONSU_INVALID_BATCH` if the key columns cannot hold the key */
export function deletionOf<R extends object>(type: SomeRowType<R>, key: unknown): RowWrite {
  const plainKey = type.storedKey(key);
  return { key: type.keyOfStored(plainKey), row: DELETED, plainKey };
}

/**
 * The stored values that an `update` assigns, without the key and those that are undefined.
 *
 * @param key the caller's key of the row
 * @throws KhonsuError `KHONSU_INVALID_BATCH` for another key, an unknown column, or a value that does not fit
 */
export function assignmentsOf<R extends object>(
  type: SomeRowType<R>,
  key: unknown,
  changes: object,
): StoredRow {
  type.checkNames(changes);
  const { names, columns } = type.format;
  const assigned: Record<string, unknown> = { ...changes };
  for (const name in assigned) {
    const position = names.indexOf(name);
    if (assigned[name] === undefined) delete assigned[name];
    else assigned[name] = columns[position]!.keep(type.storedValue(position, assigned[name]));
  }
  for (const column of type.keyColumns) {
    if (!Object.hasOwn(assigned, column)) continue;
    // A changed copy of a row has its key too, which is no change.
    if (isPartOfKey(type, key, column, assigned[column])) delete assigned[column];
    checkKeyUnchanged(column, assigned);
  }
  if (type.decimals.length > 0) checkDigits(type.decimals, assigned);
  return assigned;
}

/**
 * The write of `found` with some columns replaced. The other columns keep their exact bits (RW-14).
 *
 * @param assigned a result of `assignmentsOf`
 * @param table the key of the table, for messages
 */
export function updateOf<R extends object>(
  type: SomeRowType<R>,
  key: KeyValue,
  { binding, stored, exact }: FoundRow,
  assigned: StoredRow,
  table: string,
): RowWrite {
  const row = Object.assign(binding.format === type.format ? stored : binding.project(stored), assigned);
  if (exact === undefined) return writeOfStored(type, row);
  const { schema, format } = type;
  const sources = schema.fields.map((field, i) => {
    const at = binding.format.names.indexOf(field.name);
    const isPlainNull = row[field.name] === null && !DataType.isUnion(field.type);
    const isWritten = at < 0 || Object.hasOwn(assigned, field.name) || isPlainNull;
    if (isWritten) return [format.columns[i]!.write([row[field.name]])];
    return [conformColumn(field, binding.schema.fields[at]!, exact.data.children[at]!, table)];
  });
  const { columns } = gatherColumns(schema.fields, sources, [{ source: 0, start: 0, length: 1 }], "used");
  return writeOfColumns(type, batchOfColumns(schema, columns), key);
}

/** Whether the key has this stored value in the column. */
function isPartOfKey<R extends object>(
  type: SomeRowType<R>,
  key: unknown,
  column: keyof R & string,
  value: unknown,
): boolean {
  const { keyColumns } = type;
  const stored = type.storedKey(key);
  const changed =
    keyColumns.length === 1 ? value : (stored as unknown[]).with(keyColumns.indexOf(column), value);
  return type.keyOfStored(changed) === type.keyOfStored(stored);
}

/** @throws KhonsuError `KHONSU_INVALID_BATCH` if the changes have a value for the key column. @internal */
export function checkKeyUnchanged(keyColumn: string, changes: object): void {
  if ((changes as StoredRow)[keyColumn] === undefined) return;
  throw new KhonsuError(
    "KHONSU_INVALID_BATCH",
    `Cannot change ${JSON.stringify(keyColumn)}: it is the key of the row`,
  );
}

/**
 * The rows of a batch as upserts of single rows.
 *
 * @internal
 * @param table the key of the table, for messages
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_KEY_COLUMN_DUPLICATE`
 */
export function upsertsOf(batch: RecordBatch, keyColumn: string, table: string): RowWrite[] {
  const column = keyColumnIndex(batch.schema, keyColumn, table);
  const rows = new IncomingRows(batch, column);
  assertUnique(rows, column, table);
  return Array.from({ length: batch.numRows }, (_, index): RowWrite => {
    const row = rows.rowAt(index);
    return { key: row.key, row, plainKey: undefined };
  });
}
