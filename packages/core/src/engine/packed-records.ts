/**
 * Moves the cells of large undo records out of the heap. A shard keeps its records for a minute and never
 * refuses a deletion, so they could otherwise exceed the heap's limit, and do so again at each replay.
 */
import { type Cells, sizeOfCell } from "./cells/cell.ts";
import { ByteReader, ByteWriter } from "./cells/cell-codec.ts";
import { decodeCells, encodeCells } from "./change-record.ts";
import { UndoRecord } from "./undo-log.ts";

/** A number with a fraction is an object of its own. */
const CELL_BYTES = 24;
const PACKED_BYTES_MIN = 512;
/** Concurrent transactions scan the newest records again and again, so these stay as they are. */
const UNPACKED_RECORDS = 128;
const BUFFER_BYTES = 2 ** 16;
const SHARED_BYTES_MAX = BUFFER_BYTES / 8;

const writer = new ByteWriter();
/** Records share a buffer, because each one costs about 200 bytes of heap. */
let buffer = new Uint8Array(0);
let used = 0;

class PackedCells {
  readonly #columns: number;
  readonly #bytes: Uint8Array;
  readonly #position: number;

  constructor(cells: Cells) {
    this.#columns = cells.length;
    encodeCells(writer, cells);
    const encoded = writer.bytes.subarray(0, writer.length);
    if (encoded.length > SHARED_BYTES_MAX) [this.#bytes, this.#position] = [encoded.slice(), 0];
    else {
      if (used + encoded.length > buffer.length) [buffer, used] = [new Uint8Array(BUFFER_BYTES), 0];
      buffer.set(encoded, used);
      [this.#bytes, this.#position] = [buffer, used];
      used += encoded.length;
    }
    writer.clear();
  }

  unpack(): Cells {
    return decodeCells(new ByteReader(this.#bytes, this.#position), this.#columns);
  }
}

/** Once it is packed, each access to `before` and `after` decodes them. */
class LargeRecord extends UndoRecord {
  declare oldCells: Cells | PackedCells | undefined;
  declare newCells: Cells | PackedCells | undefined;

  // TypeScript does not let a class override a field with an accessor.
  static {
    const accessorOf = (field: "oldCells" | "newCells") => ({
      get(this: LargeRecord) {
        const cells = this[field];
        return cells instanceof PackedCells ? cells.unpack() : cells;
      },
      set(this: LargeRecord, cells: Cells | undefined) {
        this[field] = cells;
      },
    });
    Object.defineProperties(LargeRecord.prototype, {
      before: accessorOf("oldCells"),
      after: accessorOf("newCells"),
    });
  }

  pack(): void {
    const { before, after } = this;
    this.oldCells = before && new PackedCells(before);
    this.newCells = after && new PackedCells(after);
  }
}

/** Packs the large records of one log as they grow old. */
export class RecordPacker {
  /** Oldest first. */
  readonly #unpacked: LargeRecord[] = [];

  /** Returns the record that the log keeps in place of a new one. */
  add(record: UndoRecord): UndoRecord {
    const { key, rowId, before, after, stamp } = record;
    if (heapBytesOf(before) + heapBytesOf(after) < PACKED_BYTES_MIN) return record;
    const large = new LargeRecord(key, rowId, before, after, stamp);
    if (this.#unpacked.push(large) > UNPACKED_RECORDS) this.#unpacked.shift()!.pack();
    return large;
  }

  expire(timestamp: number): void {
    const unpacked = this.#unpacked;
    while (unpacked.length > 0 && unpacked[0]!.stamp.timestamp <= timestamp) unpacked.shift();
  }
}

function heapBytesOf(cells: Cells = []): number {
  let bytes = 0;
  for (let i = 0; i < cells.length; i++)
    if (cells[i] !== undefined) bytes += CELL_BYTES + sizeOfCell(cells[i]);
  return bytes;
}
