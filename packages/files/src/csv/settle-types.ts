/** Decides the types of CSV columns after all cells of all files have been examined. */
import { Bool, DateDay, Float64, Int64, Timestamp, TimeUnit, Utf8 } from "@khonsu/core/apache-arrow";
import type { Judgement } from "../text/column-plan.ts";
import type { TextOptions } from "../text/text-options.ts";
import type { DateOrder } from "../values/cell-format.ts";
import {
  BOOL,
  BY_ORDER,
  COMMAS,
  FLOAT_COMMA,
  FLOAT_POINT,
  POINTS,
  SEEN_CLOCK,
  SEEN_FAR,
  SEEN_FINE,
  SEEN_FOREIGN_SPECIAL,
  SEEN_NO_ZONE,
  SEEN_NUMBER,
  SEEN_VALUE,
  SEEN_ZONE,
  TIME_DMY,
  TIME_MDY,
  TIMES,
  WHOLE_COMMA,
  WHOLE_POINT,
} from "./cell-types.ts";
import type { ColumnTypes } from "./column-types.ts";
import { type Decimal, findConvention, hasMarks, isAddress, markFor, ownMarkOf } from "./decimal-mark.ts";

type Given = Pick<TextOptions, "decimal" | "dates" | "onNote">;

/**
 * @param units the columns that a note about a row of units has explained already
 * @returns the inferred type of each column, by name
 */
export function settleTypes(
  columns: ReadonlyMap<string, ColumnTypes>,
  delimiter: string,
  { decimal, dates, onNote }: Given,
  units?: ReadonlyMap<string, string>,
): ReadonlyMap<string, Judgement> {
  const convention = findConvention([...columns.values()], delimiter, decimal);
  const order = dates ?? only([...columns.values()].map(orderOf));
  const judge = (name: string, column: ColumnTypes): Judgement => {
    const { fits, seen, isText, example } = column;
    // This format also applies if the column's type comes from the user or the table.
    const mark = decimal ?? ownMarkOf(column) ?? markFor(column, convention);
    const isPointOpen = mark === undefined && convention.ofPoints === undefined;
    const format = { decimal: mark, isPointOpen, dates: order, hasShortYears: dates !== undefined };
    const text = { type: new Utf8(), format, isEmpty: (seen & SEEN_VALUE) === 0 };
    const textWithNote = (why: string): Judgement => {
      onNote?.(`column ${JSON.stringify(name)} stays text: ${JSON.stringify(example)} ${why}`);
      return text;
    };
    const cause = units?.has(name) ? undefined : causeOfText(column);
    if (cause !== undefined) onNote?.(`column ${JSON.stringify(name)} stays text: ${cause}`);
    if (isText || isAddress(column)) return text;
    if (fits & BOOL) return { ...text, type: new Bool() };
    if (fits & (POINTS | COMMAS)) {
      if (!hasMarks(column)) return { ...text, type: numberType(column, ".") };
      if (mark === undefined)
        return textWithNote("may have a thousands separator or a decimal mark: specify which with --decimal");
      if (mark === convention.mark || ownMarkOf(column) === undefined)
        return { ...text, type: numberType(column, mark) };
      return textWithNote(`is a number only with --decimal ${mark}`);
    }
    const found = (fits & TIMES) === TIMES ? (order ?? "ymd") : (orderOf(column) ?? order);
    if (found === undefined)
      return textWithNote("may have the day or the month first: specify --dates dmy or --dates mdy");
    const contradictsOption = dates !== undefined && (fits & BY_ORDER[dates]) === 0;
    const hasMixedZones = (seen & SEEN_ZONE) !== 0 && (seen & SEEN_NO_ZONE) !== 0;
    if (contradictsOption || hasMixedZones || (seen & SEEN_FINE && seen & SEEN_FAR)) return text;
    const unit = seen & SEEN_FINE ? TimeUnit.NANOSECOND : TimeUnit.MICROSECOND;
    const type = seen & SEEN_CLOCK ? new Timestamp(unit, seen & SEEN_ZONE ? "UTC" : null) : new DateDay();
    return { type, format: { ...format, dates: found }, isEmpty: false };
  };
  return new Map([...columns].map(([name, column]) => [name, judge(name, column)]));
}

/** Names the cell that makes a column text although most of its values are not, such as a unit or a typo. */
function causeOfText({ firstText, isMostlyTyped }: ColumnTypes): string | undefined {
  if (firstText === undefined || !isMostlyTyped) return undefined;
  const { text, line, isByCell } = firstText;
  const cell = `${JSON.stringify(text.slice(0, 40))} in line ${line}`;
  if (isByCell) return `${cell} is stored as text in the sheet: convert the column with --schema`;
  // Codes such as 007 and +41 are expected to be text.
  return /^\+?\d*$/.test(text) ? undefined : `${cell} is not a number, date or boolean like most values`;
}

/** The single value on which all decided columns agree; undefined if there is none. */
function only<T>(found: readonly (T | undefined)[]): T | undefined {
  const decided = new Set(found.filter((value) => value !== undefined));
  return decided.size === 1 ? [...decided][0] : undefined;
}

function orderOf({ fits, isText }: ColumnTypes): DateOrder | undefined {
  if (isText || (fits & TIMES) === TIMES) return undefined;
  const isAmbiguous = fits & TIME_DMY && fits & TIME_MDY;
  if (isAmbiguous) return undefined;
  return fits & TIME_DMY ? "dmy" : fits & TIME_MDY ? "mdy" : undefined;
}

function numberType({ fits, seen }: ColumnTypes, decimal: Decimal): Judgement["type"] {
  const [whole, float] = decimal === "." ? [WHOLE_POINT, FLOAT_POINT] : [WHOLE_COMMA, FLOAT_COMMA];
  // A column that contains only words such as inf is text.
  if ((seen & SEEN_NUMBER) === 0 && seen & SEEN_FOREIGN_SPECIAL) return new Utf8();
  if (fits & whole) return new Int64();
  return fits & float ? new Float64() : new Utf8();
}
