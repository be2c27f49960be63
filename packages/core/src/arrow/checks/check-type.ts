/**
 * Checks that the parameters of a type are valid in Arrow, such as the bit width of an integer. apache-arrow
 * accepts any number, from a caller or from a stream, and computes the sizes of buffers from it. With a
 * negative width no buffer would be too short. Source: Schema.fbs of the Arrow format.
 */
import {
  type DataType,
  type Decimal,
  type Dictionary,
  type FixedSizeBinary,
  type FixedSizeList,
  type Float,
  type Int,
  type Time,
  TimeUnit,
  Type,
} from "apache-arrow";
import { KhonsuError } from "../../errors.ts";
import { bufferLayoutOf, childTypes } from "../layout.ts";

const INT_BITS: readonly number[] = [8, 16, 32, 64];
const DECIMAL_BITS: readonly number[] = [32, 64, 128, 256];
const LENGTH_MAX = 2 ** 31 - 1;
/** Units are numbered from 0; these are the last ones. */
const PRECISION_LAST = 2;
const DATE_UNIT_LAST = 1;
const INTERVAL_UNIT_LAST = 2;

/**
 * The maximum nesting depth of lists, structs and other types in a column. It ensures that written data is
 * readable everywhere, and that no type overflows the stack.
 */
export const DEPTH_MAX = 256;

/**
 * Checks the type and its nested types.
 *
 * @param depth the nesting depth of the type
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if a width, a unit or another part is not valid in Arrow, or
 * if types are nested too deeply
 */
export function checkType(type: DataType, depth = 0): void {
  // It throws for a type that Arrow does not have.
  bufferLayoutOf(type);
  const wrong = depth > DEPTH_MAX ? `it is nested deeper than ${DEPTH_MAX} levels` : wrongIn(type);
  if (wrong !== undefined)
    throw new KhonsuError(
      "KHONSU_UNSUPPORTED_TYPE",
      `Cannot handle the Arrow type ${Type[type.typeId]}: ${wrong}`,
    );
  if (type.typeId === Type.Dictionary) {
    checkType((type as Dictionary).indices, depth + 1);
    checkType((type as Dictionary).dictionary, depth + 1);
  } else for (const child of childTypes(type)) checkType(child, depth + 1);
}

function wrongIn(type: DataType): string | undefined {
  switch (type.typeId) {
    case Type.Int:
      return amongst(INT_BITS, (type as Int).bitWidth);
    case Type.Decimal:
      return amongst(DECIMAL_BITS, (type as Decimal).bitWidth);
    case Type.Float:
      return upTo(PRECISION_LAST, (type as Float).precision, "precision");
    case Type.Date:
      return upTo(DATE_UNIT_LAST, unitOf(type), "unit");
    case Type.Interval:
      return upTo(INTERVAL_UNIT_LAST, unitOf(type), "unit");
    case Type.Timestamp:
    case Type.Duration:
      return upTo(TimeUnit.NANOSECOND, unitOf(type), "unit");
    case Type.Time:
      return (
        upTo(TimeUnit.NANOSECOND, unitOf(type), "unit") ??
        amongst([unitOf(type) <= TimeUnit.MILLISECOND ? 32 : 64], (type as Time).bitWidth)
      );
    case Type.FixedSizeBinary:
      return upTo(LENGTH_MAX, (type as FixedSizeBinary).byteWidth, "width in bytes");
    case Type.FixedSizeList:
      return upTo(LENGTH_MAX, (type as FixedSizeList).listSize, "length");
    case Type.Union:
      return childTypes(type).length === 0 ? "it has no children" : undefined;
    case Type.Dictionary: {
      const { dictionary, id, indices } = type as Dictionary;
      if ((indices as DataType).typeId !== Type.Int) return "its indices are not integers";
      if (dictionary.typeId === Type.Dictionary) return "its values are a dictionary";
      return Number.isSafeInteger(Number(id)) ? undefined : `its id is ${id}`;
    }
    default:
      return undefined;
  }
}

function unitOf(type: DataType): number {
  return (type as DataType & { readonly unit: number }).unit;
}

function amongst(widths: readonly number[], bits: number): string | undefined {
  return widths.includes(bits) ? undefined : `it is ${bits} bits wide instead of ${widths.join(", ")}`;
}

function upTo(last: number, value: number, what: string): string | undefined {
  return Number.isInteger(value) && value >= 0 && value <= last ? undefined : `its ${what} is ${value}`;
}
