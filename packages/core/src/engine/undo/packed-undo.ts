/**
 * The undo records of consecutive changes as bytes, which take a tenth of their memory. A shard keeps the
 * changes of a minute in this form, and stores them in its checkpoints (TX-68). The format is in
 * docs/internals/spec/change-record.md.
 */
import type { KeyValue } from "../../arrow/key-value.ts";
import type { Cells } from "../../cells/cell.ts";
import { ByteReader, ByteWriter } from "../cells/cell-codec.ts";
import { decodeCells, encodeCells } from "../change-record.ts";
import type { RowStore } from "../rows/row-store.ts";
import type { Table } from "../table.ts";
import { CommitStamp, UndoRecord } from "./undo-record.ts";

export interface UndoPiece {
  /** For each change that begins in the piece: the number of rows and the next row id before it. */
  readonly counts: readonly number[];
  readonly records: Uint8Array;
  /** Whether it belongs to the same `PackedUndo` as the piece before. */
  readonly continues: boolean;
}

export type RowCounts = Pick<RowStore, "numRows" | "nextRowId">;

const Flag = { before: 1, after: 2, nullKey: 4, nextChange: 8 } as const;
const PIECE_BYTES = 2 ** 18;
/** Of a usual record. */
const RECORD_BYTES = 24;

const writer = new ByteWriter();

/** Of the new cells, it keeps only those of index entries. @param records of whole changes, in order */
export function* piecesOf(records: readonly UndoRecord[], table: Table): Generator<UndoPiece, void> {
  for (let at = 0; at < records.length;) {
    const counts: number[] = [];
    const continues = at > 0;
    for (; at < records.length && writer.length < PIECE_BYTES; at++) {
      const record = records[at]!;
      const isFirst = at === 0 || records[at - 1]!.stamp.timestamp !== record.stamp.timestamp;
      if (isFirst) counts.push(record.stamp.numRowsBefore, record.stamp.nextRowIdBefore);
      write(record, isFirst, table.entryPositions);
    }
    const bytes = writer.bytes.slice(0, writer.length);
    writer.clear();
    yield { counts, records: bytes, continues };
  }
}

function write(record: UndoRecord, isFirst: boolean, entry: readonly number[]): void {
  const { rowKey, rowId, before, after } = record;
  const sides = (before === undefined ? 0 : Flag.before) | (after === undefined ? 0 : Flag.after);
  writer.byte(sides | (rowKey === null ? Flag.nullKey : 0) | (isFirst ? Flag.nextChange : 0));
  if (sides === 0) writer.cell(record.key);
  else writer.varint(rowId);
  if (before !== undefined) encodeCells(writer, before);
  if (after === undefined) return;
  for (let i = 0; i < entry.length; i++) {
    const cell = after[entry[i]!];
    if (cell === undefined) continue;
    writer.varint(entry[i]! + 1);
    writer.cell(cell);
  }
  writer.byte(0);
}

export class PackedUndo {
  readonly pieces: readonly UndoPiece[];

  constructor(pieces: readonly UndoPiece[]) {
    this.pieces = pieces;
  }

  /** An estimate of the number of records. */
  get length(): number {
    return Math.ceil(this.pieces.reduce((sum, { records }) => sum + records.length, 0) / RECORD_BYTES);
  }

  get changes(): number {
    return this.pieces.reduce((sum, { counts }) => sum + counts.length / 2, 0);
  }

  /** @param change counts from 0 */
  countsBefore(change: number): RowCounts {
    let at = 2 * change;
    for (const { counts } of this.pieces) {
      if (at < counts.length) return { numRows: counts[at]!, nextRowId: counts[at + 1]! };
      at -= counts.length;
    }
    throw new RangeError(`the undo records lack change ${change}`);
  }

  /** New records, one list for each piece. @param start the stamp of the state before the first change */
  *unpack(table: Table, start: number, ordered: RowStore["ordered"]): Generator<UndoRecord[], void> {
    const columns = table.rows.types.length;
    const { layout } = table.primary;
    let stamp: CommitStamp | undefined;
    for (const { counts, records: bytes } of this.pieces) {
      const records: UndoRecord[] = [];
      for (let reader = new ByteReader(bytes), at = 0; !reader.isAtEnd;) {
        const flags = reader.byte();
        if (flags & Flag.nextChange) {
          const last = stamp?.timestamp ?? start;
          stamp = new CommitStamp(last + 1, 0, last, {
            numRows: counts[at]!,
            nextRowId: counts[at + 1]!,
            ordered,
          });
          at += 2;
        }
        if ((flags & (Flag.before | Flag.after)) === 0) {
          records.push(new UndoRecord(reader.cell() as KeyValue | null, -1, undefined, undefined, stamp!));
          continue;
        }
        const rowId = reader.varint();
        const before: Cells | undefined = flags & Flag.before ? decodeCells(reader, columns) : undefined;
        const after: Cells | undefined = flags & Flag.after ? decodeCells(reader, columns) : undefined;
        const key = flags & Flag.nullKey ? null : layout.rowKeyOf(before ?? after!);
        records.push(new UndoRecord(key, rowId, before, after, stamp!));
      }
      yield records;
    }
  }
}
