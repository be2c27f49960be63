/** Writes and reads changes of single rows. */
import { formatOf } from "@khonsu/core/replication";
import { batchOfWrites, emptyBatchOf } from "@khonsu/core/tables";
import { ChangedRow, DEFAULT_POLICY, DELETED, RowChange, RowsOperation } from "@khonsu/core/transactions";
import type { KeyValue, Rows } from "@khonsu/core/values";
import { readBatch, writeBatch } from "./batches.ts";
import type { Reader, Writer } from "./bytes.ts";

const Change = { delete: 0, put: 1, putNew: 2 } as const;

/** Whether the changes are plain objects with the columns of the table, so that they need no schema. */
export function arePlainRows(operation: RowsOperation, table: Rows): boolean {
  if (table.keyColumn !== operation.keyColumn || !table.fits(operation.schema)) return false;
  const changes = operation.effective();
  for (let i = 0; i < changes.length; i++) if (changes[i]!.row.row >= 0) return false;
  return true;
}

export function writePlainRows(writer: Writer, changes: readonly RowChange[], table: Rows): void {
  const { fields } = table.schema;
  writer.integer(changes.length);
  for (let i = 0; i < changes.length; i++) {
    const change = changes[i]!;
    if (!writeHead(writer, change)) continue;
    const row = change.row.source as Readonly<Record<string, unknown>>;
    for (let column = 0; column < fields.length; column++) writer.value(row[fields[column]!.name]);
  }
}

/** @param table a version with the schema that the writer's table had */
export function readPlainRows(reader: Reader, name: string, table: Rows): RowsOperation {
  const format = formatOf(table.schema);
  const changes = new Array<RowChange>(reader.integer());
  for (let i = 0; i < changes.length; i++) {
    const kind = reader.byte();
    const key = reader.value() as KeyValue | null;
    changes[i] =
      kind === Change.delete
        ? changeOf(key, DELETED, reader.value())
        : changeOf(key, new ChangedRow(key, format.fill(reader), -1), undefined);
  }
  return new RowsOperation(name, table.keyColumn, table.schema, changes);
}

/** Any changes of rows, with the new rows as a batch. */
export function writeRows(writer: Writer, operation: RowsOperation): void {
  const { keyColumn, schema } = operation;
  const changes = keptChanges(operation);
  const puts = changes.filter(({ row }) => row !== DELETED);
  writer.text(keyColumn);
  writeBatch(writer, puts.length === 0 ? emptyBatchOf(schema) : batchOfWrites(schema, puts));
  writer.integer(changes.length);
  for (const change of changes) writeHead(writer, change);
}

export function readRows(reader: Reader, name: string): RowsOperation {
  const keyColumn = reader.text();
  const batch = readBatch(reader);
  let next = 0;
  const changes = Array.from({ length: reader.integer() }, () => {
    const kind = reader.byte();
    const key = reader.value() as KeyValue | null;
    if (kind === Change.delete) return changeOf(key, DELETED, reader.value());
    const change = changeOf(key, new ChangedRow(key, batch, next++), undefined);
    change.isNew = kind === Change.putNew;
    return change;
  });
  return new RowsOperation(name, keyColumn, batch.schema, changes);
}

/** The changes that no conflict resolution has dropped. */
export function keptChanges(operation: RowsOperation): readonly RowChange[] {
  const changes = operation.effective();
  return operation.hasIgnored ? changes.filter(({ isIgnored }) => !isIgnored) : changes;
}

/** Returns whether the change has a row. */
function writeHead(writer: Writer, { key, row, plainKey, isNew }: RowChange): boolean {
  writer.byte(row === DELETED ? Change.delete : isNew ? Change.putNew : Change.put);
  writer.value(key);
  if (row === DELETED) writer.value(plainKey);
  return row !== DELETED;
}

function changeOf(key: KeyValue | null, row: ChangedRow, plainKey: unknown): RowChange {
  return new RowChange({ key, row, plainKey }, DEFAULT_POLICY, undefined);
}
