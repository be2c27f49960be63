/**
 * Composite keys. Where a key column name is expected, a composite key uses the names of its columns joined
 * by a separator. Its value in logs and messages is one string. The engine uses a `CompositeKey` instead.
 */
import { bytesKey, type KeyValue } from "../arrow/key-value.ts";

const SEPARATOR = "\u001f";

/** @internal */
export function keyNameOf(columns: readonly string[]): string {
  return columns.join(SEPARATOR);
}

/** @internal */
export function columnsOfKey(keyName: string): string[] {
  return plainKeyName(keyName).split(SEPARATOR);
}

/** The name of an inferred key has this prefix, so logs, storages and threads preserve the key's origin. */
const INFERRED = "\u001einferred\u001e";

/**
 * Names the column by which an upsert or a SQL statement has changed rows of a table without a definition.
 * The table keeps an index on that column, so that the next such change touches only its own rows. An
 * inferred key decides no result: a duplicate from `append` just removes it, and it may be lost at any time.
 */
export function inferredKey(column: string): string {
  return isInferredKey(column) ? column : INFERRED + column;
}

export function isInferredKey(keyName: string): boolean {
  return keyName.startsWith(INFERRED);
}

/**
 * The primary key of a table. In a shard it can also be a working key, which is the plain name of a column in
 * a table without a definition. Only releases before 0.6.0 write those (TB-34).
 */
export function ownKeyOf(table: { readonly keyColumn?: string | undefined } | undefined): string | undefined {
  const name = table?.keyColumn;
  return name === undefined || isInferredKey(name) ? undefined : name;
}

export function plainKeyName(keyName: string): string {
  return isInferredKey(keyName) ? keyName.slice(INFERRED.length) : keyName;
}

/** Null if a part is null. Each part is prefixed with its length, so different parts give different keys. */
export function joinKey(parts: readonly (KeyValue | null)[]): KeyValue | null {
  const end = writeShortKey(parts);
  return end < 0 ? joinAsText(parts) : bytesKey(shortKey, 0, end);
}

function writeShortKey(parts: readonly (KeyValue | null)[]): number {
  let end = 0;
  for (let i = 0; i < parts.length && end >= 0; i++) end = writeShortPart(parts[i]!, end);
  return end;
}

function joinAsText(parts: readonly (KeyValue | null)[]): string | null {
  return parts.includes(null) ? null : parts.map((part) => `${String(part).length}:${part}`).join("");
}

/** A key that fits is put together here. Concatenating and flattening strings costs three times as much. */
const SHORT_KEY_BYTES = 64;
const shortKey = new Uint8Array(SHORT_KEY_BYTES);
const { charCodeAt } = String.prototype;
const ZERO = 48;
const COLON = 58;

/** Returns the end of the part in `shortKey`, or -1 if it does not fit. */
function writeShortPart(part: KeyValue | null, start: number): number {
  if (typeof part === "number" && part >= 0 && part < 1e9 && (part | 0) === part)
    return writeShortNumber(part | 0, start);
  return part === null ? -1 : writeShortText(typeof part === "string" ? part : String(part), start);
}

/** @param number of at most nine digits */
function writeShortNumber(number: number, start: number): number {
  const length = digitsOf(number);
  const end = start + 2 + length;
  if (end > SHORT_KEY_BYTES) return -1;
  shortKey[start] = ZERO + length;
  shortKey[start + 1] = COLON;
  writeDigits(number, start + 2, end);
  return end;
}

function writeShortText(text: string, start: number): number {
  const { length } = text;
  const at = start + (length < 10 ? 2 : 3);
  if (at + length > SHORT_KEY_BYTES) return -1;
  writeDigits(length, start, at - 1);
  shortKey[at - 1] = COLON;
  for (let i = 0; i < length; i++) {
    const code = charCodeAt.call(text, i);
    if (code > 255) return -1;
    shortKey[at + i] = code;
  }
  return at + length;
}

function digitsOf(number: number): number {
  let digits = 1;
  for (let limit = 10; number >= limit && digits < 9; limit = Math.imul(limit, 10)) digits++;
  return digits;
}

function writeDigits(number: number, from: number, to: number): void {
  for (let at = to - 1, rest = number; at >= from; at--) {
    const tens = (rest / 10) | 0;
    shortKey[at] = ZERO + rest - 10 * tens;
    rest = tens;
  }
}

/** The parts of a joined key, as text. */
export function splitKey(key: string): string[] {
  const parts: string[] = [];
  for (let at = 0; at < key.length;) {
    const start = key.indexOf(":", at) + 1;
    at = start + Number(key.slice(at, start - 1));
    parts.push(key.slice(start, at));
  }
  return parts;
}

/** Whether both name the same columns. Rows then conflict one by one, however the key arose. */
export function isSameKeyName(a: string | undefined, b: string | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && plainKeyName(a) === plainKeyName(b));
}

/** The name of a key after a change by `used`. A key that a program has asked for stays one. */
export function keyNameAfter(former: string | undefined, used: string): string {
  // Each version of a table would otherwise keep its own copy of the name.
  if (former === used) return former;
  return former !== undefined && isInferredKey(used) && isSameKeyName(former, used) ? former : used;
}
