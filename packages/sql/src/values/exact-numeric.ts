/**
 * NUMERIC without a precision keeps every digit in PostgreSQL. The engine has no such type, and rounds in
 * each cast. So it becomes a wide decimal, and a value passes a check before it is cast to that (SQ-23).
 */
import { DataType, type Field } from "@khonsu/core/apache-arrow";
import { quotedName, quotedText } from "../text/quote.ts";
import { DECIMAL_DIGITS_MAX } from "./scalar.ts";

/** The scales of factors add up. This one leaves 18 digits for a product of two, and 8 for one of three. */
export const NUMERIC_SCALE = 10;
export const NUMERIC_TYPE: string = `DECIMAL(${DECIMAL_DIGITS_MAX}, ${NUMERIC_SCALE})`;

export function isWideNumeric(type: DataType): boolean {
  return DataType.isDecimal(type) && type.precision === DECIMAL_DIGITS_MAX && type.scale === NUMERIC_SCALE;
}

/** Field metadata of a column that was defined with more places than its type has. */
const EXACT = "khonsu:exact";

export function isExact(field: Field): boolean {
  return field.metadata.has(EXACT);
}

export function asExact(field: Field): Field {
  return field.clone({ metadata: new Map([...field.metadata, [EXACT, "true"]]) });
}

/** The largest scale within a type, as the engine spells it; undefined if it has no decimal. */
export function scaleIn(type: string): number | undefined {
  const scales = [...type.matchAll(/DECIMAL\(\d+, (\d+)\)/g)].map(([, scale]) => Number(scale));
  return scales.length === 0 ? undefined : Math.max(...scales);
}

/** The digits that a number needs before and after its point; undefined for any other text. */
export function digitsOf(text: string): { readonly whole: number; readonly decimals: number } | undefined {
  const [, whole, fraction = "", exponent = "0"] =
    /^\s*[+-]?(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?\s*$/i.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const digits = whole + fraction;
  const [first, point] = [digits.search(/[1-9]/), whole.length + Number(exponent)];
  if (first < 0) return { whole: 0, decimals: 0 };
  let end = digits.length;
  while (digits[end - 1] === "0") end--;
  return { whole: Math.max(0, point - first), decimals: Math.max(0, end - point) };
}

export interface ScaleCheck {
  readonly scale: number;
  /** Names the column or the type in the error. Undefined gives null instead of an error. */
  readonly owner: string | undefined;
  /** Whether a floating-point number passes in any case. */
  readonly roundsFloats: boolean;
}

/** The end of the error for a number that does not fit. */
export function tooManyDecimals(scale: number, owner: string): string {
  return ` has more than ${scale} digits after the decimal point, so ${owner} cannot hold it. Round it, or use NUMERIC with a precision and a scale.`;
}

/**
 * The texts before and after an expression that check each number in its value. The expression is evaluated
 * once, and keeps its type.
 */
export function scaleCheck({ scale, owner, roundsFloats }: ScaleCheck): readonly [string, string] {
  const [value, number] = [quotedName("khonsu:value"), quotedName("khonsu:number")];
  const part = (pattern: string) => `regexp_extract(${number}, ${quotedText(pattern)}, 1)`;
  const decimals = `length(${part(String.raw`\.(\d*[1-9])`)}) - coalesce(TRY_CAST(${part("[eE](.*)")} AS BIGINT), 0)`;
  const numbers = String.raw`regexp_extract_all(replace(${value}::VARCHAR, '_', ''), '[\d.]+([eE][-+]?\d+)?')`;
  const misfit = `list_filter(${numbers}, lambda ${number}: ${decimals} > ${scale})[1]`;
  const passes = `${roundsFloats ? `typeof(${value}) IN ('DOUBLE', 'FLOAT') OR ` : ""}${misfit} IS NULL`;
  const refusal =
    owner === undefined ? "NULL" : `error(${misfit} || ${quotedText(tooManyDecimals(scale, owner))})`;
  return [
    " (list_transform([",
    `], lambda ${value}: CASE WHEN ${passes} THEN ${value} ELSE ${refusal} END)[1]) `,
  ];
}
