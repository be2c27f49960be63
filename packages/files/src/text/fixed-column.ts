/** Builds a column whose values all have the same width: numbers, booleans, dates and times. */
import {
  type Data,
  type DataType,
  makeData,
  Precision,
  type Timestamp,
  TimeUnit,
  Type,
  DataType as Types,
} from "@khonsu/core/apache-arrow";
import { isMissingWord } from "../csv/cell-types.ts";
import type { CellFormat } from "../values/cell-format.ts";
import { type FixedValues, fixedValues, ValueError } from "../values/fixed-value.ts";
import type { Cells } from "./cells.ts";
import { ColumnBuilder } from "./column-builder.ts";
import type { ColumnPlan } from "./column-plan.ts";
import {
  COMMA,
  longNumber,
  POINT,
  quickDays,
  quickMillionths,
  quickNumber,
  quickSeconds,
  quickWhole,
} from "./quick-values.ts";

/**
 * Stores the value of a cell that has a plain form.
 * @returns false if it has another form
 */
type QuickSet = (bytes: Buffer, from: number, to: number, row: number) => boolean;

const MICROSECONDS: Readonly<Record<number, number>> = {
  [TimeUnit.SECOND]: 1_000_000,
  [TimeUnit.MILLISECOND]: 1000,
  [TimeUnit.MICROSECOND]: 1,
};
const HIGH = 2 ** 32;
const Z = 90;

export class FixedColumn extends ColumnBuilder {
  readonly #values: FixedValues;
  readonly #quickSet: QuickSet;

  constructor(plan: ColumnPlan, capacity: number) {
    super(plan, capacity);
    const { type } = plan.field;
    this.#values = fixedValues(type, capacity, plan.format);
    this.#quickSet = quickSetOf(type, this.#values.buffer, plan.format);
  }

  protected take(cells: Cells, at: number, row: number): boolean {
    if (this.#quickSet(cells.bytes, cells.start[at]!, cells.end[at]!, this.rows)) return true;
    const text = cells.textAt(at).trim();
    if (text === "" || isMissingWord(text)) return false;
    try {
      this.#values.set(this.rows, text);
      return true;
    } catch (error) {
      if (error instanceof ValueError || error instanceof RangeError)
        throw this.fault(cells, at, row, error.message);
      throw error;
    }
  }

  finish(): Data {
    const { type } = this.field;
    const data = this.#values.finish(this.rows);
    return makeData({ type, length: this.rows, ...this.nulls, data } as Parameters<typeof makeData>[0]);
  }
}

function quickSetOf(type: DataType, buffer: ArrayBufferView, format: CellFormat): QuickSet {
  if (Types.isInt(type)) return type.bitWidth === 64 ? quickInt64(buffer, type.isSigned) : quickInt(buffer);
  if (Types.isFloat(type) && type.precision === Precision.DOUBLE && !format.isPointOpen)
    return quickFloat64(buffer as Float64Array, format);
  if (Types.isDate(type) && type.unit === 0) return quickDate(buffer as Int32Array);
  if (Types.isTimestamp(type) && type.unit !== TimeUnit.NANOSECOND) return quickTimestamp(type, buffer);
  if (type.typeId === Type.Bool) return quickBool(buffer as Uint8Array);
  return () => false;
}

/** Writes a 64-bit integer as two halves, without a bigint. */
function setHalves(halves: Int32Array, row: number, value: number): void {
  const high = Math.floor(value / HIGH);
  halves[2 * row] = value - high * HIGH;
  halves[2 * row + 1] = high;
}

function halvesOf(buffer: ArrayBufferView): Int32Array {
  return new Int32Array(buffer.buffer, buffer.byteOffset, buffer.byteLength / 4);
}

function quickInt64(buffer: ArrayBufferView, isSigned: boolean): QuickSet {
  const halves = halvesOf(buffer);
  return (bytes, from, to, row) => {
    const value = quickWhole(bytes, from, to);
    if (Number.isNaN(value) || (value < 0 && !isSigned)) return false;
    setHalves(halves, row, value);
    return true;
  };
}

function quickInt(buffer: ArrayBufferView): QuickSet {
  const values = buffer as Int32Array;
  return (bytes, from, to, row) => {
    const value = quickWhole(bytes, from, to);
    if (Number.isNaN(value)) return false;
    values[row] = value;
    // A value out of range was truncated. The slower conversion then rejects it.
    return values[row] === value;
  };
}

function quickFloat64(values: Float64Array, { decimal, isNamed = false }: CellFormat): QuickSet {
  const mark = decimal === "," ? COMMA : POINT;
  return (bytes, from, to, row) => {
    const quick = quickNumber(bytes, from, to, mark);
    const value = Number.isNaN(quick) ? longNumber(bytes, from, to, isNamed, mark) : quick;
    if (Number.isNaN(value)) return false;
    values[row] = value;
    return true;
  };
}

function quickDate(values: Int32Array): QuickSet {
  return (bytes, from, to, row) => {
    const days = to - from === 10 ? quickDays(bytes, from) : Number.NaN;
    if (Number.isNaN(days)) return false;
    values[row] = days;
    return true;
  };
}

function quickTimestamp({ unit, timezone }: Timestamp, buffer: ArrayBufferView): QuickSet {
  const halves = halvesOf(buffer);
  const microseconds = MICROSECONDS[unit]!;
  return (bytes, from, to, row) => {
    const end = timezone && bytes[to - 1] === Z ? to - 1 : to;
    if (end - from < 19) return false;
    const fraction = end - from === 19 ? 0 : quickMillionths(bytes, from + 19, end);
    const count = (quickSeconds(bytes, from) * 1_000_000 + fraction) / microseconds;
    // This also excludes NaN, and values that a double or the unit cannot represent.
    if (!Number.isSafeInteger(count)) return false;
    setHalves(halves, row, count);
    return true;
  };
}

function quickBool(bits: Uint8Array): QuickSet {
  const isWord = (bytes: Uint8Array, from: number, word: string) => {
    for (let i = 0; i < word.length; i++) if ((bytes[from + i]! | 32) !== word.charCodeAt(i)) return false;
    return true;
  };
  return (bytes, from, to, row) => {
    if (to - from === 5) return isWord(bytes, from, "false");
    if (to - from !== 4 || !isWord(bytes, from, "true")) return false;
    bits[row >> 3]! |= 1 << (row & 7);
    return true;
  };
}
