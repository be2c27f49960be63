/** The bookkeeping of one table's log: its records, and what it costs to keep them (SF-11). */
import type { SavedBlocks } from "../images/block-write.ts";
import type { RowSize } from "../images/row-size.ts";
import type { Counted } from "../record-counter.ts";
import type { LogContents } from "./log-record.ts";

export interface LogRecord {
  readonly number: number;
  readonly timestamp: number;
  readonly counted: Counted;
  /** Whether it replaces chunks. */
  readonly hasChunks: boolean;
  /** The blocks of these chunks, once the record has been written or replayed. */
  blocks: SavedBlocks | undefined;
  /** What it costs to keep the record, in bytes. */
  weight: number;
}

/** Opening a store reads a record of any size in about the time in which it replays this many bytes. */
const RECORD_WEIGHT = 256;
/** Replay gives each row of a replaced chunk its index entries, which takes as long as so many bytes. */
const ROW_WEIGHT_MIN = 16;
/** Numbers start again at 0 here. Timestamps give the order of the records. */
const NUMBERS = 2 ** 31;

export class TableLog {
  /** The records that the image lacks. Oldest first, after `sort`. */
  records: LogRecord[] = [];
  /** That of all `records`. */
  weight = 0;
  nextNumber = 0;

  /** Adds a record of the database at open, or a new one with the `nextNumber`. */
  add(number: number, timestamp: number, counted: Counted, hasChunks: boolean): LogRecord {
    const record = { number, timestamp, counted, hasChunks, blocks: undefined, weight: 0 };
    this.records.push(record);
    this.nextNumber = (number + 1) % NUMBERS;
    return record;
  }

  /** Called once all records of the database have been added. */
  sort(): void {
    this.records.sort((a, b) => a.timestamp - b.timestamp);
    this.nextNumber = ((this.records.at(-1)?.number ?? -1) + 1) % NUMBERS;
  }

  /** Rows and cells that the record deletes or replaces take their space until a checkpoint. */
  weigh(record: LogRecord, { entries, replaced }: LogContents, { bytes, wide }: RowSize): void {
    record.weight = RECORD_WEIGHT + record.counted.bytes;
    if (replaced !== undefined) record.weight += replaced.changedRows * Math.max(ROW_WEIGHT_MIN, bytes);
    for (const { changes } of entries) {
      for (const { rowId, cells } of changes) {
        if (rowId < 0) continue;
        if (cells === undefined) record.weight += bytes;
        else
          for (const column of wide) if (cells[column.position] !== undefined) record.weight += column.bytes;
      }
    }
    this.weight += record.weight;
  }

  /** Removes and returns the records that an image with this timestamp has. */
  takeUpTo(timestamp: number): LogRecord[] {
    const taken = this.records.splice(
      0,
      this.records.findLastIndex((each) => each.timestamp <= timestamp) + 1,
    );
    for (const { weight } of taken) this.weight -= weight;
    return taken;
  }
}
