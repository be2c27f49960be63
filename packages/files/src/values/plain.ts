/**
 * Plain values, the form between Arrow and text. CSV, JSON and tables are printed from them and parsed into
 * them. 64-bit integers are bigints. Values that JSON cannot represent are text: dates and times in ISO 8601,
 * decimals as digits, and bytes in base64.
 */

export type Plain =
  null | boolean | number | bigint | string | readonly Plain[] | { readonly [name: string]: Plain };

/** `rawJSON` belongs to the same proposal as `source` below. TypeScript does not know either of them. */
const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };
/** JSON can represent -0, but `JSON.stringify` writes 0. */
const MINUS_ZERO = rawJSON("-0");

/**
 * Lossless JSON. A bigint is written as a number if every reader can parse it exactly, otherwise as a string
 * of its digits. Floats that JSON cannot represent are strings as well.
 */
export function toJson(value: Plain, indent?: number): string {
  return JSON.stringify(value, asJson, indent);
}

/** @throws SyntaxError */
export function fromJson(text: string): Plain {
  return JSON.parse(text, keepWholeNumbers as (key: string, value: unknown) => unknown) as Plain;
}

function asJson(_: string, value: unknown): unknown {
  if (typeof value === "bigint") {
    const number = Number(value);
    return Number.isSafeInteger(number) ? number : value.toString();
  }
  if (typeof value === "number" && !Number.isFinite(value)) return String(value);
  return Object.is(value, -0) ? MINUS_ZERO : value;
}

/** Returns a bigint for an integer that a double cannot represent exactly. */
function keepWholeNumbers(_: string, value: unknown, context?: { readonly source?: string }): unknown {
  const source = context?.source;
  if (typeof value !== "number" || Number.isSafeInteger(value) || source === undefined) return value;
  return /^-?\d+$/.test(source) ? BigInt(source) : value;
}

/** A value as a single line, for a cell of CSV or of a table; null for null. */
export function toText(value: Plain): string | null {
  if (value === null) return null;
  if (typeof value === "object") return toJson(value);
  return Object.is(value, -0) ? "-0" : String(value);
}
