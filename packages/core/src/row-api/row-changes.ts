/** Turns the arguments of `upsert`, `update` and `delete` into writes of rows, for every kind of store. */
import { type RecordBatch, Struct } from "apache-arrow";
import { makeBatch } from "../arrow/make-batch.ts";
import { KhonsuError } from "../errors.ts";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import type { RowType } from "../row-codec/row-type.ts";
import { ChangedRow, DELETED } from "../table/changed-row.ts";
import { IncomingRows } from "../table/incoming-rows.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import type { RowWrite } from "../table/row-write.ts";
import { assertUnique } from "../table/rows.ts";

/** @throws KhonsuError `KHONSU_INVALID_BATCH` for an unknown column, or a value that does not fit */
export function upsertOf<R extends object>(type: RowType<R>, row: R): RowWrite {
  type.checkNames(row);
  const kept = type.format.keep(row as KeptRow);
  const plainKey = kept[type.keyColumn];
  const key = type.keyFrom(plainKey);
  return { key, row: new ChangedRow(key, kept, -1), plainKey };
}

/** @throws KhonsuError `KHONSU_INVALID_BATCH` if the key column cannot hold the key */
export function deletionOf<R extends object>(type: RowType<R>, key: unknown): RowWrite {
  return { key: type.keyFrom(key), row: DELETED, plainKey: ArrayBuffer.isView(key) ? copyOf(key) : key };
}

/**
 * A copy of the changes of an `update`, without those that are undefined.
 *
 * @throws KhonsuError `KHONSU_INVALID_BATCH` for the key column, or a property that has no column
 */
export function assignmentsOf<R extends object>(type: RowType<R>, changes: object): KeptRow {
  checkKeyUnchanged(type.keyColumn, changes);
  type.checkNames(changes);
  const assigned: Record<string, unknown> = { ...changes };
  for (const name in assigned) {
    const value = assigned[name];
    if (value === undefined) delete assigned[name];
    else if (ArrayBuffer.isView(value)) assigned[name] = copyOf(value);
  }
  return assigned;
}

/**
 * The write of `found` with some columns replaced. The other columns keep their exact bits (RW-14).
 *
 * @param assigned a result of `assignmentsOf`
 * @throws KhonsuError `KHONSU_INVALID_BATCH` if a column cannot hold its value
 */
export function updateOf<R extends object>(type: RowType<R>, found: ChangedRow, assigned: KeptRow): RowWrite {
  const { key, source, row } = found;
  if (row < 0) return upsertOf(type, Object.assign(type.format.copy(source as KeptRow), assigned) as R);
  const { schema, format, keyColumn } = type;
  const old = (source as RecordBatch).data.children;
  const columns = schema.fields.map(({ name }, i) => {
    const codec = format.columns[i]!;
    if (Object.hasOwn(assigned, name)) return codec.write([assigned[name]]);
    const kept = old[i]!.slice(row, 1);
    // Writing the null checks that the row type allows it.
    return kept.nullCount > 0 ? codec.write([null]) : kept;
  });
  const batch = makeBatch(schema, new Struct(schema.fields), 1, columns);
  return { key, row: new ChangedRow(key, batch, 0), plainKey: format.read(columns, 0)[keyColumn] };
}

/** The row as a plain object that the caller may change. */
export function plainRowOf<R extends object>(type: RowType<R>, { source, row }: ChangedRow): R {
  const plain = row < 0 ? type.format.copy(source as KeptRow) : type.row(source as RecordBatch, row);
  return type.format.detach(plain as Record<string, unknown>) as R;
}

/** @throws KhonsuError `KHONSU_INVALID_BATCH` if the changes have a value for the key column. */
export function checkKeyUnchanged(keyColumn: string, changes: object): void {
  if ((changes as KeptRow)[keyColumn] === undefined) return;
  throw new KhonsuError(
    "KHONSU_INVALID_BATCH",
    `Cannot change ${JSON.stringify(keyColumn)}: it is the key of the row`,
  );
}

function copyOf(array: ArrayBufferView): unknown {
  return array instanceof DataView ? array : Uint8Array.prototype.slice.call(array);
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
