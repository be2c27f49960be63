/**
 * Converts between the text of a `decimal()` column and its cell, without the bigints and arrays of the
 * general conversion. Both functions return undefined for a value that needs that one: it has more than 15
 * digits, or is not in its plainest form.
 */

const DIGITS_MAX = 15;
const POWERS = Array.from({ length: DIGITS_MAX + 1 }, (_, i) => Number(`1e${i}`));
const WORD = 2 ** 32;
/** An integer is safe if its upper word is within this bound. */
const SAFE_HIGH_WORD = 2 ** 21 - 1;
const [ZERO, MINUS, POINT] = [48, 45, 46];
/** See `cells/cell.ts`. */
const { charCodeAt } = String.prototype;

/** The 16 bytes of the unscaled integer. */
export function cellOfDecimal(text: unknown, precision: number, scale: number): string | undefined {
  if (typeof text !== "string") return undefined;
  const { length } = text;
  const start = length > 1 && charCodeAt.call(text, 0) === MINUS ? 1 : 0;
  let point = length;
  let units = 0;
  for (let at = start; at < length; at++) {
    const code = charCodeAt.call(text, at);
    if (code === POINT && point === length) point = at;
    else if (code >= ZERO && code <= ZERO + 9) units = 10 * units + (code - ZERO);
    else return undefined;
  }
  const whole = point - start;
  const fraction = Math.max(0, length - point - 1);
  if (whole === 0 || fraction > scale || whole + scale > Math.min(precision, DIGITS_MAX)) return undefined;
  units *= POWERS[scale - fraction]!;
  const value = start === 1 ? -units : units;
  const low = value | 0;
  const high = Math.floor(value / WORD) | 0;
  const sign = (high >> 31) & 255;
  // biome-ignore format: one line for each word
  return String.fromCharCode(
    low & 255, (low >>> 8) & 255, (low >>> 16) & 255, low >>> 24,
    high & 255, (high >>> 8) & 255, (high >>> 16) & 255, high >>> 24,
    sign, sign, sign, sign,
    sign, sign, sign, sign,
  );
}

export function decimalOfCell(cell: string, scale: number): string | undefined {
  const high = wordAt(cell, 4);
  const sign = high >> 31;
  if (Math.abs(high) >= SAFE_HIGH_WORD || wordAt(cell, 8) !== sign || wordAt(cell, 12) !== sign)
    return undefined;
  const value = high * WORD + (wordAt(cell, 0) >>> 0);
  if (scale === 0) return `${value}`;
  if (scale > DIGITS_MAX) return undefined;
  const units = Math.abs(value);
  const fraction = units % POWERS[scale]!;
  const digits = `${fraction}`;
  const whole = (units - fraction) / POWERS[scale]!;
  return `${sign === 0 ? "" : "-"}${whole}.${digits.length === scale ? digits : digits.padStart(scale, "0")}`;
}

function wordAt(cell: string, at: number): number {
  return (
    charCodeAt.call(cell, at) |
    (charCodeAt.call(cell, at + 1) << 8) |
    (charCodeAt.call(cell, at + 2) << 16) |
    (charCodeAt.call(cell, at + 3) << 24)
  );
}
