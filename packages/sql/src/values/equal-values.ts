/**
 * An UPDATE of DuckDB skips a new value that equals the old one, as -0 does 0, and 30 days do a month. The
 * copy of a table therefore assigns another value first, or loads the column again.
 */

import { type Data, DataType } from "@khonsu/core/apache-arrow";
import { someType } from "@khonsu/core/values";

/** The bits of -0 as a half float. */
const NEGATIVE_HALF_ZERO = 0x8000;

/** Whether one of the first rows of the column may equal a different value. */
export function mayEqualOthers({ children, type, values }: Data, rows: number): boolean {
  if (DataType.isStruct(type)) return children.some((child) => mayEqualOthers(child, rows));
  if (!DataType.isFloat(type))
    return someType(type, (each) => DataType.isInterval(each) || DataType.isFloat(each));
  return values.subarray(0, rows).some((value: number) => value === 0 || value === NEGATIVE_HALF_ZERO);
}

/** An SQL value to assign first; undefined if the type has none. */
export function interimValue(type: DataType): string | undefined {
  if (DataType.isFloat(type)) return "1";
  return DataType.isInterval(type) ? "to_microseconds(1234567891)" : undefined;
}
