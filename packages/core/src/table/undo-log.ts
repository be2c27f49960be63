/**
 * The values that writes have replaced in one chunk, oldest first. A reader of an older version applies the
 * records of later writes, newest first. The log is short (`TableShape.undoMax`), so readers scan it.
 */
import { CHUNK_BITS_MAX } from "./table-shape.ts";

/** Used instead of a column position: the record holds the row that was beside the columns, or undefined. */
export const BESIDE = -1;

const PLACE_MASK = (1 << CHUNK_BITS_MAX) - 1;
const IS_OBJECT = 1 << CHUNK_BITS_MAX;
const COLUMN_SHIFT = CHUNK_BITS_MAX + 1;
const RECORD_LENGTH = 3;

export class UndoLog {
  /**
   * For each record: the stamp of the write, the row id and column, and the old number or its position in
   * `#objects`. V8 stores an array of numbers unboxed, and the collector does not trace it.
   */
  readonly #records: number[] = [];
  #objects: unknown[] | undefined = undefined;

  get length(): number {
    return this.#records.length / RECORD_LENGTH;
  }

  add(stamp: number, place: number, column: number, old: unknown): void {
    const target = ((column + 1) << COLUMN_SHIFT) | place;
    if (typeof old === "number") {
      this.#records.push(stamp, target, old);
    } else {
      this.#objects ??= [];
      this.#records.push(stamp, target | IS_OBJECT, this.#objects.push(old) - 1);
    }
  }

  /** Whether a write after `stamp` has changed the row at `place`. */
  hasAfter(stamp: number, place: number): boolean {
    const records = this.#records;
    for (let at = records.length - RECORD_LENGTH; at >= 0 && records[at]! > stamp; at -= RECORD_LENGTH) {
      if ((records[at + 1]! & PLACE_MASK) === place) return true;
    }
    return false;
  }

  /** The value of a column before the first write after `stamp`. Undefined if no such write changed it. */
  oldValue(stamp: number, place: number, column: number): unknown {
    const records = this.#records;
    const target = ((column + 1) << COLUMN_SHIFT) | place;
    let old: unknown;
    for (let at = records.length - RECORD_LENGTH; at >= 0 && records[at]! > stamp; at -= RECORD_LENGTH) {
      if (records[at + 1] === target) old = records[at + 2];
      else if (records[at + 1] === (target | IS_OBJECT)) old = this.#objects![records[at + 2]!];
    }
    return old;
  }

  /** Visits the records of the writes after `stamp`, newest first. */
  eachAfter(stamp: number, visit: (place: number, column: number, old: unknown) => void): void {
    const records = this.#records;
    for (let at = records.length - RECORD_LENGTH; at >= 0 && records[at]! > stamp; at -= RECORD_LENGTH) {
      const target = records[at + 1]!;
      const old = (target & IS_OBJECT) === 0 ? records[at + 2] : this.#objects![records[at + 2]!];
      visit(target & PLACE_MASK, (target >> COLUMN_SHIFT) - 1, old);
    }
  }
}
