/** Writes and reads changes of single rows. */

import { type Field, Schema } from "@khonsu/core/apache-arrow";
import {
  decodeCells,
  decodeChanges,
  encodeCells,
  encodeChanges,
  NO_SAVEPOINTS,
  PendingRow,
  RowBuffer,
  RowStore,
  Table,
  TableWrite,
} from "@khonsu/core/internal";
import { emptyBatchOf } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import { readBatch, readBatches, readColumns, writeBatch, writeBatches, writeColumns } from "./batches.ts";
import type { Reader, Writer } from "./bytes.ts";

const Flag = { keyColumn: 1, ordered: 2, wide: 4 } as const;
/** All that `resolveChanges` reads of a row besides its key and cells. */
const Pending = { hasCells: 1, isAppended: 2, isNew: 4, isMoved: 8, hasNullFields: 16 } as const;

export function writeRecord(writer: Writer, { table, keyColumn, ordered, changes, wide }: TableWrite): void {
  const hasNewKeyName = keyColumn !== table.keyColumn;
  writer.byte((hasNewKeyName ? Flag.keyColumn : 0) | (ordered ? Flag.ordered : 0) | (wide ? Flag.wide : 0));
  if (hasNewKeyName) writer.text(keyColumn);
  if (ordered !== undefined) writeBatches(writer, ordered.batches);
  encodeChanges(writer, changes, table.rows);
  if (wide !== undefined) writeColumns(writer, table.schema, wide);
}

/** @param table in the state that the writer's table had */
export function readRecord(reader: Reader, table: Table): TableWrite {
  const flags = reader.byte();
  const keyColumn = (flags & Flag.keyColumn) === 0 ? table.keyColumn : reader.text();
  const batches = (flags & Flag.ordered) === 0 ? undefined : readBatches(reader);
  const ordered = batches && { values: table.rows.orderedWith(batches)!, batches };
  const record = TableWrite.of(table, decodeChanges(reader, table.schema.fields.length), keyColumn, ordered);
  return (flags & Flag.wide) === 0 ? record : record.addWide(readColumns(reader, table.schema));
}

/** Rows by key, for a table that the commit itself creates or copies, so that they have no ids yet. */
export function writeBuffer(writer: Writer, buffer: RowBuffer): void {
  const { keyColumn, schema, newTableSchema, sources, finalRows } = buffer;
  writer.text(keyColumn);
  writeBatch(writer, emptyBatchOf(schema));
  writer.byte(newTableSchema === undefined ? 0 : 1);
  writeBatches(writer, sources);
  writer.varint(finalRows.length);
  const fields = new Map<Field, number>();
  for (const { key, cells, origin, isNew, isMoved, nullFields } of finalRows) {
    const hasCells = cells === undefined ? 0 : Pending.hasCells;
    const isAppended = cells !== undefined && origin === "append" ? Pending.isAppended : 0;
    const hasNullFields = nullFields === undefined ? 0 : Pending.hasNullFields;
    writer.byte(
      hasCells | isAppended | hasNullFields | (isNew ? Pending.isNew : 0) | (isMoved ? Pending.isMoved : 0),
    );
    writer.cell(key);
    if (cells !== undefined) encodeCells(writer, cells);
    if (nullFields !== undefined) writeFields(writer, nullFields, fields);
  }
}

/** Each field is a number, followed at its first use by a schema. */
function writeFields(writer: Writer, fields: readonly Field[], numbers: Map<Field, number>): void {
  writer.varint(fields.length);
  for (const field of fields) {
    writer.varint(numbers.get(field) ?? numbers.size);
    if (numbers.has(field)) continue;
    numbers.set(field, numbers.size);
    writeBatch(writer, emptyBatchOf(new Schema([field])));
  }
}

function readFields(reader: Reader, known: Field[]): Field[] {
  return Array.from({ length: reader.varint() }, () => {
    const number = reader.varint();
    known[number] ??= readBatch(reader).schema.fields[0]!;
    return known[number];
  });
}

export function readBuffer(reader: Reader, name: string): RowBuffer {
  const keyColumn = reader.text();
  const table = new Table(name, new RowStore(readBatch(reader)), keyColumn, undefined);
  const buffer = new RowBuffer(table, keyColumn);
  if (reader.byte() === 1) buffer.newTableSchema = buffer.schema;
  for (const source of readBatches(reader)) buffer.addSource(source, NO_SAVEPOINTS);
  const fields: Field[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const flags = reader.byte();
    const key = reader.cell() as KeyValue | null;
    const cells =
      (flags & Pending.hasCells) === 0 ? undefined : decodeCells(reader, table.schema.fields.length);
    const row = new PendingRow(key, cells, -1, "fail");
    if ((flags & Pending.isAppended) !== 0) row.origin = "append";
    row.isNew = (flags & Pending.isNew) !== 0;
    row.isMoved = (flags & Pending.isMoved) !== 0;
    if ((flags & Pending.hasNullFields) !== 0) row.nullFields = readFields(reader, fields);
    buffer.write(row, NO_SAVEPOINTS);
  }
  return buffer;
}
