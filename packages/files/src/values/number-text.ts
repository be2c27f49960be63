/** Parses numbers as people and programs write them, and decides whether a float keeps all their digits. */

/** The thousands separators, besides the comma or the point that is not the decimal mark. */
const GROUPS = "\u00a0\u202f\u2009'’";
/** Some locales and web pages write this sign instead of the hyphen. */
const MINUS = "\u2212";
const FORMS = { ".": numberForm("\\.", `,${GROUPS}`), ",": numberForm(",", `.${GROUPS}`) };
const SPECIAL = /^([+-]?)(nan|inf|infinity)$/i;
/** Every decimal number with at most this many digits has its own double. */
const SAFE_DIGITS = 15;
/** The maximum argument of `toPrecision`. */
const PRECISION_MAX = 100;

export interface NumberParts {
  readonly sign: string;
  /** The digits before the decimal mark, without separators. */
  readonly whole: string;
  readonly fraction: string;
  readonly exponent: number;
}

function numberForm(decimal: string, groups: string): RegExp {
  return new RegExp(
    `^([+-]?)(?:(\\d{1,3}(?:([${groups}])\\d{3})(?:\\3\\d{3})*)|(\\d*))(?:${decimal}(\\d*))?(?:e([+-]?\\d{1,6}))?$`,
    "i",
  );
}

/** The parts of a number, with or without thousands separators. */
export function numberParts(text: string, decimal: "." | "," = "."): NumberParts | undefined {
  const found = FORMS[decimal].exec(text.startsWith(MINUS) ? `-${text.slice(1)}` : text);
  if (found === null) return undefined;
  const [, sign = "", grouped, , plain = "", fraction = "", exponent] = found;
  const whole = grouped === undefined ? plain : grouped.replace(/\D/g, "");
  if (whole + fraction === "") return undefined;
  return { sign, whole, fraction, exponent: Number(exponent ?? 0) };
}

/** The value of a number as the nearest double, including infinity and NaN. */
export function doubleOf(text: string, decimal?: "." | ","): number | undefined {
  const parts = numberParts(text, decimal);
  if (parts !== undefined) return toDouble(parts);
  const special = SPECIAL.exec(text);
  if (special === null) return undefined;
  if (special[2]!.toLowerCase() === "nan") return Number.NaN;
  return special[1] === "-" ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
}

export function toDouble({ sign, whole, fraction, exponent }: NumberParts): number {
  return Number(`${sign}${whole || "0"}.${fraction || "0"}e${exponent}`);
}

/** The integer value of a number; undefined if it has a fraction. 52.0 and 2.5e3 are integers. */
export function wholeOf({ sign, whole, fraction, exponent }: NumberParts): bigint | undefined {
  const digits = scaled(whole, fraction, exponent, 0);
  return digits === undefined ? undefined : BigInt(sign === "-" ? `-${digits}` : digits);
}

/** The digits of a number multiplied by ten to the power of `scale`; undefined if a fraction remains. */
export function scaled(whole: string, fraction: string, exponent: number, scale: number): string | undefined {
  const digits = (whole + fraction).replace(/^0+/, "");
  if (digits === "") return "0";
  const power = exponent + scale - fraction.length;
  if (power > 100) return undefined;
  if (power >= 0) return digits + "0".repeat(power);
  const kept = digits.slice(0, power);
  return /[1-9]/.test(digits.slice(power)) ? undefined : kept || "0";
}

/**
 * Whether `value`, the float nearest to a number, keeps its digits. It does if it prints the same with as
 * many digits. So 0.1 and the twenty digits that C prints for it are floats, but 9007199254740993 is not.
 *
 * @param round rounds a number to the column's float type
 */
export function keepsDigits(parts: NumberParts, value: number): boolean {
  const digits = (parts.whole + parts.fraction).replace(/^0+/, "");
  if (digits === "") return true;
  if (!Number.isFinite(value) || value === 0) return false;
  const size = Math.abs(value);
  // Below this size floats are less precise.
  if (digits.length <= SAFE_DIGITS && size > 1e-300 && toDouble(parts) === value) return true;
  if (parts.fraction === "" && parts.exponent === 0)
    return size <= Number.MAX_SAFE_INTEGER ? BigInt(size) === BigInt(digits) : String(size) === digits;
  if (digits.length > PRECISION_MAX) return false;
  // Half-way between two numbers of so many digits, the shortest text may round differently from
  // `toPrecision`.
  return digitsOf(size.toPrecision(digits.length)) === digits || digitsOf(String(size)) === digits;
}

function digitsOf(text: string): string {
  return text.replace(/e.*$/, "").replace(".", "").replace(/^0+/, "");
}
