/** The cursor of a page: its index and its last entry, as JSON in base64url. */
import { bytesKey } from "../arrow/key-value.ts";
import { KhonsuError } from "../errors.ts";
import { fromJson, toJson } from "./index-range.ts";
import type { SortValue } from "./sort-value.ts";

/** A cursor holds the entry of the last row, so it stays valid when that row is deleted (TB-9). */
export function encodeCursor(index: string, entry: readonly SortValue[]): string {
  if (index !== last.index) last = { index, name: encodeURIComponent(index) };
  // `JSON.stringify` takes 1.6 times as long with `btoa`, and 2.7 times with `toBase64`. Every page pays it.
  let end = writePlain(OPENING_BRACKET, last.name, 0);
  for (let i = 0; i < entry.length && end >= 0; i++) end = writePlain(COMMA, entry[i]!, end);
  if (end < 0) {
    const base64 = btoa(JSON.stringify([last.name, ...entry.map(toJson)]));
    return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
  }
  json[end] = CLOSING_BRACKET;
  return base64Url(end + 1);
}

let last = { index: "", name: "" };

const [SPACE, QUOTE, COMMA, ZERO] = [32, 34, 44, 48];
const [OPENING_BRACKET, BACKSLASH, CLOSING_BRACKET] = [91, 92, 93];
const DIGITS = new TextEncoder().encode("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_");
const json = new Uint8Array(192);
const digits = new Uint8Array(256);
/** Enough for a number or two quotes, the punctuation, and the padding. */
const SPARE_BYTES = 24;

/**
 * Writes a separator and a value to `json`, and returns their end. -1 unless the value is a natural number or
 * a text without escapes, and fits.
 */
function writePlain(separator: number, value: SortValue, start: number): number {
  if (start + SPARE_BYTES + (typeof value === "string" ? value.length : 0) > json.length) return -1;
  let end = start;
  json[end++] = separator;
  if (typeof value === "string") {
    json[end++] = QUOTE;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code < SPACE || code === QUOTE || code === BACKSLASH) return -1;
      json[end++] = code;
    }
    json[end++] = QUOTE;
    return end;
  }
  if (typeof value !== "number" || value < 0 || !Number.isSafeInteger(value)) return -1;
  for (let power = 10; power <= value; power *= 10) end++;
  for (let at = end, rest = value; at > start; at--) {
    const tens = Math.floor(rest / 10);
    json[at] = ZERO + (rest - 10 * tens);
    rest = tens;
  }
  return end + 1;
}

/** Of the first bytes of `json`, without padding. */
function base64Url(length: number): string {
  json[length] = json[length + 1] = 0;
  for (let i = 0, at = 0; i < length; i += 3, at += 4) {
    const bits = (json[i]! << 16) | (json[i + 1]! << 8) | json[i + 2]!;
    digits[at] = DIGITS[bits >> 18]!;
    digits[at + 1] = DIGITS[(bits >> 12) & 63]!;
    digits[at + 2] = DIGITS[(bits >> 6) & 63]!;
    digits[at + 3] = DIGITS[bits & 63]!;
  }
  return bytesKey(digits, 0, Math.ceil((4 * length) / 3));
}

/** @throws KhonsuError `KHONSU_INVALID_RANGE` unless it is a cursor of this index, with `length` values */
export function decodeCursor(index: string, cursor: string, length: number): SortValue[] {
  try {
    const [name, ...values] = JSON.parse(atob(cursor.replaceAll("-", "+").replaceAll("_", "/")));
    if (name === encodeURIComponent(index) && values.length === length) return fromJson(values);
  } catch {
    // Reported below.
  }
  throw new KhonsuError(
    "KHONSU_INVALID_RANGE",
    "Cannot continue: after or until is not a cursor of this index",
  );
}
