/**
 * What a commit changes in the rows of one table: one net change for each row id, with the columns that it
 * names. The table applies it, and the write-ahead log and the log of the threads hold it as bytes, in the
 * format of docs/internals/spec/change-record.md.
 */

import type { Data, RecordBatch } from "apache-arrow";
import type { KeyValue } from "../arrow/key-value.ts";
import { fieldText } from "../arrow/type-text.ts";
import type { Cell, Cells } from "../cells/cell.ts";
import { appended, NONE } from "../isolation/growing-list.ts";
import type { RowKey } from "../row-codec/row-key.ts";
import type { OrderedValues } from "../table/ordered-values.ts";
import type { ByteReader, ByteWriter } from "./cells/cell-codec.ts";
import type { RowStore } from "./rows/row-store.ts";

export interface RowChange {
  /** The row that is updated or deleted. -1 for an insert, and for the deletion of an absent row. */
  readonly rowId: number;
  /** Undefined for a deletion. The cells that an insert lacks are null. */
  readonly cells: Cells | undefined;
  /** Undefined if it has to be read from the row. Null for a row without a key. */
  readonly key: KeyValue | null | undefined;
  /** The same key, if reading `key` would have to make its text. */
  readonly rowKey?: RowKey | null;
}

/** New values of ordered dictionaries (AV-24). */
export interface NewOrder {
  /** The table's dictionaries afterwards. */
  readonly values: OrderedValues;
  /** The rows that bring the new values. Unlike `values`, they keep their dictionaries in an IPC stream. */
  readonly batches: readonly RecordBatch[];
}

/** Arrow columns by their position in the table. See `wide-columns.ts`. */
export type WideColumns = readonly (Data | undefined)[];

export interface ChangeRecord {
  readonly changes: readonly RowChange[];
  /** Further cells, with a row for each change. No change is then a deletion, and no index has them. */
  readonly wide?: WideColumns | undefined;
  /** The name of the table's key afterwards. */
  readonly keyColumn: string;
  /** Undefined if the table's ordered dictionaries stay. */
  readonly ordered: NewOrder | undefined;
  /** An upper bound on the bytes or items that it adds to any buffer. */
  readonly size: number;
  /** False if it only deletes absent rows. */
  readonly hasEffect: boolean;
}

const FORMAT = 1;
const Kind = { insert: 0, update: 1, delete: 2, deleteAbsent: 3 } as const;

/** @param rows those that the changes will be applied to. An update then omits the cells that stay. */
export function encodeChanges(writer: ByteWriter, changes: readonly RowChange[], rows?: RowStore): void {
  writer.byte(FORMAT);
  writer.varint(changes.length);
  for (let i = 0; i < changes.length; i++) {
    const { rowId, cells } = changes[i]!;
    if (rowId >= 0) {
      writer.byte(cells === undefined ? Kind.delete : Kind.update);
      writer.varint(rowId);
    } else if (cells === undefined) {
      writer.byte(Kind.deleteAbsent);
      writer.cell(changes[i]!.key!);
    } else {
      writer.byte(Kind.insert);
    }
    if (cells !== undefined) encodeCells(writer, cells, rowId < 0 ? undefined : rows, rowId);
  }
}

/** Each cell follows its position plus one. Zero ends the row. */
export function encodeCells(writer: ByteWriter, cells: Cells, rows?: RowStore, rowId = -1): void {
  for (let position = 0; position < cells.length; position++) {
    const cell = cells[position];
    if (cell === undefined || (rows !== undefined && Object.is(cell, rows.cell(rowId, position)))) continue;
    writer.varint(position + 1);
    writer.cell(cell);
  }
  writer.byte(0);
}

/** @throws RangeError if the bytes are not a change record for this many columns */
export function decodeChanges(reader: ByteReader, columns: number): readonly RowChange[] {
  const format = reader.byte();
  if (format !== FORMAT) throw new RangeError(`a change record has the unknown format ${format}`);
  let changes: readonly RowChange[] = NONE;
  for (let left = reader.count(); left > 0; left--) {
    const kind = reader.byte();
    if (kind > Kind.deleteAbsent) throw new RangeError(`a change has the unknown kind ${kind}`);
    const rowId = kind === Kind.update || kind === Kind.delete ? reader.varint() : -1;
    const key = kind === Kind.deleteAbsent ? (reader.cell() as KeyValue) : undefined;
    const cells = kind <= Kind.update ? decodeCells(reader, columns) : undefined;
    changes = appended(changes, { rowId, cells, key });
  }
  return changes;
}

/** By the number of columns. Copying an array is much faster than filling one, unless it is short. */
const noCells: Cells[] = [];
const COPIED_COLUMNS_MIN = 8;
const COPIED_COLUMNS_MAX = 256;

export function newCells(columns: number): (Cell | undefined)[] {
  if (columns < COPIED_COLUMNS_MIN || columns > COPIED_COLUMNS_MAX) {
    const cells = new Array<Cell | undefined>(columns);
    for (let i = 0; i < columns; i++) cells[i] = undefined;
    return cells;
  }
  noCells[columns] ??= Array.from({ length: columns }, () => undefined);
  return noCells[columns].slice();
}

export function decodeCells(reader: ByteReader, columns: number): Cells {
  const cells = newCells(columns);
  for (let next = reader.varint(); next > 0; next = reader.varint()) {
    if (next > columns) throw new RangeError(`a change names column ${next} of ${columns}`);
    cells[next - 1] = reader.cell() as Cell;
  }
  return cells;
}

/** For a record from a disk. @throws RangeError if a column cannot hold its cell */
export function checkCells({ types, schema }: RowStore, changes: readonly RowChange[]): void {
  for (const { cells = [] } of changes) {
    for (let i = 0; i < cells.length; i++) {
      const cell = cells[i];
      if (cell !== undefined && cell !== null && !types[i]!.accepts(cell))
        throw new RangeError(`a change has a value that ${fieldText(schema.fields[i]!)} cannot hold`);
    }
  }
}
