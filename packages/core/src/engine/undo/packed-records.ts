/**
 * Moves the cells of large undo records out of the heap. A shard keeps its records for a minute and never
 * refuses a deletion, so they could otherwise exceed the heap's limit, and do so again at each replay.
 */
import { type Cells, estimatedHeapBytes } from "../../cells/cell.ts";
import { ByteReader, ByteWriter } from "../cells/cell-codec.ts";
import { decodeCells, encodeCells } from "../change-record.ts";
import { UndoRecord } from "./undo-record.ts";

const PACKED_BYTES_MIN = 512;
/** Concurrent transactions scan the newest records again and again, so these stay as they are. */
const UNPACKED_RECORDS = 128;
/** For all logs together, since one that is idle or replaced gets no records that displace its newest. */
const UNPACKED_BYTES_MAX = 2 ** 21;
/** Larger cells get a buffer of their own. */
const SHARED_BYTES_MAX = 2 ** 13;
const BUFFER_BYTES_MAX = 2 ** 16;
/** The updates of a row usually take turns among a few sets of columns. */
const COMPARED_RECORDS = 8;
const KNOWN_POSITIONS_MAX = 64;

const writer = new ByteWriter();
/** The packers that got records since all were last packed, and their size. A dropped log must be freed. */
const recent = { packers: new Set<WeakRef<RecordPacker>>(), bytes: 0 };

class PackedCells {
  /** A digit for each column, which tells whether it has a cell. */
  readonly positions: string;
  readonly #bytes: Uint8Array;
  readonly #start: number;

  constructor(positions: string, bytes: Uint8Array, start: number) {
    this.positions = positions;
    this.#bytes = bytes;
    this.#start = start;
  }

  unpack(): Cells {
    return decodeCells(new ByteReader(this.#bytes, this.#start), this.positions.length);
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

  override isCovered(snapshot: number): boolean {
    const { oldCells } = this;
    if (!(oldCells instanceof PackedCells)) return false;
    let { older } = this;
    for (let i = 0; i < COMPARED_RECORDS && older !== undefined && older.stamp.timestamp > snapshot; i++) {
      const others = (older as LargeRecord).oldCells;
      if (others instanceof PackedCells && others.positions === oldCells.positions) return true;
      older = older.older;
    }
    return false;
  }
}

/** Packs the large records of one log as they grow old. */
export class RecordPacker {
  /** Oldest first. */
  readonly #unpacked: LargeRecord[] = [];
  #self: WeakRef<RecordPacker> | undefined = undefined;
  /** Records share a buffer, because each one costs about 200 bytes of heap. */
  #buffer: Uint8Array | undefined = undefined;
  #used = 0;
  /** So that equal texts are in memory once. */
  #positions: Map<string, string> | undefined = undefined;

  /** Returns the record that the log keeps in place of a new one. */
  add(record: UndoRecord): UndoRecord {
    const { rowKey, rowId, before, after, stamp } = record;
    const bytes = estimatedHeapBytes(before) + estimatedHeapBytes(after);
    if (bytes < PACKED_BYTES_MIN) return record;
    const large = new LargeRecord(rowKey, rowId, before, after, stamp);
    if (recent.bytes > UNPACKED_BYTES_MAX) RecordPacker.#packAll();
    if (this.#unpacked.push(large) > UNPACKED_RECORDS) this.#packOldest();
    this.#self ??= new WeakRef(this);
    recent.packers.add(this.#self);
    recent.bytes += bytes;
    return large;
  }

  expire(timestamp: number): void {
    const unpacked = this.#unpacked;
    while (unpacked.length > 0 && unpacked[0]!.stamp.timestamp <= timestamp) unpacked.shift();
    if (unpacked.length === 0) this.#buffer = undefined;
  }

  static #packAll(): void {
    for (const reference of recent.packers) {
      const packer = reference.deref();
      while (packer !== undefined && packer.#unpacked.length > 0) packer.#packOldest();
    }
    recent.packers.clear();
    recent.bytes = 0;
  }

  #packOldest(): void {
    const record = this.#unpacked.shift()!;
    const { before, after } = record;
    record.oldCells = before && this.#pack(before);
    record.newCells = after && this.#pack(after);
  }

  #pack(cells: Cells): PackedCells {
    encodeCells(writer, cells);
    const [bytes, start] = this.#reserve(writer.length);
    bytes.set(writer.bytes.subarray(0, writer.length), start);
    writer.clear();
    return new PackedCells(this.#positionsOf(cells), bytes, start);
  }

  #reserve(length: number): [bytes: Uint8Array, start: number] {
    if (length > SHARED_BYTES_MAX) return [new Uint8Array(length), 0];
    if (this.#buffer === undefined || this.#used + length > this.#buffer.length) {
      // It starts small, because each of many tables may have only one record.
      this.#buffer = new Uint8Array(Math.min(BUFFER_BYTES_MAX, length + 2 * (this.#buffer?.length ?? 0)));
      this.#used = 0;
    }
    this.#used += length;
    return [this.#buffer, this.#used - length];
  }

  #positionsOf(cells: Cells): string {
    let text = "";
    for (let i = 0; i < cells.length; i++) text += cells[i] === undefined ? "0" : "1";
    if (this.#positions === undefined || this.#positions.size > KNOWN_POSITIONS_MAX)
      this.#positions = new Map();
    if (!this.#positions.has(text)) this.#positions.set(text, text);
    return this.#positions.get(text)!;
  }
}
