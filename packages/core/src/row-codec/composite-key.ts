/**
 * Composite keys. Where a key column name is expected, a composite key uses the names of its columns joined
 * by a separator. Its value is one string, so that it is compared, hashed and sent like any other key.
 */
import type { KeyValue } from "../arrow/key-value.ts";
import { TextKey, useTextKey } from "./text-key.ts";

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
 * Names a column as a working key that no program has asked for. Rows are changed by it, but it does not make
 * a duplicate from `append` an error. A change by the plain name turns it into an ordinary working key.
 */
export function inferredKey(column: string): string {
  return INFERRED + column;
}

export function isInferredKey(keyName: string): boolean {
  return keyName.startsWith(INFERRED);
}

/** The primary or working key of a table. An inferred key does not count, since no program has chosen it. */
export function ownKeyOf(table: { readonly keyColumn: string | undefined } | undefined): string | undefined {
  const name = table?.keyColumn;
  return name === undefined || isInferredKey(name) ? undefined : name;
}

export function plainKeyName(keyName: string): string {
  return isInferredKey(keyName) ? keyName.slice(INFERRED.length) : keyName;
}

/** There are enough for the keys of several open transactions. */
const JOINED_BITS = 7;
const joinedKeys = Array.from({ length: 1 << JOINED_BITS }, () => new TextKey());

/**
 * Null if a part is null. Each part is prefixed with its length, so different parts produce different keys.
 * A recent key is the same string as before, which V8 compares by its address.
 *
 * @param parts are kept, so the caller must not change them
 */
export function joinKey(parts: readonly (KeyValue | null)[]): KeyValue | null {
  const key = joinedKeys[quickHashOf(parts) >>> (32 - JOINED_BITS)]!;
  if (!hasParts(key, parts)) {
    let end = 0;
    for (let i = 0; i < parts.length && end >= 0; i++) end = writeShortPart(parts[i]!, end);
    if (end < 0) return joinAsText(parts);
    key.loadJoined(parts, shortKey, end);
  }
  useTextKey(key);
  return key.text;
}

function joinAsText(parts: readonly (KeyValue | null)[]): string | null {
  return parts.includes(null) ? null : parts.map((part) => `${String(part).length}:${part}`).join("");
}

/** It reads only the last character of a text. Keys with equal results merely evict each other. */
function quickHashOf(parts: readonly (KeyValue | null)[]): number {
  let hash = 0;
  for (let i = 0; i < parts.length; i++) {
    const part = parts[i];
    if (typeof part === "number") hash ^= part;
    else if (typeof part === "string" && part.length > 0) hash ^= charCodeAt.call(part, part.length - 1);
    hash = Math.imul(hash, 0x9e3779b1);
  }
  return hash;
}

function hasParts({ parts: known }: TextKey, parts: readonly (KeyValue | null)[]): boolean {
  if (known === undefined || known.length !== parts.length) return false;
  for (let i = parts.length - 1; i >= 0; i--) if (known[i] !== parts[i]) return false;
  return true;
}

/** A key that fits is put together here. Concatenating and flattening strings costs three times as much. */
const shortKey = new Uint8Array(64);
const { charCodeAt } = String.prototype;
const [ZERO, COLON] = [48, 58];

/** Returns the end of the part in `shortKey`, or -1 if it does not fit. */
function writeShortPart(part: KeyValue | null, start: number): number {
  if (part === null) return -1;
  const isDigits = typeof part === "number" && part >= 0 && (part | 0) === part;
  const text = isDigits ? "" : typeof part === "string" ? part : String(part);
  const length = isDigits ? digitsOf(part | 0) : text.length;
  const at = start + (length < 10 ? 2 : 3);
  if (at + length > shortKey.length) return -1;
  writeDigits(length, start, at - 1);
  shortKey[at - 1] = COLON;
  if (isDigits) writeDigits(part | 0, at, at + length);
  for (let i = 0; !isDigits && i < length; i++) {
    const code = charCodeAt.call(text, i);
    if (code > 255) return -1;
    shortKey[at + i] = code;
  }
  return at + length;
}

function digitsOf(number: number): number {
  let digits = 1;
  for (let rest = number; rest >= 10; rest = (rest / 10) | 0) digits++;
  return digits;
}

function writeDigits(number: number, from: number, to: number): void {
  for (let at = to - 1, rest = number; at >= from; at--, rest = (rest / 10) | 0)
    shortKey[at] = ZERO + (rest % 10);
}

/** The parts of a joined key, as text. */
export function splitKey(key: string): string[] {
  const parts: string[] = [];
  for (let at = 0; at < key.length; ) {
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
