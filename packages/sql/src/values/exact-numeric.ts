/**
 * NUMERIC without a precision keeps every digit in PostgreSQL. The engine has no such type, and rounds in
 * each cast. So it becomes a wide decimal, and a value passes a check before it is cast to that (SQ-23).
 */
import { DataType, type Field } from "@khonsu/core/apache-arrow";
import { quotedName, quotedText } from "./quote.ts";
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

/** Whether the text has only numbers that fit, alone or in an array. */
export function allFit(text: string, scale: number): boolean {
  const items = text.split(/[\s,"[\]{}]+/).filter((item) => !/^(null)?$/i.test(item));
  return items.every((item) => (digitsOf(item)?.decimals ?? Number.POSITIVE_INFINITY) <= scale);
}

/** Whether a column with this scale holds all digits after the point of any value of the type. */
export function typeFits(type: DataType, scale: number): boolean {
  if (DataType.isList(type)) return typeFits(type.valueType, scale);
  return DataType.isDecimal(type) ? type.scale <= scale : DataType.isInt(type) || DataType.isNull(type);
}

export interface ScaleCheck {
  readonly scale: number;
  /** Names the column or the type in the error. Undefined gives null instead of an error. */
  readonly owner: string | undefined;
  /** Whether the numbers are in a list or a struct. The engine takes longer to bind that check. */
  readonly isNested: boolean;
  /**
   * Which floating-point numbers pass although they are rounded. "large" ones do not become 0, and with
   * "noise" they keep all significant digits.
   */
  readonly roundsFloats: "all" | "large" | "noise";
}

/** PostgreSQL takes this many digits from a floating-point number, so that 0.1 + 0.2 is stored as 0.3. */
const FLOAT_DIGITS = 15;

/** The end of the error for a number that does not fit. */
export function tooManyDecimals(scale: number, owner: string): string {
  return ` has more than ${scale} digits after the decimal point, so ${owner} cannot hold it. Round it, or use NUMERIC with a precision and a scale.`;
}

/**
 * The texts before and after an expression that check each number in its value. The expression is evaluated
 * once. A single number becomes text, since the engine's cast of a floating-point one adds digits.
 */
export function scaleCheck({ scale, owner, isNested, roundsFloats }: ScaleCheck): readonly [string, string] {
  const [value, item] = [quotedName("khonsu:value"), quotedName("khonsu:item")];
  const text = `${value}::VARCHAR`;
  const number = isNested ? item : text;
  const part = (pattern: string) => `regexp_extract(${number}, ${quotedText(pattern)}, 1)`;
  const exponent = `coalesce(TRY_CAST(${part(String.raw`[eE]([-+]?\d+)`)} AS BIGINT), 0)`;
  const isTooFine = `length(${part(String.raw`\.([\d_]*[1-9])`)}) - ${exponent} > ${scale}`;
  const items = String.raw`regexp_extract_all(${text}, '[\d._]+([eE][-+]?\d+)?')`;
  const hasMisfit = isNested ? `len(list_filter(${items}, lambda ${item}: ${isTooFine})) > 0` : isTooFine;
  const isFloat = `typeof(${value}) IN ('DOUBLE', 'FLOAT')`;
  const float = `TRY_CAST(${text} AS DOUBLE)`;
  const significant = (of: string) => `printf('%.${FLOAT_DIGITS}g', ${of})`;
  const mayRound = {
    all: "true",
    large: `abs(${float}) >= 1e-${scale}`,
    noise: `${significant(float)} = ${significant(`round(${float}, ${scale})`)}`,
  }[roundsFloats];
  const passes = `${isFloat} AND coalesce(${mayRound}, false)`;
  const message = `left(${text}, 60) || ${quotedText(tooManyDecimals(scale, owner ?? "NUMERIC"))}`;
  // The cast of the message fails. `error` would make the expression volatile, which not all clauses allow.
  const [refusal, result] = isNested ? [owner ? `error(${message})` : "NULL", value] : [message, text];
  const body = `CASE WHEN NOT (${passes}) AND ${hasMisfit} THEN ${refusal} ELSE ${result} END`;
  return [" (list_transform([", `], lambda ${value}: ${body})[1]) `];
}

/** The message of a check within the engine's error for its cast; undefined for any other error. */
export function refusalIn(error: string): string | undefined {
  return /^Could not convert string "(.* has more than \d+ digits after the decimal point, .*)" to /s.exec(
    error,
  )?.[1];
}

/** The name that the engine gives to an expression, without the checks in it. */
export function withoutScaleChecks(name: string): string {
  const check = /, \(lambda "khonsu:value": .*? END\)\)\[1\]/s.exec(name);
  if (check === null) return name;
  // This is the first check to end, so its operand is the last one that the brackets leave open.
  let start = check.index;
  for (
    let depth = 0;
    start > 0 && depth >= 0;
    depth += name[start] === ")" ? 1 : name[start] === "(" ? -1 : 0
  )
    start--;
  const [before, operand] = [
    name.slice(0, start),
    name.slice(start + "(list_value(".length, check.index - 1),
  ];
  return withoutScaleChecks(
    before.replace(/list_transform$/, "") + operand + name.slice(check.index + check[0].length),
  );
}
