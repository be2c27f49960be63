/**
 * Decides once for all columns of an input whether the point or the comma is the decimal mark. Values such as
 * 2.5 and 1.234,50 show it. 12.500 and 1,234 do not, and 1,3 may also be a list.
 */
import { COMMAS, POINTS, SEEN_COMMA, SEEN_POINT, TIMES } from "./cell-types.ts";
import type { ColumnTypes } from "./column-types.ts";

export type Decimal = "." | ",";

/** A member is undefined if the input does not decide it. The columns concerned stay text. */
export interface Convention {
  /** The decimal mark of the input. Columns that need the other one are not numbers. */
  readonly mark?: Decimal;
  /** The decimal mark for columns with only values such as 12.500. */
  readonly ofPoints?: Decimal;
  /** The decimal mark for columns with only values such as 1,234. */
  readonly ofCommas?: Decimal;
}

/**
 * Weighs the evidence of all columns. If columns need different marks, or none needs a mark, the delimiter
 * decides: a semicolon suggests the decimal comma.
 *
 * @param given the mark that the user has specified
 */
export function findConvention(
  all: readonly ColumnTypes[],
  delimiter: string,
  given: Decimal | undefined,
): Convention {
  if (given !== undefined) return certainly(given);
  const columns = all.filter((column) => !column.isText && !isAddress(column));
  const hasPoints = columns.some((column) => ownMarkOf(column) === ".");
  const commas = columns.filter((column) => ownMarkOf(column) === ",");
  // Neither 1,3 nor 1.234.567 is certain to be a number.
  const certain = commas.filter(({ seen, mayBeLists }) => seen & SEEN_COMMA && !mayBeLists);
  // Spreadsheets separate with semicolons where the comma is the decimal mark.
  const isSemicolon = delimiter === ";";
  if (certain.length > 0) {
    if (hasPoints) return { mark: isSemicolon ? "," : "." };
    // In a comma-separated file, 2,50 alone is too weak to make 12.500 an integer. 1.234,50 is enough.
    const isShown = delimiter !== "," || certain.some(({ seen }) => seen & SEEN_POINT);
    return isShown ? certainly(",") : { mark: ",", ofCommas: "," };
  }
  if (hasPoints) return isSemicolon && commas.length > 0 ? {} : certainly(".");
  if (commas.length > 0 && delimiter !== ",") {
    const isContested = columns.some((column) => column.seen & SEEN_POINT && isAmbiguous(column));
    return isSemicolon || !isContested ? certainly(",") : {};
  }
  // Dates such as 31.03.2024 suggest a locale in which the point in 12.500 separates thousands.
  const hasDottedDates = columns.some(({ fits, example }) => fits & TIMES && /^\d\d?\./.test(example));
  return isSemicolon || hasDottedDates ? {} : { mark: ".", ofPoints: "." };
}

/** The decimal mark without which a column cannot be read as numbers. */
export function ownMarkOf(column: ColumnTypes): Decimal | undefined {
  if (!hasMarks(column) || isAmbiguous(column) || (column.fits & (POINTS | COMMAS)) === 0) return undefined;
  return column.fits & POINTS ? "." : ",";
}

/** The decimal mark for a column that does not show its own. */
export function markFor({ seen }: ColumnTypes, { ofPoints, ofCommas }: Convention): Decimal | undefined {
  if (ofPoints === ofCommas) return ofPoints;
  const marks = seen & (SEEN_POINT | SEEN_COMMA);
  if (marks === SEEN_POINT) return ofPoints;
  return marks === SEEN_COMMA ? ofCommas : undefined;
}

export function hasMarks({ seen }: ColumnTypes): boolean {
  return (seen & (SEEN_POINT | SEEN_COMMA)) !== 0;
}

/** 192.168.100.200 also looks like a number with thousands separators. */
export function isAddress(column: ColumnTypes): boolean {
  return column.areAddresses && hasMarks(column);
}

function isAmbiguous({ fits }: ColumnTypes): boolean {
  return (fits & POINTS) !== 0 && (fits & COMMAS) !== 0;
}

function certainly(mark: Decimal): Convention {
  return { mark, ofPoints: mark, ofCommas: mark };
}
